// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.status;

import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.snapshot.ServedCertificate;
import dev.sluice.roller.runtime.model.CanaryStats;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A summary of a roll so far.
 *
 * @param batches the batches in execution order
 * @param waitTimes the time spent waiting, by reason
 * @param underMinIsr partitions observed below min ISR whose replication factor exceeds min ISR
 * @param maxObservationTime the duration of the slowest observation
 * @param canaryBaseline what the canary experienced before the first batch, if there is a canary
 * @param certificatesBefore by node ID, what each node served before this run first changed it
 * @param unrelatedTrouble the problems of the cluster in which the roll had no part
 */
public record RollReport(
    Instant startedAt,
    Instant updatedAt,
    List<Batch> batches,
    Map<String, Duration> waitTimes,
    List<String> underMinIsr,
    Duration maxObservationTime,
    Optional<CanaryStats> canaryBaseline,
    Map<Integer, List<ServedCertificate>> certificatesBefore,
    List<Incident> unrelatedTrouble) {

  public RollReport {
    unrelatedTrouble = List.copyOf(unrelatedTrouble);
    batches = List.copyOf(batches);
    underMinIsr = List.copyOf(underMinIsr);
    certificatesBefore = Map.copyOf(certificatesBefore);
  }

  /**
   * Actions that were executed together.
   *
   * @param actions the actions, ordered by node ID
   * @param canary what the canary experienced from the start of this batch until the next one
   */
  public record Batch(
      Instant startedAt,
      RollStage stage,
      List<NodeAction> actions,
      List<Outage> outages,
      Optional<CanaryStats> canary) {
    public Batch {
      actions = List.copyOf(actions);
      outages = List.copyOf(outages);
    }

    Batch withActions(List<NodeAction> newActions) {
      return new Batch(startedAt, stage, newActions, outages, canary);
    }

    Batch plusCanaryStats(CanaryStats stats) {
      CanaryStats total = canary.orElse(CanaryStats.ZERO).plus(stats);
      return new Batch(startedAt, stage, actions, outages, Optional.of(total));
    }

    /** Returns the time until all nodes were ready again, or empty while any node is not. */
    public Optional<Duration> duration() {
      if (actions.stream().anyMatch(action -> action.duration().isEmpty())) {
        return Optional.empty();
      }
      return actions.stream()
          .flatMap(action -> action.duration().stream())
          .max(Duration::compareTo);
    }
  }

  /**
   * An action on one node.
   *
   * @param duration the time until the node was ready again; empty until then
   * @param failure the error from the platform or Kafka, if any
   */
  public record NodeAction(
      int nodeId, String description, Optional<Duration> duration, Optional<String> failure) {

    NodeAction withDuration(Duration elapsed) {
      return new NodeAction(nodeId, description, Optional.of(elapsed), failure);
    }

    NodeAction withFailure(String reason) {
      return new NodeAction(nodeId, description, duration, Optional.of(reason));
    }
  }

  public Duration duration() {
    return Duration.between(startedAt, updatedAt);
  }
}
