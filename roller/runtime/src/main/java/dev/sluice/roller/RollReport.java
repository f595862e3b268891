package dev.sluice.roller;

import dev.sluice.planner.RollStage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A summary of a roll so far.
 *
 * @param batches the batches in execution order
 * @param waited the time spent waiting, by reason
 * @param starved partitions observed below min ISR whose replication factor exceeds min ISR
 * @param longestLook the duration of the slowest observation
 */
public record RollReport(
    Instant began,
    Instant at,
    List<Batch> batches,
    Map<String, Duration> waited,
    List<String> starved,
    Duration longestLook) {

  public RollReport {
    batches = List.copyOf(batches);
    starved = List.copyOf(starved);
  }

  /**
   * Actions that were executed together.
   *
   * @param servers the actions, ordered by node ID
   */
  public record Batch(Instant at, RollStage stage, List<Action> servers) {
    public Batch {
      servers = List.copyOf(servers);
    }
  }

  /**
   * An action on one node.
   *
   * @param took the time until the node was ready again; empty until then, and for config updates
   * @param failure the error from the platform or Kafka, if any
   */
  public record Action(
      int server, String what, Optional<Duration> took, Optional<String> failure) {}

  public Duration lasting() {
    return Duration.between(began, at);
  }
}
