// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.SimNode.Defect;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Lets {@code roll serve} halt on one bad change, and then undoes or replaces the change. The roll
 * must finish without a retry, a waiver or a restart by hand. In {@link RollSimulation}, the
 * operator uses those too, which can hide a correction that had no effect.
 */
final class CorrectionSimulation implements Simulation {

  static final String CORRECTED_REVISION = "corrected";

  private final Trace trace = new Trace();
  private final VirtualTime time = new VirtualTime();
  private final List<HaltReason> halts = new ArrayList<>();
  private final Consumer<SimKafkaCluster> badChange;
  private final SimKafkaCluster cluster;
  private final SimClients clients;
  private final RollInvariantChecker checker;
  private final SimRoller roller;

  CorrectionSimulation(long seed, Consumer<SimKafkaCluster> badChange, PlannerUnderTest planner) {
    this.badChange = badChange;
    var random = new SeededRandom(seed);
    FaultSelection faults;
    do {
      faults = FaultSelection.random(random, /* calm= */ true);
    } while (!survivesLossOfNode(faults));
    cluster = new SimKafkaCluster(faults, random, time, trace);
    clients = new SimClients(cluster, /* hasCanary= */ true);
    cluster.clients = Optional.of(clients);
    cluster.hasBadChange = true;
    createReplicatedPartitions();
    var outcomeChecker = new RollOutcomeChecker(cluster);
    checker = new RollInvariantChecker(cluster, outcomeChecker);
    var commands = new SimCommands(cluster, /* pods= */ true);
    roller =
        new SimRoller(
            cluster,
            commands,
            planner,
            checker,
            outcomeChecker,
            this::recordHalt,
            /* serves= */ true);
    roller.leaveUnattended();
  }

  private static boolean survivesLossOfNode(FaultSelection faults) {
    return faults.controllers() + faults.combined() >= 3
        && faults.brokers() + faults.combined() >= 3;
  }

  /** Lets every broker lead a partition, because some defects show only in a leader. */
  private void createReplicatedPartitions() {
    cluster.partitions.clear();
    int minIsr = 2;
    for (SimNode node : cluster.nodes) {
      if (node.broker) {
        var partition =
            new SimPartition(
                node.id,
                minIsr,
                cluster.strictBrokers,
                cluster.servingMask(),
                node.id,
                cluster.faults.writes(),
                time.now());
        partition.leader = node.id;
        cluster.partitions.add(partition);
      }
    }
  }

  private void recordHalt(RollDecision decision) {
    if (decision instanceof RollDecision.Halt halt) {
      halts.add(halt.reason());
    }
  }

  HaltReason firstHalt() {
    return halts.getFirst();
  }

  @Override
  public Trace trace() {
    return trace;
  }

  @Override
  public void run() {
    String originalRevision = cluster.desiredRevision;
    badChange.accept(cluster);
    roller.start();
    runUntil(() -> !halts.isEmpty(), RollInvariant.BAD_CHANGE_REACHES_ONE_NODE);
    time.runUntil(time.now().plus(cluster.random.durationMs(0, 300_000)));

    trace.append(time.now() + " the change is corrected");
    cluster.nodes.forEach(node -> node.defectAtNextStart = Defect.NONE);
    if (clients.isBad(cluster.desiredUpdate)) {
      clients.deployUpdate();
    } else {
      cluster.setDesiredRevision(cluster.random.oneIn(2) ? originalRevision : CORRECTED_REVISION);
    }
    runUntil(
        () -> roller.isDone() && cluster.nodes.stream().allMatch(this::isRepaired),
        RollInvariant.CORRECTION_IS_ENOUGH);
  }

  private boolean isRepaired(SimNode node) {
    return node.isServing()
        && node.defect == Defect.NONE
        && !clients.isBroken(node)
        && node.runningRevision.equals(cluster.desiredRevision);
  }

  private void runUntil(BooleanSupplier condition, RollInvariant violatedByTimeout) {
    Instant deadline = time.now().plus(RollSimulation.CONVERGENCE_TIMEOUT);
    while (!condition.getAsBoolean()) {
      violatedByTimeout.require(time.runNext(deadline), cluster.nodes::toString);
      checker.afterEvent();
    }
  }
}
