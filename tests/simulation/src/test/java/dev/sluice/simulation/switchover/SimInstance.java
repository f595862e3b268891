package dev.sluice.simulation.switchover;

import dev.sluice.switchover.protocol.InstanceState;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import dev.sluice.switchover.protocol.map.ProducerTable;
import java.util.Optional;

/** A proxy instance, which follows both logs and remembers nothing when it restarts. */
final class SimInstance {

  private final CutoverSimulation simulation;
  private SimClusters clusters;
  private InstanceState state = InstanceState.UNREAD;
  private Optional<ProducerTable> producers = Optional.empty();
  private ProducerTable sourceProducers = ProducerTable.EMPTY;
  private boolean started;

  /** Whether it has started when no log could tell it of a fence any more. */
  private boolean blind;

  SimInstance(CutoverSimulation simulation) {
    this.simulation = simulation;
    this.clusters = simulation.clusters();
  }

  /** Gets the configuration for the next move. */
  void reconfigure() {
    clusters = simulation.clusters();
    restart();
  }

  void restart() {
    state = InstanceState.UNREAD;
    producers = Optional.empty();
    sourceProducers = ProducerTable.parse(clusters.inherited.format());
    started = false;
    poll();
  }

  void poll() {
    var now = simulation.time().now();
    var control =
        started && simulation.fault(20)
            ? clusters.controlLog.outdated()
            : clusters.controlLog.latest();
    if (clusters.targetUp) {
      if (!started) {
        blind =
            control.attempt().isEmpty()
                && !clusters.fenceLog.latest().isUnfinished()
                && simulation.isDamaged();
      }
      started = true;
      state = state.observe(control, now);
    }
    if (state.control().isCommitted()) {
      producers = producers.or(() -> Optional.of(ProducerTable.parse(state.control().producers())));
    } else {
      state = state.observe(clusters.fenceLog.latest(), now);
    }
  }

  Serve serve() {
    return started ? state.serve(simulation.time().now()) : Serve.NOTHING;
  }

  boolean is(Serve expected, String attempt) {
    return serve() == expected && state.control().attempt().equals(attempt);
  }

  /** Returns whether the batch has succeeded. Otherwise it must be sent again. */
  boolean produce(SimLog.Batch batch) {
    var now = simulation.time().now();
    var serve = serve();
    if (serve == Serve.SOURCE && clusters.isLeaderFenced()) {
      CutoverInvariant.NO_FATAL_ERROR.require(
          blind || simulation.logic().mayBeFenced(state, now),
          () -> "MESSAGE_TOO_LARGE in " + state);
      return false;
    }
    if (serve == Serve.SOURCE) {
      append(clusters.source, sourceProducers, batch);
      clusters.mirrorLater();
      return true;
    }
    if (serve != Serve.TARGET || !clusters.targetUp) {
      return false;
    }
    CutoverInvariant.ONE_WRITABLE_CLUSTER.require(
        clusters.isCommitted(), () -> "the target is served before the commit");
    append(clusters.target, producers.orElseThrow(), batch);
    return true;
  }

  private void append(SimLog log, ProducerTable table, SimLog.Batch batch) {
    var now = simulation.time().now();
    if (simulation.logic().isRetry(table, batch, now)) {
      return;
    }
    if (simulation.logic().isOvertaken(table, batch, now)) {
      simulation.onExpired(batch.records());
      return;
    }
    requireInOrder(log.append(batch), batch);
    table.onAppended(batch.key(), batch.epoch(), batch.last());
  }

  private static void requireInOrder(boolean appended, SimLog.Batch batch) {
    CutoverInvariant.NO_FATAL_ERROR.require(
        appended, () -> "OUT_OF_ORDER_SEQUENCE_NUMBER for " + batch);
  }
}
