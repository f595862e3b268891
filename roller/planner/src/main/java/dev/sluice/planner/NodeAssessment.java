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
 * The state and required action of one node.
 *
 * @param configuration the difference from the desired configuration; empty if unknown
 * @param process when the process started or entered its current state; identifies the process
 * @param lacking the number of the node's replicas that are not in the ISR
 * @param fenced whether the broker is known to be fenced
 * @param awaited the status of the roller's pending restart of this node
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

  /** The status of a restart that the roller initiated. */
  public enum Awaited {
    /** No restart is pending. */
    NO,
    /** The node is not ready yet. */
    YES,
    /** The node made no progress within the timeout. */
    OVERDUE,
    /** The restart was recorded but never started, for example because the roller crashed. */
    NOT_BEGUN,
    /** The node restarted and is ready. */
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

  /** Returns whether the node is known not to be serving. False if its state is unknown. */
  boolean positivelyAway() {
    return condition instanceof NodeState.NotRunning || condition instanceof NodeState.NotReady;
  }

  /** Returns a one-line summary of the state and the required action. */
  public String sentence() {
    return "server %d is %s; %s".formatted(server, condition.sentence(), need.sentence());
  }
}
