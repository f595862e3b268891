// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Simulates a roll with injected faults, then removes the faults and checks that the roll
 * completes.
 */
public final class RollSimulation implements Simulation {

  static final Duration MIN_FAULT_PHASE_DURATION = Duration.ofMinutes(4);

  static final Duration CONVERGENCE_TIMEOUT = Duration.ofHours(4);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(20);

  /** Comparing configs is slow, so only one in this many seeds models them in full. */
  private static final int CONFIG_SEED_INTERVAL = 10;

  /** One in this many seeds has client checks, and changes that break clients. */
  private static final int CLIENT_SEED_INTERVAL = 5;

  /** One in this many seeds has no faults. */
  private static final int CALM_SEED_INTERVAL = 10;

  /** The last digits of the seeds whose only faults are {@link BackgroundTrouble}. */
  private static final Set<Integer> GOOD_CHANGE_AMID_TROUBLE = Set.of(1, 5);

  /** The last digits of the seeds that have that trouble on top of bad changes and other faults. */
  private static final Set<Integer> FAULTS_AMID_TROUBLE = Set.of(7, 9);

  /** The last digit of the seeds whose change holds back the followers of every broker. */
  private static final int BAD_LEADERS = 8;

  /** The last digit of the seeds in which a script restarts nodes too. */
  private static final int WITH_SCRIPT = 4;

  /** One in this many seeds may have a late fault in every file, and no other. */
  private static final int LATENT_FAULT_SEED_INTERVAL = 2 * CALM_SEED_INTERVAL;

  /** In one of this many seeds, the operator pauses {@code roll serve}. */
  private static final int PAUSE_SEED_INTERVAL = 3;

  /** In one of this many seeds, topics allow unclean elections and lose all their brokers. */
  private static final int UNCLEAN_ELECTION_SEED_INTERVAL = 20;

  /** In one of this many seeds, the first dedicated brokers lead nothing. */
  private static final int IDLE_BROKER_SEED_INTERVAL = 7;

  /** Each condition that needs an operator occurs in one of this many seeds. */
  private static final int HALT_SEED_INTERVAL = 50;

  /** In three of this many seeds, a broker gets back only one partition for each observation. */
  private static final int SLICE_SEED_INTERVAL = 19;

  private static final Set<Integer> SLICE_SEED_REMAINDERS = Set.of(3, 4, 16);

  private final Trace trace = new Trace();
  private final VirtualTime time = new VirtualTime();
  private final SimKafkaCluster cluster;
  private final SimCommands commands;
  private final SimRoller roller;
  private final FaultInjector faultInjector;
  private final Optional<BackgroundTrouble> trouble;
  private final Optional<SimScript> script;
  private final RollInvariantChecker checker;
  private final Duration faultPhaseDuration;
  private final boolean serves;

  /** The command that rolls the cluster. */
  public enum Command {
    RUN,
    SERVE
  }

  public RollSimulation(long seed, Command command, PlannerUnderTest planner) {
    this(seed, command, planner, _ -> {});
  }

  public RollSimulation(
      long seed, Command command, PlannerUnderTest planner, Consumer<RollDecision> onDecision) {
    serves = command == Command.SERVE;
    SeededRandom random = new SeededRandom(seed);
    int lastDigit = Math.floorMod(seed, 10);
    boolean onlyTrouble = GOOD_CHANGE_AMID_TROUBLE.contains(lastDigit);
    FaultSelection faults =
        FaultSelection.random(
            random, onlyTrouble || lastDigit == BAD_LEADERS || seed % CALM_SEED_INTERVAL == 3);
    cluster = new SimKafkaCluster(faults, random, time, trace);
    cluster.hasOnlyBackgroundTrouble = onlyTrouble;
    if (hasSlices(seed)) {
      cluster.electionSliceSize = 1;
    }
    if (seed % CONFIG_SEED_INTERVAL == 0) {
      cluster.configs = Optional.of(new SimConfigs(cluster));
      if (seed % (2 * CONFIG_SEED_INTERVAL) == 0) {
        cluster.configs.get().editEveryFile();
      }
    }
    var outcomeChecker = new RollOutcomeChecker(cluster);
    checker = new RollInvariantChecker(cluster, outcomeChecker);
    commands = new SimCommands(cluster, serves || random.oneIn(3));
    cluster.startOrder.hasPods = commands.hasPods();
    var outages = new StaggeredOutages(cluster, new SeededRandom(-seed));
    if (seed % UNCLEAN_ELECTION_SEED_INTERVAL == 6 && !serves) {
      outages.start();
    }
    Consumer<RollDecision> listener = onDecision.andThen(outages::afterDecision);
    roller = new SimRoller(cluster, commands, planner, checker, outcomeChecker, listener, serves);
    if (seed % CLIENT_SEED_INTERVAL == 2 || (faults.calm() && random.oneIn(2))) {
      cluster.clients = Optional.of(new SimClients(cluster, !random.oneIn(3)));
      roller.soakFor(Duration.ofSeconds(random.oneIn(3) ? 30 : 0));
    }
    cluster.hasLatentFault =
        !serves && faults.restartRequests() && seed % LATENT_FAULT_SEED_INTERVAL == 3;
    if (cluster.hasLatentFault) {
      cluster.clients = Optional.of(new SimClients(cluster, !random.oneIn(3)));
      cluster.nodes.forEach(node -> node.hasBadFile = node.broker);
      roller.soakFor(SimClients.LATENT_FAULT_DELAY.multipliedBy(2));
      roller.repeatOnly();
      if (seed % (2 * LATENT_FAULT_SEED_INTERVAL) != 3) {
        roller.loseJournalAfterRollbacks();
      }
    }
    if (serves && seed % PAUSE_SEED_INTERVAL == 1) {
      // With a generator of their own, pauses do not change the faults that a seed selects.
      roller.pauseAtTimes(new SeededRandom(~seed));
    }
    switch (Math.floorMod(seed, HALT_SEED_INTERVAL)) {
      case 24 -> cluster.hasUnmanagedNode = true;
      case 36 ->
          time.schedule(random.durationMs(0, 120_000), () -> cluster.rejectsCredentials = true);
      case 49 -> roller.forbidOutages();
      default -> {}
    }
    if (lastDigit == BAD_LEADERS) {
      var defect =
          random.oneOf(
              Stream.of(SimNode.Defect.values())
                  .filter(SimNode.Defect::holdsBackFollowers)
                  .toList());
      cluster.hasBadChange = true;
      // Some defects hide only in a leader that has both busy and idle partitions.
      for (int i = random.between(0, 12); i > 0; i--) {
        cluster.createTopic();
      }
      cluster.nodes.stream()
          .filter(node -> node.broker)
          .forEach(node -> node.defectAtNextStart = defect);
    }
    if (seed % IDLE_BROKER_SEED_INTERVAL == 5) {
      cluster.nodes.stream().filter(node -> !node.controller).limit(2).forEach(cluster::demote);
    }
    boolean badLeadersAmidTrouble = lastDigit == BAD_LEADERS && random.oneIn(2);
    if (onlyTrouble || badLeadersAmidTrouble || FAULTS_AMID_TROUBLE.contains(lastDigit)) {
      trouble = Optional.of(new BackgroundTrouble(cluster, outcomeChecker::hasUnverifiedChange));
      if (cluster.clients.isPresent() && random.oneIn(2)) {
        cluster.clients.get().addVerifyHook();
      }
    } else {
      trouble = Optional.empty();
    }
    script =
        lastDigit == WITH_SCRIPT
            ? Optional.of(new SimScript(cluster, roller, outcomeChecker, planner))
            : Optional.empty();
    faultInjector = new FaultInjector(cluster);
    faultPhaseDuration =
        cluster.hasLatentFault
            ? Duration.ofMinutes(40)
            : MIN_FAULT_PHASE_DURATION.plus(random.durationMs(0, 360_000));
    trace.append(faults.toString());
  }

  @Override
  public Trace trace() {
    return trace;
  }

  /** Runs the fault phase and the convergence phase. */
  @Override
  public void run() {
    faultInjector.start(serves);
    trouble.ifPresent(BackgroundTrouble::start);
    roller.start();
    script.ifPresent(SimScript::start);
    Instant end = time.now().plus(faultPhaseDuration);
    runUntil(end);
    trace.append(time.now() + " faults removed");
    trouble.ifPresent(BackgroundTrouble::end);
    script.ifPresent(SimScript::end);
    faultInjector.heal();
    commands.heal();
    roller.startFinalRoll();
    Instant deadline = time.now().plus(CONVERGENCE_TIMEOUT);
    while (!hasConverged()) {
      RollInvariant.ROLL_CONVERGES.require(
          time.now().isBefore(deadline), () -> cluster.nodes + " " + cluster.partitions);
      runUntil(time.now().plus(CHECK_INTERVAL));
    }
  }

  /** Runs events until the given time and checks the invariants after each. */
  private void runUntil(Instant end) {
    while (time.runNext(end)) {
      checker.afterEvent();
    }
    time.runUntil(end);
  }

  static boolean hasSlices(long seed) {
    return SLICE_SEED_REMAINDERS.contains(Math.floorMod(seed, SLICE_SEED_INTERVAL));
  }

  Set<String> faultsBetweenSlices() {
    return roller.faultsBetweenSlices;
  }

  /** Returns the number of decisions that failed their recheck. */
  int droppedDecisions() {
    return roller.droppedDecisions();
  }

  private boolean hasConverged() {
    return roller.isDone()
        && cluster.configs.map(SimConfigs::hasConverged).orElse(true)
        && cluster.nodes.stream()
            .allMatch(
                node ->
                    node.state == State.UP
                        && node.defect == SimNode.Defect.NONE
                        && cluster.clients.filter(model -> model.isBroken(node)).isEmpty()
                        && node.runningRevision.equals(cluster.desiredRevision));
  }
}
