package dev.sluice.simulation.switchover;

import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.CutoverState.Phase;
import dev.sluice.lifecycle.switchover.CutoverState.Result;
import dev.sluice.lifecycle.switchover.CutoverState.Step;
import dev.sluice.lifecycle.switchover.InstanceState.Serve;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One {@code run} or {@code abort}, which executes each step as one request that may be late or
 * lost.
 */
final class SimCommand {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Result SUCCEEDED = new Result.Succeeded();

  private final CutoverSimulation simulation;
  private final SimClusters clusters;
  private final VirtualTime time;
  private final int id;

  private CutoverState state;
  private Instant pauseStart = Instant.MIN;
  private long compared;
  private int stepCount;
  private boolean killed;
  private boolean interrupted;

  SimCommand(CutoverSimulation simulation, int id, boolean moving) {
    this.simulation = simulation;
    this.clusters = simulation.clusters();
    this.time = simulation.time();
    this.id = id;
    this.state = CutoverState.start(moving, time.now());
  }

  CutoverState state() {
    return state;
  }

  boolean isRunning() {
    return !killed && state.step() != Step.DONE;
  }

  void beginStep() {
    var begun = state;
    int token = ++stepCount;
    simulation.log(() -> "command " + id + ": " + begun);
    switch (begun.step()) {
      case DONE -> {
        CutoverInvariant.TRUE_REPORT.require(
            (begun.phase() != Phase.COMMITTED || clusters.isCommitted())
                && (begun.phase() != Phase.ABORTED
                    || begun.moving()
                    || clusters.isAborted(begun.attempt())
                    || clusters.isAborted(begun.attempt() - 1)),
            begun::toString);
        return;
      }
      case WAIT -> {
        time.scheduleAt(begun.deadline(), () -> complete(token, SUCCEEDED));
        return;
      }
      case START -> pauseStart = time.now();
      case FENCE ->
          CutoverInvariant.NO_LATE_FENCE.require(
              !time.now().isAfter(pauseStart.plusSeconds(10)), begun::toString);
      default -> {}
    }
    simulation.writeSoon();
    time.scheduleAt(begun.deadline(), () -> complete(token, new Result.Failed("timeout")));
    if (!simulation.fault(30)) {
      time.scheduleAt(simulation.arrivalTime(begun), () -> execute(begun, token));
    }
    if (simulation.fault(30)) {
      time.schedule(simulation.lag(), () -> complete(token, new Result.Failed("disconnected")));
    }
    interrupted |= simulation.fault(60);
    if (simulation.fault(20)) {
      time.schedule(
          simulation.random().durationMs(0, 100),
          () -> {
            killed = true;
            simulation.log(() -> "command " + id + " is killed");
          });
    }
  }

  /** The request takes effect even if the command has given up on it or was killed. */
  private void execute(CutoverState begun, int token) {
    int attempt = begun.attempt();
    switch (begun.step()) {
      case READ ->
          respond(
              token,
              new Result.Read(
                  clusters.readMarkers(1),
                  clusters.fencedBrokers() > 0 || !clusters.isMirrorRunning()));
      case READ_DECISION ->
          poll(
              token,
              () ->
                  Optional.of(clusters.readMarkers(1))
                      .filter(
                          read ->
                              read.number() > attempt
                                  || (read.number() == attempt
                                      && read.state().compareTo(Markers.State.COMMITTED) >= 0))
                      .map(read -> new Result.Read(read, true)));
      case CHECK -> respond(token, succeededIf(clusters.isMirrorRunning()));
      case START -> respond(token, created(clusters.createStartMarker(attempt)));
      case PAUSE -> await(token, () -> simulation.syncInstances(Serve.PAUSE, attempt));
      case CATCH_UP -> {
        long end = clusters.acknowledged();
        await(token, () -> (compared = clusters.mirrored()) >= end);
      }
      case STOP_MIRROR, START_MIRROR -> {
        clusters.setMirrorRunning(begun.step() == Step.START_MIRROR);
        respond(token, SUCCEEDED);
      }
      case FENCE, UNFENCE -> await(token, clusters.setFence(begun.step() == Step.FENCE));
      case VERIFY ->
          respond(
              token,
              succeededIf(
                  clusters.acknowledged() == compared
                      && clusters.mirrored() == compared
                      && simulation.syncInstances(Serve.PAUSE, attempt)));
      case COMMIT ->
          respond(
              token, created(clusters.createDecisionMarker(attempt, Markers.COMMITTED_PARTITIONS)));
      case ABORT ->
          respond(
              token, created(clusters.createDecisionMarker(attempt, Markers.ABORTED_PARTITIONS)));
      case RELEASE -> await(token, () -> simulation.syncInstances(Serve.TARGET, attempt));
      case WAIT, DONE -> throw new IllegalStateException(begun.toString());
    }
  }

  private static Result succeededIf(boolean condition) {
    return condition ? SUCCEEDED : new Result.Failed("refused");
  }

  /** A client that retries after a lost response finds its own marker. */
  private Result created(boolean created) {
    return created && !simulation.fault(15) ? SUCCEEDED : new Result.Exists();
  }

  private void await(int token, BooleanSupplier condition) {
    poll(token, () -> condition.getAsBoolean() ? Optional.of(SUCCEEDED) : Optional.empty());
  }

  private void poll(int token, Supplier<Optional<Result>> result) {
    if (isCurrent(token)) {
      result
          .get()
          .ifPresentOrElse(
              found -> respond(token, found),
              () -> time.schedule(POLL_INTERVAL, () -> poll(token, result)));
    }
  }

  private void respond(int token, Result result) {
    if (!simulation.fault(30)) {
      time.schedule(simulation.lag(), () -> complete(token, result));
    }
  }

  private boolean isCurrent(int token) {
    return token == stepCount && !killed;
  }

  private void complete(int token, Result result) {
    if (isCurrent(token)) {
      // A stalled process learns of a result late.
      stepCount++;
      time.schedule(
          simulation.fault(40) ? simulation.random().durationMs(0, 12_000) : Duration.ZERO,
          () -> {
            if (!killed) {
              state = simulation.logic().next(state, result, interrupted, time.now());
              beginStep();
            }
          });
    }
  }
}
