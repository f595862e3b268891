// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import dev.sluice.roller.planner.config.ConfigDiff;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * The observations of one node.
 *
 * @param id the {@code node.id}
 * @param roles the roles that the node currently runs with; not empty
 * @param platform the status reported by the platform
 * @param recovery the result of the log recovery probe
 * @param responsive whether the node's listener responded; false only if the connection was refused
 *     or a request timed out
 * @param fenced whether the broker is fenced; false for a dedicated controller
 * @param configDiff the difference between the current and desired configuration
 * @param host the name of the machine that the node runs on; empty if unknown
 */
public record NodeStatus(
    int id,
    Set<NodeRole> roles,
    Observed<PlatformStatus> platform,
    Observed<LogRecoveryStatus> recovery,
    Observed<Boolean> responsive,
    Observed<Boolean> fenced,
    Observed<ConfigDiff> configDiff,
    ServerInfo server,
    StartupConfig startupConfig,
    NodeChecks checks,
    Optional<String> host) {

  /** Creates a status without a host, and without the checks that only a roll and its plan add. */
  public NodeStatus(
      int id,
      Set<NodeRole> roles,
      Observed<PlatformStatus> platform,
      Observed<LogRecoveryStatus> recovery,
      Observed<Boolean> responsive,
      Observed<Boolean> fenced,
      Observed<ConfigDiff> configDiff,
      ServerInfo server,
      StartupConfig startupConfig) {
    this(
        id,
        roles,
        platform,
        recovery,
        responsive,
        fenced,
        configDiff,
        server,
        startupConfig,
        NodeChecks.NONE,
        Optional.empty());
  }

  /**
   * Creates a status.
   *
   * @throws IllegalArgumentException if the ID is negative or the node has no role
   */
  public NodeStatus {
    if (id < 0 || roles.isEmpty()) {
      throw new IllegalArgumentException(
          "A node needs a non-negative ID and at least one role: id=" + id + ", roles=" + roles);
    }
    roles = Collections.unmodifiableSet(EnumSet.copyOf(roles));
    Objects.requireNonNull(platform, "platform");
    Objects.requireNonNull(recovery, "recovery");
    Objects.requireNonNull(responsive, "responsive");
    Objects.requireNonNull(fenced, "fenced");
    Objects.requireNonNull(configDiff, "configDiff");
  }

  public NodeStatus withChecks(NodeChecks newChecks) {
    return new NodeStatus(
        id,
        roles,
        platform,
        recovery,
        responsive,
        fenced,
        configDiff,
        server,
        startupConfig,
        newChecks,
        host);
  }

  public NodeStatus withHost(Optional<String> newHost) {
    return new NodeStatus(
        id,
        roles,
        platform,
        recovery,
        responsive,
        fenced,
        configDiff,
        server,
        startupConfig,
        checks,
        newHost);
  }

  /** Returns a copy that has the broker role too, with what is known of the node as a broker. */
  public NodeStatus asBroker(Observed<Boolean> newResponsive, Observed<Boolean> newFenced) {
    Set<NodeRole> newRoles = EnumSet.copyOf(roles);
    newRoles.add(NodeRole.BROKER);
    return new NodeStatus(
        id,
        newRoles,
        platform,
        recovery,
        newResponsive,
        newFenced,
        configDiff,
        server,
        startupConfig,
        checks,
        host);
  }

  /** Returns the boot ID of the node's host, or empty if the platform did not report it. */
  public Optional<String> bootId() {
    return platform.toOptional().flatMap(PlatformStatus::bootId);
  }

  /** Returns whether the listener is known to respond. */
  public boolean responds() {
    return responsive instanceof Observed.Known<Boolean>(Boolean value, _) && value;
  }

  /** Returns whether Kafka shows that the node serves, even if its platform cannot be read. */
  public boolean servesRequests() {
    return responds() && (!isBroker() || isUnfenced());
  }

  /** Returns whether the node is a broker that is known not to be fenced. */
  public boolean isUnfenced() {
    return isBroker() && fenced instanceof Observed.Known<Boolean>(Boolean value, _) && !value;
  }

  /** Returns whether the node's process is known to have started, or stopped, after a time. */
  public boolean processChangedAfter(Instant time) {
    return platform instanceof Observed.Known<PlatformStatus>(PlatformStatus status, _)
        && status.localSince().isAfter(time);
  }

  public boolean isBroker() {
    return roles.contains(NodeRole.BROKER);
  }

  public boolean isController() {
    return roles.contains(NodeRole.CONTROLLER);
  }

  /** Returns a copy in which observations made before the cutoff are missing. */
  NodeStatus expireBefore(Instant cutoff) {
    return new NodeStatus(
        id,
        roles,
        platform.expireBefore(cutoff),
        recovery.expireBefore(cutoff),
        responsive.expireBefore(cutoff),
        fenced.expireBefore(cutoff),
        configDiff.expireBefore(cutoff),
        server,
        startupConfig,
        checks,
        host);
  }

  /** Returns whether the node is a broker that is known to be fenced. */
  public boolean isFenced() {
    return isBroker() && fenced.toOptional().orElse(false);
  }
}
