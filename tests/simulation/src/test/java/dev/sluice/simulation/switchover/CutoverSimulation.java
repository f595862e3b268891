package dev.sluice.simulation.switchover;

import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.CutoverState;
import dev.sluice.switchover.protocol.CutoverState.Phase;
import dev.sluice.switchover.protocol.CutoverState.Step;
import dev.sluice.switchover.protocol.DeletionLease;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A seeded simulation of a switchover. The commands {@code run}, {@code abort} and {@code cancel}
 * overlap, are suspended, killed and run again while requests are late or lost, the mirror crashes,
 * the source deletes records, and the two logs' topics are damaged. Then the faults end, and one
 * more command must finish.
 *
 * <p>Idempotent producers write through the listed instances, and another writes to the source
 * whatever the logs say.
 *
 * <p>Some runs move there, back and there again. A command crashes in each move, producers can
 * sleep through one, and instances try to start with earlier configurations.
 */
final class CutoverSimulation implements Simulation {

  /** The limit that the state machine assumes for a change of settings after its timeout. */
  static final Duration MAX_LATENESS =
      CutoverState.QUIET_PERIOD.minus(CutoverState.LEASE).minusMillis(1);

  private final VirtualTime time = new VirtualTime();
  private final Trace trace = new Trace();
  private final SeededRandom random;
  private final CutoverUnderTest logic;
  private final boolean traced;
  private final int moves;
  private final Set<Integer> deletedEarlier = new HashSet<>();
  private final List<SimInstance> instances;
  private final List<SimProducer> producers;
  private final List<SimCommand> commands = new ArrayList<>();
  private final List<SimCancel> cancellations = new ArrayList<>();

  /** The records of batches that get retriable errors until their producer gives up. */
  private final Set<Integer> expired = new HashSet<>();

  private final List<Integer> acknowledged = new ArrayList<>();
  private final boolean directProducer;
  private final boolean carelessOperator;
  private final boolean cancelling;

  private SimClusters clusters;

  /** Divides the probability of every fault; 0 turns them off. */
  private int calmness;

  private int records;
  private boolean damaged;
  private boolean committedUnderFaults;

  CutoverSimulation(long seed, CutoverUnderTest logic, boolean traced) {
    this.random = new SeededRandom(seed);
    this.logic = logic;
    this.traced = traced;
    this.moves = random.oneIn(5) ? 3 : 1;
    this.directProducer = random.oneIn(3);
    this.carelessOperator = moves == 1 && random.oneIn(3);
    this.cancelling = random.oneIn(3);
    this.clusters = new SimClusters(time, random, this::lag, this::pollSoon);
    this.instances = List.of(new SimInstance(this), new SimInstance(this));
    this.producers =
        List.of(
            new SimProducer(this, 1, 0),
            new SimProducer(this, 2, Integer.MAX_VALUE - random.between(0, 6)));
  }

  @Override
  public void run() {
    move();
    while (clusters.move + 1 < moves) {
      deletedEarlier.addAll(clusters.deletedOnSource());
      clusters = new SimClusters(clusters);
      move();
    }
  }

  private void move() {
    calmness = random.between(1, 5);
    clusters.prepare();
    instances.forEach(SimInstance::reconfigure);
    for (int i = random.between(0, 8); i > 0; i--) {
      random.oneOf(producers).produce();
    }
    var start = time.now();
    if (hasSeveralMoves()) {
      startCommand(true, random.oneOf(List.copyOf(EnumSet.range(Step.CHECK, Step.FINISH))));
    }
    for (int i = random.between(1, 6); i > 0; i--) {
      start = start.plus(random.durationMs(0, random.oneOf(List.of(1_500, 8_000, 60_000))));
      time.scheduleAt(
          start,
          () -> {
            prepareIfCancelled();
            startCommand(!random.oneIn(4));
          });
      if (cancelling && random.oneIn(2)) {
        time.scheduleAt(
            start.minus(random.durationMs(0, 1_000)).plusMillis(1_000), this::startCancel);
      }
    }
    time.runUntil(start.plusSeconds(60));
    calmness = 0;
    if (random.oneIn(2)) {
      commands.forEach(SimCommand::kill);
    }
    time.runUntil(time.now().plus(Duration.ofMinutes(4)));
    commands.forEach(SimCommand::kill);
    cancellations.forEach(SimCancel::kill);
    time.runUntil(time.now().plusSeconds(20));
    committedUnderFaults = clusters.isCommitted();

    if (random.oneIn(3)) {
      abortWithoutTarget();
    }
    if (damaged) {
      followRemedies();
    }
    if (cancelling && !damaged && random.oneIn(2)) {
      requireCancellation();
    }
    finish();
    if (clusters.isCommitted()) {
      requireEachRecordOnce();
    }
  }

  /** Does what {@code run} does first, which it refuses while an attempt is unfinished. */
  private void prepareIfCancelled() {
    var control = clusters.controlLog.latest();
    boolean open =
        control.state() != ControlLog.State.EMPTY
            && DeletionLease.findObstacle(control, clusters.fenceLog.latest()).isEmpty()
            && clusters.fencedBrokers() == 0;
    if (cancelling
        && clusters.targetUp
        && open
        && !(control.isPrepared() && clusters.hasCopy() && clusters.isMirrorRunning())) {
      clusters.prepare();
    }
  }

  private SimCancel startCancel() {
    var cancel = new SimCancel(this);
    cancellations.add(cancel);
    cancel.beginStep();
    return cancel;
  }

  /** Without faults, {@code abort} and {@code cancel} end any move that is not committed. */
  private void requireCancellation() {
    var _ = runToEnd(false);
    var cancel = startCancel();
    var limit = time.now().plus(Duration.ofMinutes(10));
    while (cancel.isRunning()) {
      CutoverInvariant.FINISHES.require(time.runNext(limit), () -> "cancel does not end");
    }
    CutoverInvariant.FINISHES.require(
        clusters.isCommitted()
            ? cancel.problem().isPresent()
            : (cancel.problem().isEmpty()
                && !clusters.controlLog.latest().isPrepared()
                && !clusters.targetFenceLog.latest().isReceiving()
                && clusters.target.records().isEmpty()
                && !clusters.isMirrorRunning()),
        () -> cancel.problem().toString());
    requireEarlierConfigurationsRefused();
  }

  private void abortWithoutTarget() {
    boolean claimed = clusters.fenceLog.latest().state() == FenceLog.State.CLAIMED;
    clusters.targetUp = false;
    var abort = runToEnd(false);
    clusters.targetUp = true;
    CutoverInvariant.REOPENS_WITHOUT_TARGET.require(
        damaged
            || claimed
            || (abort.progress().phase() == Phase.REOPENED && clusters.fencedBrokers() == 0),
        () -> abort.progress().toString());
  }

  /** Does what the messages advise for a deleted log, which must be safe. */
  private void followRemedies() {
    var phase = runToEnd(false).progress().phase();
    if (phase != Phase.UNKNOWN && phase != Phase.COMMITTED) {
      clusters.prepare();
    }
  }

  private void finish() {
    if (cancelling) {
      var _ = runToEnd(false);
      prepareIfCancelled();
    }
    if (!clusters.isCommitted() && !clusters.isCopied()) {
      clusters.copyAgain();
    }
    boolean moving = hasSeveralMoves() || random.oneIn(2);
    boolean lastMove = clusters.move + 1 == moves;
    var first = runToEnd(moving).progress();
    // A mirror that has crashed and was stopped writes its duplicates only once it is started.
    boolean duplicated = moving && !clusters.isCommitted() && !clusters.isCopied();
    if (duplicated) {
      clusters.copyAgain();
    }
    var last = duplicated ? runToEnd(true).progress() : first;
    instances.forEach(SimInstance::poll);
    if (lastMove) {
      producers.forEach(SimProducer::resume);
    }
    producers.forEach(SimProducer::produce);
    time.runUntil(time.now().plusSeconds(60));
    boolean moved = moving || committedUnderFaults;
    CutoverInvariant.FINISHES.require(
        damaged
            || (last.problem().isEmpty()
                && (moved ? Set.of(Phase.COMMITTED) : Set.of(Phase.ABORTED, Phase.NOT_STARTED))
                    .contains(last.phase())
                && instances.stream()
                    .allMatch(it -> it.serve() == (moved ? Serve.TARGET : Serve.SOURCE))
                && (!lastMove || acknowledged.size() + expired.size() == records)
                && (!moved
                    || !logic.refuses(
                        clusters.targetFenceLog.latest(), SimClusters.mapAfter(clusters.move + 1)))
                && (moved || (clusters.fencedBrokers() == 0 && clusters.isMirrorRunning()))),
        last::toString);
    requireEarlierConfigurationsRefused();
  }

  /** Tries each ordinary configuration that an earlier move has ended with, or none had begun. */
  private void requireEarlierConfigurationsRefused() {
    int committed = clusters.move + (clusters.isCommitted() ? 1 : 0);
    for (int earlier = 0; earlier < committed && !damaged; earlier++) {
      var log =
          (earlier % 2 == clusters.move % 2 ? clusters.fenceLog : clusters.targetFenceLog).latest();
      var map = SimClusters.mapAfter(earlier);
      CutoverInvariant.NO_OUTDATED_MAP.require(
          logic.refuses(log, map), () -> "'" + map + "' is served with " + log);
    }
  }

  private void requireEachRecordOnce() {
    var copies = clusters.target.records();
    var unique = Set.copyOf(copies);
    var deleted = new HashSet<>(deletedEarlier);
    deleted.addAll(clusters.deletedOnSource());
    CutoverInvariant.EXACTLY_ONCE.require(
        unique.size() == copies.size()
            && acknowledged.stream()
                .allMatch(record -> unique.contains(record) || deleted.contains(record)),
        () -> "acknowledged " + acknowledged + ", but the target has " + copies);
  }

  private SimCommand runToEnd(boolean moving) {
    var command = startCommand(moving);
    var limit = time.now().plus(Duration.ofMinutes(10));
    while (command.isRunning()) {
      CutoverInvariant.FINISHES.require(time.runNext(limit), () -> "the command does not end");
    }
    return command;
  }

  private SimCommand startCommand(boolean moving) {
    return startCommand(moving, Step.DONE);
  }

  private SimCommand startCommand(boolean moving, Step lastStep) {
    var command = new SimCommand(this, commands.size(), moving, lastStep);
    commands.add(command);
    command.beginStep();
    return command;
  }

  boolean fault(int rarity) {
    return calmness > 0 && random.oneIn(rarity * calmness);
  }

  Duration lag() {
    return random.durationMs(1, fault(20) ? 6_000 : 60);
  }

  /** Returns when a step's request takes effect, which can be after the step has timed out. */
  Instant arrivalTime(CutoverState state) {
    var left = Duration.between(time.now(), state.deadline().plus(MAX_LATENESS));
    boolean changesFence = state.step() == Step.FENCE || state.step() == Step.UNFENCE;
    // Nothing bounds the operator's start command, so a late one is not among the assumptions.
    if (left.toSeconds() < 30 && fault(changesFence ? 3 : 30)) {
      return time.now().plus(random.durationMs(0, (int) left.toMillis()));
    }
    return time.now().plus(random.durationMs(1, 60));
  }

  private void pollSoon() {
    for (var instance : instances) {
      time.schedule(random.durationMs(0, 1_000), fault(40) ? instance::restart : instance::poll);
    }
  }

  /** Makes the listed instances read the logs, and returns whether all do as expected. */
  boolean syncInstances(Serve expected, String attempt) {
    instances.forEach(SimInstance::poll);
    return instances.stream().allMatch(instance -> instance.is(expected, attempt));
  }

  /** Lets clients, the brokers and the operator act around the current step, where it matters. */
  void disturbSoon() {
    time.schedule(random.durationMs(0, 150), this::disturb);
  }

  private void disturb() {
    requireEarlierConfigurationsRefused();
    random.oneOf(producers).produce();
    if (hasSeveralMoves() && fault(8)) {
      random.oneOf(producers).suspend();
    }
    if (directProducer && fault(4) && !clusters.isLeaderFenced()) {
      int record = nextRecord();
      clusters.source.append(record);
      acknowledged.add(record);
      clusters.mirrorLater();
    }
    if (fault(15) && !clusters.isCommitted()) {
      clusters.source.deleteBefore(random.between(0, clusters.source.end()));
    }
    if (fault(60)) {
      clusters.crashMirror();
    }
    if (fault(80) && clusters.targetUp) {
      clusters.targetUp = false;
      time.schedule(
          random.durationMs(0, 60_000),
          () -> {
            clusters.targetUp = true;
            pollSoon();
          });
    }
    if (carelessOperator && fault(6)) {
      damage(random.oneIn(2) ? clusters.controlLog : clusters.fenceLog);
    }
  }

  private void damage(SimTopic<?> topic) {
    int kind = random.between(0, 2);
    log(() -> "damage " + kind + " to " + topic.latest());
    if (kind == 0) {
      topic.append("junk");
      return;
    }
    damaged = true;
    topic.delete();
    if (kind == 1) {
      topic.create();
    }
    pollSoon();
  }

  SimInstance anyListedInstance() {
    return random.oneOf(instances);
  }

  int nextRecord() {
    return records++;
  }

  void onAcknowledged(List<Integer> batch) {
    batch.stream().filter(record -> !expired.contains(record)).forEach(acknowledged::add);
  }

  void onExpired(List<Integer> batch) {
    expired.addAll(batch);
  }

  boolean hasSeveralMoves() {
    return moves > 1;
  }

  boolean isDamaged() {
    return damaged;
  }

  boolean hasCommittedUnderFaults() {
    return committedUnderFaults;
  }

  void log(Supplier<String> line) {
    if (traced) {
      trace.append(time.now() + " " + line.get());
    }
  }

  @Override
  public Trace trace() {
    return trace;
  }

  VirtualTime time() {
    return time;
  }

  SeededRandom random() {
    return random;
  }

  SimClusters clusters() {
    return clusters;
  }

  CutoverUnderTest logic() {
    return logic;
  }
}
