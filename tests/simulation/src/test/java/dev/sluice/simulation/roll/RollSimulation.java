package dev.sluice.simulation.roll;

import dev.sluice.planner.RollDecision;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.SimServer.State;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Simulates a roll with injected faults, then removes the faults and checks that the roll
 * completes.
 */
public final class RollSimulation {

  static final Duration SAFETY_MIN = Duration.ofMinutes(4);

  static final Duration LIVENESS_MAX = Duration.ofHours(4);

  private static final Duration LOOK = Duration.ofSeconds(20);

  /** Comparing configs is slow, so only one in this many seeds models them in full. */
  private static final int CONFIG_SEED_INTERVAL = 10;

  private final Trace trace = new Trace();
  private final VirtualTime time = new VirtualTime();
  private final SimCluster cluster;
  private final SimRoller roller;
  private final FaultInjector faults;
  private final Witness witness;
  private final Duration safety;

  public RollSimulation(long seed, PlannerUnderTest planning) {
    this(seed, planning, _ -> {});
  }

  public RollSimulation(long seed, PlannerUnderTest planning, Consumer<RollDecision> seen) {
    SeededRandom chance = new SeededRandom(seed);
    FaultSelection swarm = FaultSelection.by(chance);
    cluster = new SimCluster(swarm, chance, time, trace);
    if (seed % CONFIG_SEED_INTERVAL == 0) {
      cluster.configs = Optional.of(new SimConfigs(cluster));
    }
    witness = new Witness(cluster);
    roller = new SimRoller(cluster, planning, witness, seen);
    faults = new FaultInjector(cluster);
    safety = SAFETY_MIN.plus(chance.millis(0, 360_000));
    trace.note(swarm.toString());
  }

  public Trace trace() {
    return trace;
  }

  /** Runs the fault phase and the convergence phase. */
  public void run() {
    faults.begin();
    roller.begin();
    Instant end = time.now().plus(safety);
    runUntil(end);
    trace.note(time.now() + " heals");
    faults.heal();
    roller.renew();
    Instant patience = time.now().plus(LIVENESS_MAX);
    while (!settled()) {
      Invariant.EVERYTHING_SETTLES.require(
          time.now().isBefore(patience), () -> cluster.servers + " " + cluster.partitions);
      runUntil(time.now().plus(LOOK));
    }
  }

  /** Runs events until the given time and checks the invariants after each. */
  private void runUntil(Instant end) {
    while (time.runNext(end)) {
      witness.look();
    }
    time.runUntil(end);
  }

  /** Returns the number of decisions that failed their recheck. */
  int dropped() {
    return roller.dropped();
  }

  private boolean settled() {
    return roller.done()
        && cluster.configs.map(SimConfigs::converged).orElse(true)
        && cluster.servers.stream()
            .allMatch(server -> server.state == State.UP && server.running.equals(cluster.desired));
  }
}
