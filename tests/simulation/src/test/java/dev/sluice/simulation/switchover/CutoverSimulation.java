package dev.sluice.simulation.switchover;

import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.CutoverState.Phase;
import dev.sluice.lifecycle.switchover.CutoverState.Step;
import dev.sluice.lifecycle.switchover.InstanceState;
import dev.sluice.lifecycle.switchover.InstanceState.Serve;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A seeded simulation of a switchover. Commands overlap, are killed and are run again while
 * requests are late or lost and brokers lag. Then the faults end, and one more command must finish.
 *
 * <p>Besides the listed instances, there is an unlisted one with the map, and producers that write
 * to the source whatever the markers say.
 */
final class CutoverSimulation implements Simulation {

  private static final int LISTED_INSTANCES = 2;

  /** The limit that the state machine assumes for a request after its timeout. */
  private static final Duration MAX_LATENESS =
      CutoverState.QUIET_PERIOD.minus(CutoverState.UNFENCE_WINDOW).minusMillis(1);

  private final VirtualTime time = new VirtualTime();
  private final Trace trace = new Trace();
  private final SeededRandom random;
  private final CutoverUnderTest logic;
  private final boolean traced;
  private final SimClusters clusters;
  private final InstanceState[] instances = new InstanceState[LISTED_INSTANCES + 1];
  private final List<SimCommand> commands = new ArrayList<>();
  private final boolean directProducer;

  /** Divides the probability of every fault; 0 turns them off. */
  private int calmness;

  private boolean committedUnderFaults;

  CutoverSimulation(long seed, CutoverUnderTest logic, boolean traced) {
    this.random = new SeededRandom(seed);
    this.logic = logic;
    this.traced = traced;
    this.calmness = random.between(1, 4);
    this.directProducer = random.oneIn(2);
    this.clusters = new SimClusters(time, random, this::lag, this::pollSoon);
    Arrays.fill(instances, InstanceState.UNREAD);
    IntStream.range(0, instances.length).forEach(this::read);
  }

  @Override
  public void run() {
    var start = time.now();
    for (int i = random.between(1, 6); i > 0; i--) {
      start = start.plus(random.durationMs(0, random.oneOf(List.of(1_500, 8_000, 40_000))));
      time.scheduleAt(start, () -> startCommand(!random.oneIn(3)));
    }
    time.runUntil(start.plusSeconds(40));
    calmness = 0;
    time.runUntil(time.now().plus(Duration.ofMinutes(10)));
    committedUnderFaults = clusters.isCommitted();
    boolean moving = random.oneIn(2);
    var last = startCommand(moving);
    time.runUntil(time.now().plus(Duration.ofMinutes(10)));
    boolean moved = moving || committedUnderFaults;
    CutoverInvariant.FINISHES.require(
        !last.isRunning()
            && last.state().problem().isEmpty()
            && last.state().phase() == (moved ? Phase.COMMITTED : Phase.ABORTED)
            && IntStream.range(0, instances.length)
                .allMatch(i -> read(i) == (moved ? Serve.TARGET : Serve.SOURCE))
            && (moved || (clusters.fencedBrokers() == 0 && clusters.isMirrorRunning())),
        () -> last.state().toString());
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
    return random.durationMs(1, fault(15) ? 6_000 : 60);
  }

  /** Returns when a step's request takes effect, which can be after the step has timed out. */
  Instant arrivalTime(CutoverState state) {
    var latest = state.deadline().plus(MAX_LATENESS);
    boolean bounded =
        Duration.between(time.now(), latest).toSeconds() < 30 && latest.isAfter(time.now());
    // Nothing bounds the operator's start command, so a late one is not among the assumptions.
    if (bounded && fault(state.step() == Step.UNFENCE ? 3 : 20)) {
      return time.now()
          .plus(random.durationMs(0, (int) Duration.between(time.now(), latest).toMillis()));
    }
    return time.now().plus(random.durationMs(1, 60));
  }

  private Serve read(int instance) {
    instances[instance] =
        instances[instance].observe(
            clusters.readMarkers(instances[instance].attemptToRead()), time.now());
    return instances[instance].serve(time.now());
  }

  private void pollSoon() {
    int instance = random.between(0, instances.length - 1);
    if (fault(20)) {
      log(() -> "instance " + instance + " restarts");
      instances[instance] = InstanceState.UNREAD;
    }
    time.schedule(random.durationMs(0, 1_000), () -> read(instance));
  }

  /** Makes the listed instances read the markers, and returns whether all do as expected. */
  boolean syncInstances(Serve expected, int attempt) {
    return IntStream.range(0, LISTED_INSTANCES)
            .filter(i -> read(i) == expected && instances[i].attempt().number() == attempt)
            .count()
        == LISTED_INSTANCES;
  }

  /** Lets a client write around the current step, where it matters. */
  void writeSoon() {
    time.schedule(
        random.durationMs(0, 150),
        () -> {
          int instance =
              random.between(0, calmness > 0 ? instances.length - 1 : LISTED_INSTANCES - 1);
          var serve =
              directProducer && fault(2) ? Serve.SOURCE : instances[instance].serve(time.now());
          if (serve == Serve.SOURCE) {
            clusters.writeToSource();
          } else if (serve == Serve.TARGET) {
            clusters.writeToTarget();
          }
        });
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
