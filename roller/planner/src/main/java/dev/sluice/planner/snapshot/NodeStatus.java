package dev.sluice.planner.snapshot;

import dev.sluice.planner.config.ConfigDiff;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;

/**
 * The observations of one node.
 *
 * @param id the {@code node.id}
 * @param roles the roles that the node currently runs with; not empty
 * @param platform the status reported by the platform
 * @param recovery the result of the log recovery probe
 * @param answering whether the node's listener responded; false only if the connection was refused
 *     or a request timed out
 * @param fenced whether the broker is fenced; false for a dedicated controller
 * @param configuration the difference between the current and desired configuration
 */
public record NodeStatus(
    int id,
    Set<Role> roles,
    Observed<PlatformStatus> platform,
    Observed<RecoveryStatus> recovery,
    Observed<Boolean> answering,
    Observed<Boolean> fenced,
    Observed<ConfigDiff> configuration) {

  public NodeStatus {
    if (id < 0 || roles.isEmpty()) {
      throw new IllegalArgumentException(
          "expected a server id of at least 0 and a role, found id " + id + ", roles " + roles);
    }
    roles = Collections.unmodifiableSet(EnumSet.copyOf(roles));
    Objects.requireNonNull(platform, "platform");
    Objects.requireNonNull(recovery, "recovery");
    Objects.requireNonNull(answering, "answering");
    Objects.requireNonNull(fenced, "fenced");
    Objects.requireNonNull(configuration, "configuration");
  }

  public boolean broker() {
    return roles.contains(Role.BROKER);
  }

  public boolean controller() {
    return roles.contains(Role.CONTROLLER);
  }

  /** Returns a copy in which observations made before the cutoff are missing. */
  NodeStatus withFactsNotBefore(Instant oldest) {
    return new NodeStatus(
        id,
        roles,
        platform.notBefore(oldest),
        recovery.notBefore(oldest),
        answering.notBefore(oldest),
        fenced.notBefore(oldest),
        configuration.notBefore(oldest));
  }
}
