package dev.sluice.simulation.switchover;

import dev.sluice.lifecycle.switchover.ControlLog;
import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.CutoverState.Phase;
import dev.sluice.lifecycle.switchover.CutoverState.Step;
import dev.sluice.lifecycle.switchover.FenceLog;
import dev.sluice.lifecycle.switchover.InstanceState.Serve;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A seeded simulation of a switchover. Commands overlap, are suspended, killed and run again while
 * requests are late or lost, the mirror crashes, the source deletes records, and the two logs'
 * topics are damaged. Then the faults end, and one more command must finish.
 *
 * <p>Idempotent producers write through the listed instances, and another writes to the source
 * whatever the logs say.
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
  private final SimClusters clusters;
  private final List<SimInstance> instances;
  private final List<SimProducer> producers;
  private final List<SimCommand> commands = new ArrayList<>();
  private final List<Integer> acknowledged = new ArrayList<>();
  private final boolean directProducer;
  private final boolean carelessOperator;

  /** Divides the probability of every fault; 0 turns them off. */
  private int calmness;

  private int records;
  private boolean damaged;
  private boolean committedUnderFaults;

  CutoverSimulation(long seed, CutoverUnderTest logic, boolean traced) {
    this.random = new SeededRandom(seed);
    this.logic = logic;
    this.traced = traced;
    this.calmness = random.between(1, 5);
    this.directProducer = random.oneIn(3);
    this.carelessOperator = random.oneIn(4);
    this.clusters = new SimClusters(time, random, this::lag, this::pollSoon);
    this.instances = List.of(new SimInstance(this), new SimInstance(this));
    this.producers =
        List.of(
            new SimProducer(this, 1, 0),
            new SimProducer(this, 2, Integer.MAX_VALUE - random.between(0, 6)));
  }

  @Override
  public void run() {
    clusters.controlLog.prepare();
    clusters.fenceLog.prepare();
    instances.forEach(SimInstance::poll);
    for (int i = random.between(0, 8); i > 0; i--) {
      random.oneOf(producers).produce();
    }
    var start = time.now();
    for (int i = random.between(1, 6); i > 0; i--) {
      start = start.plus(random.durationMs(0, random.oneOf(List.of(1_500, 8_000, 60_000))));
      time.scheduleAt(start, () -> startCommand(!random.oneIn(4)));
    }
    time.runUntil(start.plusSeconds(60));
    calmness = 0;
    if (random.oneIn(2)) {
      commands.forEach(SimCommand::kill);
    }
    time.runUntil(time.now().plus(Duration.ofMinutes(4)));
    commands.forEach(SimCommand::kill);
    time.runUntil(time.now().plusSeconds(20));
    committedUnderFaults = clusters.isCommitted();

    if (random.oneIn(3)) {
      abortWithoutTarget();
    }
    if (damaged) {
      followRemedies();
    }
    finish();
    if (clusters.isCommitted()) {
      requireEachRecordOnce();
    }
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

  /** Does what the messages advise for a damaged log, which must be safe. */
  private void followRemedies() {
    if (clusters.fenceLog.latest().state() == FenceLog.State.DAMAGED) {
      clusters.fenceLog.delete();
    }
    var phase = runToEnd(false).progress().phase();
    if (phase == Phase.REOPENED
        && clusters.controlLog.latest().state() == ControlLog.State.DAMAGED) {
      clusters.controlLog.delete();
    }
    if (phase != Phase.UNKNOWN && phase != Phase.COMMITTED) {
      clusters.controlLog.prepare();
      clusters.fenceLog.prepare();
    }
  }

  private void finish() {
    if (!clusters.isCommitted() && !clusters.isCopied()) {
      clusters.copyAgain();
    }
    boolean moving = random.oneIn(2);
    var last = runToEnd(moving).progress();
    instances.forEach(SimInstance::poll);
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
                && acknowledged.size() == records
                && (moved || (clusters.fencedBrokers() == 0 && clusters.isMirrorRunning()))),
        last::toString);
  }

  private void requireEachRecordOnce() {
    var copies = clusters.target.records();
    var unique = Set.copyOf(copies);
    var deleted = Set.copyOf(clusters.source.deleted());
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
    var command = new SimCommand(this, commands.size(), moving);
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
    random.oneOf(producers).produce();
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
    damaged = true;
    int kind = random.between(0, 2);
    log(() -> "damage " + kind + " to " + topic.latest());
    if (kind == 0) {
      topic.append("junk");
      return;
    }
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
    acknowledged.addAll(batch);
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
