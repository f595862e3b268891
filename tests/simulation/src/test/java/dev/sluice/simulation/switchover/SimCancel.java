package dev.sluice.simulation.switchover;

import dev.sluice.simulation.VirtualTime;
import dev.sluice.switchover.protocol.CancelState;
import dev.sluice.switchover.protocol.CancelState.Result;
import dev.sluice.switchover.protocol.CancelState.Step;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.DeletionLease;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/** One {@code cancel}, whose requests may be late or lost, and which can be suspended or killed. */
final class SimCancel {

  private final CutoverSimulation simulation;
  private final SimClusters clusters;
  private final VirtualTime time;

  private CancelState state;
  private String controlTopicId = "";

  /** The copy that the control log named when it was read. Kafka deletes a topic by its ID. */
  private SimLog copy = new SimLog();

  private int stepCount;
  private boolean killed;

  SimCancel(CutoverSimulation simulation) {
    this.simulation = simulation;
    this.clusters = simulation.clusters();
    this.time = simulation.time();
    this.state = CancelState.start(time.now());
  }

  Optional<String> problem() {
    return state.problem();
  }

  boolean isRunning() {
    return !killed && state.step() != Step.DONE;
  }

  void kill() {
    killed = true;
  }

  void beginStep() {
    var begun = state;
    int token = ++stepCount;
    simulation.log(() -> "cancel: " + begun);
    if (begun.step() == Step.DONE) {
      return;
    }
    time.scheduleAt(begun.deadline(), () -> complete(token, new Result.Failed("timeout")));
    time.schedule(
        suspension(),
        () -> {
          if (token == stepCount
              && !killed
              && time.now().isBefore(begun.deadline())
              && !simulation.fault(40)) {
            time.schedule(lateness(begun), () -> execute(begun, token));
          }
        });
    if (simulation.fault(15)) {
      time.schedule(simulation.random().durationMs(0, 100), this::kill);
    }
  }

  private Duration suspension() {
    return simulation.fault(6) ? simulation.random().durationMs(0, 60_000) : Duration.ZERO;
  }

  /** A record may be late by any time, but a deletion only by what the lease assumes. */
  private Duration lateness(CancelState begun) {
    var limit =
        begun.step() == Step.DELETE_COPIES
            ? Duration.between(time.now(), begun.deadline().plus(CutoverSimulation.MAX_LATENESS))
            : Duration.ofMinutes(1);
    boolean late = begun.step().compareTo(Step.LEASE) >= 0 && simulation.fault(4);
    return simulation.random().durationMs(1, late ? (int) limit.toMillis() : 60);
  }

  /** The request takes effect even if the command has given up on it or was killed. */
  private void execute(CancelState begun, int token) {
    if (!clusters.targetUp) {
      return;
    }
    var result =
        switch (begun.step()) {
          case READ -> read();
          case CONFIRM -> new Result.Succeeded();
          case DELETE_MIRROR -> {
            clusters.setMirrorRunning(false);
            yield new Result.Succeeded();
          }
          case LEASE ->
              onControlLog(
                  DeletionLease.RECORD, log -> new Result.Leased(log, clusters.fenceLog.latest()));
          case DELETE_COPIES -> {
            clusters.deleteCopy(copy);
            yield new Result.Succeeded();
          }
          case END_MOVE -> onControlLog(begun.endRecord(), Result.Ended::new);
          case RELEASE_TARGET -> {
            clusters.releaseTarget(begun.target().cancelled());
            yield new Result.Released(clusters.targetFenceLog.latest());
          }
          case DONE -> throw new IllegalStateException(begun.toString());
        };
    time.schedule(simulation.lag(), () -> complete(token, result));
  }

  private Result read() {
    var control = clusters.controlLog.latest();
    var source = clusters.fenceLog.latest();
    controlTopicId = control.topicId();
    if (control.isPrepared()) {
      copy = clusters.target;
    }
    return !source.isUnfinished() && clusters.fencedBrokers() > 0
        ? new Result.Failed("unexplained")
        : new Result.Read(control, source, clusters.targetFenceLog.latest());
  }

  private Result onControlLog(ControlRecord record, Function<ControlLog, Result> result) {
    clusters.controlLog.append(record.format());
    var log = clusters.controlLog.latest();
    return log.topicId().equals(controlTopicId) ? result.apply(log) : new Result.Failed("replaced");
  }

  private void complete(int token, Result result) {
    if (token == stepCount && !killed) {
      stepCount++;
      time.schedule(
          suspension(),
          () -> {
            if (!killed) {
              state = simulation.logic().next(state, result, clusters.moveId(), time.now());
              beginStep();
            }
          });
    }
  }
}
