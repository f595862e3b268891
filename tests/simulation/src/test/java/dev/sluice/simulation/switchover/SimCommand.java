package dev.sluice.simulation.switchover;

import dev.sluice.simulation.VirtualTime;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.CutoverState;
import dev.sluice.switchover.protocol.CutoverState.Phase;
import dev.sluice.switchover.protocol.CutoverState.Result;
import dev.sluice.switchover.protocol.CutoverState.Step;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import dev.sluice.switchover.protocol.map.ProducerTable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * One {@code run} or {@code abort}, which executes each step as one request that may be late,
 * repeated or lost. It can be suspended or killed at any point.
 */
final class SimCommand {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Result SUCCEEDED = new Result.Succeeded();

  private final CutoverSimulation simulation;
  private final SimClusters clusters;
  private final VirtualTime time;
  private final int id;
  private final Step lastStep;
  private CutoverState state;
  private String controlTopicId = "";
  private String fenceTopicId = "";
  private String producers = ProducerTable.EMPTY.format();
  private Instant pauseStart = Instant.MIN;
  private int deletedBeforePause;
  private List<Integer> comparedEnds = List.of();
  private int stepCount;
  private boolean killed;
  private boolean interrupted;

  /** Creates a command that is killed during a step, if it gets there. */
  SimCommand(CutoverSimulation simulation, int id, boolean moving, Step lastStep) {
    this.lastStep = lastStep;
    this.simulation = simulation;
    this.clusters = simulation.clusters();
    this.time = simulation.time();
    this.id = id;
    this.state = CutoverState.start(moving ? Optional.of("a" + id) : Optional.empty(), time.now());
  }

  CutoverState.Progress progress() {
    return state.progress();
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
    simulation.log(() -> "command " + id + ": " + begun);
    switch (begun.step()) {
      case DONE -> {
        CutoverInvariant.TRUE_REPORT.require(
            begun.progress().phase() != Phase.COMMITTED || clusters.isCommitted(), begun::toString);
        return;
      }
      case WAIT, SETTLE -> {
        time.scheduleAt(begun.deadline(), () -> complete(token, SUCCEEDED));
        return;
      }
      case START -> {
        pauseStart = time.now();
        deletedBeforePause = clusters.source.start();
      }
      case FENCE ->
          CutoverInvariant.NO_LATE_FENCE.require(
              !time.now().isAfter(pauseStart.plusSeconds(10)), begun::toString);
      default -> {}
    }
    simulation.disturbSoon();
    time.scheduleAt(begun.deadline(), () -> complete(token, new Result.Failed("timeout")));
    time.schedule(suspension(), () -> send(begun, token));
    if (simulation.fault(40)) {
      time.schedule(simulation.lag(), () -> complete(token, new Result.Failed("disconnected")));
    }
    interrupted |= simulation.fault(80);
    if (begun.step() == lastStep || simulation.fault(30)) {
      time.schedule(simulation.random().durationMs(0, 100), this::kill);
    }
  }

  private Duration suspension() {
    return simulation.fault(50) ? simulation.random().durationMs(0, 60_000) : Duration.ZERO;
  }

  private void send(CutoverState begun, int token) {
    if (isCurrent(token) && time.now().isBefore(begun.deadline()) && !simulation.fault(40)) {
      time.scheduleAt(simulation.arrivalTime(begun), () -> execute(begun, token));
    }
  }

  /** The request takes effect even if the command has given up on it or was killed. */
  private void execute(CutoverState begun, int token) {
    var attempt = begun.attempt();
    var latest = begun.deadline().plus(CutoverSimulation.MAX_LATENESS);
    switch (begun.step()) {
      case READ -> {
        if (isCurrent(token)) {
          respond(token, read());
        }
      }
      case CHECK -> {
        boolean ready = clusters.isMirrorRunning() && isPrepared();
        if (ready && simulation.logic().announcesAttempt()) {
          clusters.announce();
        }
        respond(token, succeededIf(ready));
      }
      case START -> onTarget(token, ControlRecord.Type.STARTED, begun);
      case PAUSE -> await(token, () -> simulation.syncInstances(Serve.PAUSE, attempt.id()));
      case CATCH_UP ->
          await(
              token,
              () -> {
                comparedEnds = ends();
                return clusters.isCopied();
              });
      case STOP_MIRROR, START_MIRROR -> {
        clusters.setMirrorRunning(begun.step() == Step.START_MIRROR);
        respond(token, SUCCEEDED);
      }
      case ANNOUNCE_FENCE -> onSource(token, ControlRecord.Type.FENCED, begun);
      case FENCE -> await(token, clusters.setFence(true, latest));
      case VERIFY -> {
        if (isCurrent(token)) {
          respond(token, succeededIf(verify(attempt.id())));
        }
      }
      case CLAIM -> onSource(token, ControlRecord.Type.CLAIMED, begun);
      case COMMIT -> onTarget(token, ControlRecord.Type.COMMITTED, begun);
      case RELEASE -> await(token, () -> simulation.syncInstances(Serve.TARGET, attempt.id()));
      case FINISH -> {
        if (clusters.targetUp) {
          var record = FenceLog.arrived(clusters.moveId(), SimClusters.mapAfter(clusters.move + 1));
          appendAndRepeat(() -> clusters.targetFenceLog.append(record.format()));
        }
        respond(token, succeededIf(clusters.targetUp));
      }
      case ABORT -> onTarget(token, ControlRecord.Type.ABORTED, begun);
      case REOPEN ->
          onSource(
              token,
              attempt.mayCommit() ? ControlRecord.Type.REOPENED : ControlRecord.Type.ABORTED,
              begun);
      case UNFENCE ->
          await(
              token, clusters.fencedBrokers() == 0 ? () -> true : clusters.setFence(false, latest));
      case CONFIRM -> onSource(token, ControlRecord.Type.UNFENCED, begun);
      case RESUME -> onTarget(token, ControlRecord.Type.UNFENCED, begun);
      case WAIT, SETTLE, DONE -> throw new IllegalStateException(begun.toString());
    }
  }

  private boolean isPrepared() {
    return clusters.controlLog.latest().isPrepared()
        && clusters.hasCopy()
        && clusters.fenceLog.latest().state() == FenceLog.State.OPEN
        && clusters.fencedBrokers() == 0;
  }

  private List<Integer> ends() {
    return List.of(clusters.source.end(), clusters.target.end());
  }

  private boolean verify(String attempt) {
    if (!ends().equals(comparedEnds) || !simulation.syncInstances(Serve.PAUSE, attempt)) {
      return false;
    }
    clusters.trimTarget();
    // A batch that was only counted is not recognized for as long as several moves take.
    int compared =
        simulation.hasSeveralMoves()
            ? ProducerTable.RETAINED_BATCHES
            : simulation.random().between(0, 2 * ProducerTable.RETAINED_BATCHES);
    producers =
        simulation
            .logic()
            .inherit(clusters.source.describeProducers(compared, time.now()), clusters.inherited)
            .format();
    return true;
  }

  private Result read() {
    var control =
        simulation.fault(20) ? clusters.controlLog.outdated() : clusters.controlLog.latest();
    boolean readable = clusters.targetUp;
    controlTopicId = readable ? control.topicId() : controlTopicId;
    if (readable && control.isCommitted()) {
      return new Result.OnTarget(control);
    }
    boolean unfinished = readable && control.isUnfinished();
    if (unfinished && clusters.fenceLog.latest().state() == FenceLog.State.EMPTY) {
      clusters.prepareFenceLog();
    }
    var fence = clusters.fenceLog.latest();
    fenceTopicId = fence.topicId();
    if (!unfinished && !fence.isUnfinished() && clusters.fencedBrokers() > 0) {
      return new Result.Failed("unexplained");
    }
    return readable
        ? new Result.Read(control, fence)
        : new Result.TargetUnreadable("unreadable", fence);
  }

  /** Produce names the topic, so only reading it back shows that it has been replaced. */
  private void onTarget(int token, ControlRecord.Type type, CutoverState begun) {
    if (!clusters.targetUp) {
      return;
    }
    var payload = type == ControlRecord.Type.COMMITTED ? producers : "";
    var record =
        new ControlRecord(type, begun.attempt().id(), begun.progress().controlPosition(), payload);
    appendAndRepeat(() -> clusters.appendOnTarget(record, deletedBeforePause));
    var log = clusters.controlLog.latest();
    boolean intact = isSame(log.topicId(), controlTopicId);
    respond(token, intact ? new Result.OnTarget(log) : new Result.Failed("damaged"));
  }

  private void onSource(int token, ControlRecord.Type type, CutoverState begun) {
    var record =
        new ControlRecord(type, begun.attempt().id(), begun.progress().fencePosition(), "");
    if (isSame(clusters.fenceLog.id(), fenceTopicId) || simulation.fault(2)) {
      appendAndRepeat(() -> clusters.fenceLog.append(record.format()));
    }
    var log = clusters.fenceLog.latest();
    boolean intact = isSame(log.topicId(), fenceTopicId);
    respond(token, intact ? new Result.OnSource(log) : new Result.Failed("damaged"));
  }

  private static boolean isSame(String topicId, String read) {
    return !topicId.isEmpty() && topicId.equals(read);
  }

  /** Unlike a change of settings, a record may be late by any time. */
  private void appendAndRepeat(Runnable append) {
    append.run();
    if (simulation.fault(30)) {
      time.schedule(simulation.random().durationMs(0, 60_000), append);
    }
  }

  private static Result succeededIf(boolean condition) {
    return condition ? SUCCEEDED : new Result.Failed("refused");
  }

  private void await(int token, BooleanSupplier condition) {
    if (!isCurrent(token)) {
      return;
    }
    if (condition.getAsBoolean()) {
      respond(token, SUCCEEDED);
    } else {
      time.schedule(POLL_INTERVAL, () -> await(token, condition));
    }
  }

  private void respond(int token, Result result) {
    if (!simulation.fault(40)) {
      time.schedule(simulation.lag(), () -> complete(token, result));
    }
  }

  private boolean isCurrent(int token) {
    return token == stepCount && !killed;
  }

  private void complete(int token, Result result) {
    if (isCurrent(token)) {
      stepCount++;
      time.schedule(
          suspension(),
          () -> {
            if (!killed) {
              state = simulation.logic().next(state, result, interrupted, time.now());
              beginStep();
            }
          });
    }
  }
}
