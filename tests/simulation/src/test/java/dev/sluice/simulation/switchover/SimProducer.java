package dev.sluice.simulation.switchover;

import dev.sluice.switchover.protocol.map.ProducerTable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/** An idempotent producer, which sends its unacknowledged batches again through any instance. */
final class SimProducer {

  private final CutoverSimulation simulation;
  private final ProducerTable.Key key;
  private final Deque<SimLog.Batch> unacknowledged = new ArrayDeque<>();
  private int epoch;
  private int nextSequence;
  private boolean retrying;
  private boolean suspended;

  SimProducer(CutoverSimulation simulation, long id, int firstSequence) {
    this.simulation = simulation;
    this.key = new ProducerTable.Key("orders", 0, id);
    this.nextSequence = firstSequence;
  }

  void produce() {
    var random = simulation.random();
    if (unacknowledged.isEmpty() && random.oneIn(12)) {
      epoch++;
      nextSequence = 0;
    }
    if (unacknowledged.size() < ProducerTable.RETAINED_BATCHES) {
      var records = Stream.generate(simulation::nextRecord).limit(random.between(1, 2)).toList();
      unacknowledged.add(new SimLog.Batch(key, epoch, nextSequence, records));
      nextSequence = (nextSequence + records.size()) & Integer.MAX_VALUE;
    }
    if (!retrying) {
      send();
    }
  }

  /** Keeps its unacknowledged batches, if it has any, until it is resumed. */
  void suspend() {
    suspended |= retrying;
  }

  void resume() {
    if (suspended) {
      suspended = false;
      send();
    }
  }

  /**
   * Pipelines all batches on one connection, which can break after the broker has appended them.
   */
  private void send() {
    if (suspended) {
      return;
    }
    var instance = simulation.anyListedInstance();
    boolean connected = true;
    for (var batch : List.copyOf(unacknowledged)) {
      if (!instance.produce(batch)) {
        break;
      }
      connected &= !simulation.fault(3);
      if (connected) {
        simulation.onAcknowledged(unacknowledged.remove().records());
      }
    }
    retrying = !unacknowledged.isEmpty();
    if (retrying) {
      var random = simulation.random();
      simulation.time().schedule(random.durationMs(1, random.oneIn(2) ? 500 : 60_000), this::send);
    }
  }
}
