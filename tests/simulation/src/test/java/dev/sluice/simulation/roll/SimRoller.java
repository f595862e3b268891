package dev.sluice.simulation.roll;

import dev.sluice.planner.BlockReason;
import dev.sluice.planner.BlockedNode;
import dev.sluice.planner.Exemption;
import dev.sluice.planner.HaltReason;
import dev.sluice.planner.Planner;
import dev.sluice.planner.RequiredAction;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Simulates the roll loop, which may crash between any two steps. After a crash, it recovers its
 * history from the journaled actions and halts.
 */
final class SimRoller {

  private final SimCluster cluster;
  private final PlannerUnderTest planning;
  private final Witness witness;
  private final Consumer<RollDecision> seen;
  private final SeededRandom chance;
  private final VirtualTime time;
  private RollHistory memory = RollHistory.EMPTY;
  private RollHistory journal = RollHistory.EMPTY;
  private RollPolicy policy;
  private boolean dies;
  private boolean finalRoll;
  private int life;
  private boolean done;
  private int dropped;
  private String said = "";

  SimRoller(
      SimCluster cluster, PlannerUnderTest planning, Witness witness, Consumer<RollDecision> seen) {
    this.cluster = cluster;
    this.planning = planning;
    this.witness = witness;
    this.seen = seen;
    this.chance = cluster.chance;
    this.time = cluster.time;
    this.policy = cluster.swarm.policy();
    this.dies = cluster.swarm.rollerCrashes();
  }

  void begin() {
    cluster.configs.ifPresent(model -> policy = model.randomRequest(policy));
    look(life);
  }

  /** Returns whether the last decision completed the roll. */
  boolean done() {
    return done;
  }

  /** Returns the number of decisions that failed their recheck. */
  int dropped() {
    return dropped;
  }

  /** Starts a new roll with an empty history and disables roller crashes. */
  void renew() {
    dies = false;
    finalRoll = true;
    cluster.configs.ifPresent(model -> policy = model.finalRequest(policy));
    memory = RollHistory.EMPTY.withManagedConfigs(journal.managedConfigs());
    journal = memory;
    done = false;
    witness.newRoll();
    int now = ++life;
    time.after(Duration.ofSeconds(1), () -> look(now));
  }

  private void look(int as) {
    if (as != life || diesHere()) {
      return;
    }
    SimObserver looks = SimObserver.begin(cluster);
    time.after(chance.millis(50, 2_000), () -> decide(as, looks));
  }

  private void decide(int as, SimObserver looks) {
    if (as != life || diesHere()) {
      return;
    }
    RollDecision plan = planning.next(looks.end(memory, policy), memory, policy);
    if (cluster.swarm.looksTwice() && plan instanceof RollDecision.Act act) {
      time.after(chance.millis(20, 1_500), () -> recheck(as, act));
    } else {
      obey(as, plan);
    }
  }

  /** Drops the decision without recording it if a new observation blocks it. */
  private void recheck(int as, RollDecision.Act act) {
    if (as != life || diesHere()) {
      return;
    }
    if (Planner.recheck(act, SimObserver.begin(cluster).end(memory, policy), memory, policy)
        .isEmpty()) {
      obey(as, act);
    } else {
      cluster.trace.note(time.now() + " dropped: " + act.sentence());
      dropped++;
      time.after(chance.millis(1_500, 9_000), () -> look(as));
    }
  }

  private void obey(int as, RollDecision plan) {
    memory = memory.after(plan);
    if (plan instanceof RollDecision.Act || plan instanceof RollDecision.Halt) {
      journal = journal.after(plan);
    }
    journal = journal.withManagedConfigs(memory.managedConfigs());
    seen.accept(plan);
    note(plan);
    done = plan instanceof RollDecision.Done;
    if (diesHere()) {
      return;
    }
    switch (plan) {
      case RollDecision.Act act -> time.after(chance.millis(20, 1_000), () -> act(as, act));
      case RollDecision.Hold _ -> time.after(chance.millis(1_500, 9_000), () -> look(as));
      case RollDecision.Done _ -> time.after(chance.millis(5_000, 30_000), () -> look(as));
      case RollDecision.Halt halt ->
          time.after(chance.millis(30_000, 200_000), () -> resumed(as, halt.why()));
    }
  }

  private void act(int as, RollDecision.Act act) {
    if (as != life) {
      return;
    }
    witness.acts(act);
    cluster.configs.ifPresent(model -> model.onAction(act, policy));
    act.targets().forEach((id, need) -> perform(cluster.servers.get(id), need));
    if (!diesHere()) {
      time.after(chance.millis(500, 3_000), () -> look(as));
    }
  }

  private void perform(SimServer server, RequiredAction need) {
    switch (need) {
      case RequiredAction.Restart _ -> {
        server.pendingChange &= server.refusesChanges;
        cluster.restart(server);
      }
      case RequiredAction.Reconfigure _ -> server.pendingChange &= server.refusesChanges;
      case RequiredAction.Nothing _, RequiredAction.Undetermined _ ->
          throw new IllegalStateException("expected something to do, found " + need);
    }
  }

  /**
   * Simulates an operator who starts a new roll. The operator exempts unhealthy nodes that are
   * blocked as eligible leaders or because no broker is serving.
   */
  private void resumed(int as, HaltReason why) {
    if (as != life) {
      return;
    }
    if (why instanceof HaltReason.NothingMoved(_, List<BlockedNode> blocked)) {
      Set<Exemption> exemptions = new HashSet<>(policy.exemptions());
      blocked.stream()
          .filter(each -> cluster.servers.get(each.server()).state != SimServer.State.UP)
          .filter(each -> onlyAPersonDecides(each.why()))
          .forEach(each -> exemptions.add(new Exemption(each.server(), each.why().rule())));
      policy = policy.withExemptions(exemptions);
    }
    if (!finalRoll) {
      cluster.configs.ifPresent(model -> policy = model.randomRequest(policy));
    }
    memory = RollHistory.EMPTY.withManagedConfigs(journal.managedConfigs());
    journal = memory;
    witness.newRoll();
    look(as);
  }

  private boolean onlyAPersonDecides(BlockReason why) {
    return why instanceof BlockReason.MayBeLastLeader
        || (cluster.serving() == 0
            && (why instanceof BlockReason.PartitionsUnknown
                || why instanceof BlockReason.BeingReassigned));
  }

  private boolean diesHere() {
    if (!dies || !chance.onceIn(40)) {
      return false;
    }
    cluster.trace.note(time.now() + " the roller dies");
    int next = ++life;
    time.after(
        chance.millis(2_000, 40_000),
        () -> {
          memory = journal;
          look(next);
        });
    return true;
  }

  private void note(RollDecision plan) {
    String now =
        plan instanceof RollDecision.Hold hold
            ? hold.why().getClass().getSimpleName()
            : plan.sentence();
    if (!now.equals(said)) {
      said = now;
      cluster.trace.note(time.now() + " " + now);
    }
  }
}
