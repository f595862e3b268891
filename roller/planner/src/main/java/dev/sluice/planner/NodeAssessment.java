package dev.sluice.planner;

import dev.sluice.planner.NodeState.Steady;
import dev.sluice.planner.config.ConfigChange;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.snapshot.Role;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What is thought of one server.
 *
 * @param configuration how its configuration differs from the desired one; empty if unknown
 * @param process when its process started or its phase began, which tells one process from the next
 * @param lacking partitions of which it holds a replica that is not in sync
 * @param fenced whether the controllers are known to fence it: it serves no partition
 * @param awaited whether we acted on it and wait for it
 */
public record NodeAssessment(
    int server,
    Set<Role> roles,
    NodeState condition,
    RequiredAction need,
    Optional<ConfigDiff> configuration,
    Optional<Instant> process,
    int lacking,
    boolean fenced,
    Awaited awaited) {

  /** Whether we wait for a server on which we acted. */
  public enum Awaited {
    /** We did not act on it, or it came back long ago. */
    NO,
    /** We acted on it, and it is on its way. */
    YES,
    /** We acted on it, and its time is up. */
    OVERDUE,
    /** We meant to act on it, and nothing happened: the roller ended in between. */
    NOT_BEGUN,
    /** We acted on it, and it is back. */
    RETURNED
  }

  /** Returns the pending dynamic updates, or empty if the configuration is unknown. */
  public Optional<List<ConfigOperation>> operations() {
    return configuration.map(ConfigDiff::operations);
  }

  public List<ConfigChange> configChanges() {
    return configuration.map(ConfigDiff::changes).orElse(List.of());
  }

  public boolean broker() {
    return roles.contains(Role.BROKER);
  }

  public boolean controller() {
    return roles.contains(Role.CONTROLLER);
  }

  public boolean steady() {
    return condition instanceof Steady;
  }

  /** Whether it is known, not just feared, that it does not serve. */
  boolean positivelyAway() {
    return condition instanceof NodeState.NotRunning || condition instanceof NodeState.NotReady;
  }

  /** One line of the table that is printed at every action. */
  public String sentence() {
    return "server %d is %s; %s".formatted(server, condition.sentence(), need.sentence());
  }
}
