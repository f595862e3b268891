// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.CoordinatorReport;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.client.NodeConnection.Exchange;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.client.ParallelProbeRunner.PendingProbe;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the coordinators of all serving brokers: once just before a broker is changed, and then in
 * every observation until that broker has passed. Use only on the roll thread.
 */
final class CoordinatorMonitor implements AutoCloseable {

  private static final int MAX_BASELINE_ATTEMPTS = 3;
  private static final Duration BASELINE_RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorMonitor.class);

  private final ParallelProbeRunner runner;
  private final CoordinatorTracker tracker = new CoordinatorTracker();
  private final Map<Integer, PendingProbe<CoordinatorReading>> probes = new HashMap<>();
  private final Map<Integer, Observed<CoordinatorReading>> latest = new HashMap<>();

  CoordinatorMonitor(Duration observationTimeout, Clock clock) {
    this.runner = new ParallelProbeRunner(clock, observationTimeout);
  }

  /** Reads a new baseline, unless a broker that has not passed its change may have done damage. */
  void readBaseline(ClusterSnapshot snapshot, Brokers brokers, RollHistory history)
      throws InterruptedException {
    if (hasChangingBroker(snapshot, history)) {
      return;
    }
    for (int attempt = 1; ; attempt++) {
      submit(
          snapshot,
          brokers,
          id -> connection -> new CoordinatorProbe(connection, id).readBaseline());
      Map<Integer, CoordinatorReading> readings = awaitReadings();
      boolean complete = readings.size() == latest.size() && tracker.areSettled(readings);
      if (complete || attempt == MAX_BASELINE_ATTEMPTS) {
        tracker.setBaseline(readings, latest.keySet());
        LOG.debug("Baseline of the coordinators: {}", tracker.report());
        return;
      }
      Thread.sleep(BASELINE_RETRY_INTERVAL);
    }
  }

  /**
   * Starts the probes of one observation. They also run while the broker is down, so that a group
   * that is deleted in that time does not count as lost.
   */
  void startRefresh(ClusterSnapshot snapshot, Brokers brokers, RollHistory history) {
    if (!hasChangingBroker(snapshot, history)) {
      return;
    }
    for (int id : snapshot.nodes().keySet()) {
      Optional<Failure> failure = history.forNode(id).change().pending().flatMap(Change::failure);
      if (failure.isPresent() && failure.get().check() == Check.COORDINATORS) {
        Optional<Instant> startedAt =
            snapshot.node(id).platform().toOptional().map(PlatformStatus::since);
        boolean restarted =
            startedAt.isPresent() && !startedAt.get().equals(failure.get().process());
        tracker.onNodeFailed(id, restarted);
      }
    }
    var ids = tracker.sampledIds();
    submit(snapshot, brokers, id -> connection -> new CoordinatorProbe(connection, id).read(ids));
  }

  void awaitRefresh() throws InterruptedException {
    if (!probes.isEmpty()) {
      tracker.update(awaitReadings());
    }
  }

  private static boolean hasChangingBroker(ClusterSnapshot snapshot, RollHistory history) {
    for (NodeStatus node : snapshot.nodes().values()) {
      if (node.isBroker() && history.forNode(node.id()).change().pending().isPresent()) {
        return true;
      }
    }
    return false;
  }

  private void submit(
      ClusterSnapshot snapshot, Brokers brokers, IntFunction<Exchange<CoordinatorReading>> probe) {
    long deadlineNanos = runner.newDeadlineNanos();
    for (NodeStatus node : snapshot.nodes().values()) {
      if (node.isBroker() && node.servesRequests()) {
        int id = node.id();
        String key = "coordinators of " + id;
        probes.put(id, runner.submit(key, deadlineNanos, () -> brokers.ask(id, probe.apply(id))));
      }
    }
  }

  private Map<Integer, CoordinatorReading> awaitReadings() throws InterruptedException {
    latest.clear();
    Map<Integer, CoordinatorReading> readings = new HashMap<>();
    for (var probe : probes.entrySet()) {
      Observed<CoordinatorReading> reading = probe.getValue().await();
      latest.put(probe.getKey(), reading);
      reading.toOptional().ifPresent(known -> readings.put(probe.getKey(), known));
    }
    probes.clear();
    return readings;
  }

  /** Returns whether the broker has finished loading its partitions, with or without success. */
  Observed<Boolean> hasLoaded(int brokerId) {
    Observed<CoordinatorReading> reading =
        latest.getOrDefault(brokerId, Observed.missing("the node is not serving"));
    return reading.map(known -> !known.loading() && tracker.hasAnswered(brokerId));
  }

  CoordinatorReport report() {
    return tracker.report();
  }

  /** Returns the report for a node that awaits no verdict, which has only the limits. */
  CoordinatorReport limits() {
    return new CoordinatorReport(List.of(), Set.of(), tracker.findLimit());
  }

  @Override
  public void close() {
    runner.close();
  }
}
