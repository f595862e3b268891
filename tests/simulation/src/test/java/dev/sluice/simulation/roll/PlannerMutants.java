// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.ConfigChange;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.HealthHistory;
import dev.sluice.roller.planner.journal.HostMaintenance;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollDirection;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PartitionVisibility;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.planner.snapshot.StorageReport;
import dev.sluice.simulation.Mutant;
import dev.sluice.simulation.roll.PlannerUnderTest.Input;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;

/**
 * Deliberately faulty planners. Most simulate a missing rule by altering the input of the real
 * planner.
 */
final class PlannerMutants {

  private PlannerMutants() {}

  static List<Mutant<Supplier<PlannerUnderTest>>> all() {
    return List.of(
        new Mutant<>(
            "ignores min ISR",
            Set.of(RollInvariant.MIN_ISR_IS_PRESERVED),
            () -> mutateMinIsr(_ -> 1)),
        new Mutant<>(
            "takes the most lenient broker's default min ISR",
            Set.of(RollInvariant.MIN_ISR_IS_PRESERVED),
            () ->
                mutateMinIsr(
                    partition ->
                        partition.topic().startsWith(SimPartition.DEFAULT_MIN_ISR_PREFIX)
                            ? 1
                            : partition.minIsr())),
        new Mutant<>(
            "counts out-of-sync replicas as in sync",
            Set.of(RollInvariant.MIN_ISR_IS_PRESERVED),
            () -> assumeInSync(_ -> true)),
        new Mutant<>(
            "ignores partitions without a spare replica",
            Set.of(RollInvariant.LAST_IN_SYNC_REPLICA_IS_PRESERVED),
            () -> assumeInSync(PartitionCursor::isFragile)),
        new Mutant<>(
            "assumes that every partition has a spare replica",
            Set.of(RollInvariant.OUTAGES_ARE_ANNOUNCED),
            () ->
                mutateMinIsr(
                    partition ->
                        Math.min(partition.minIsr(), Math.max(1, partition.replicaCount() - 1)))),
        new Mutant<>(
            "ignores hidden topics",
            Set.of(RollInvariant.MIN_ISR_IS_PRESERVED),
            () ->
                mutatePartitions(
                    table ->
                        copy(table, PartitionCursor::minIsr, _ -> false, true)
                            .visibility(PartitionVisibility.COMPLETE)
                            .build())),
        new Mutant<>(
            "ignores eligible leader replicas",
            Set.of(RollInvariant.ELIGIBLE_LEADERS_ARE_PRESERVED),
            () ->
                mutatePartitions(
                    table -> copy(table, PartitionCursor::minIsr, _ -> false, false).build())),
        new Mutant<>(
            "starts brokers in the order of their IDs",
            Set.of(RollInvariant.ORDER_OF_STARTS_LOSES_NO_RECORDS),
            () -> mutatePartitions(PlannerMutants::withoutUncleanElections)),
        new Mutant<>(
            "begins batches after a broker that leads nothing",
            Set.of(RollInvariant.BATCHES_FOLLOW_TRIAL_ON_LEADER),
            () -> mutateSnapshot(PlannerMutants::withEveryBrokerLeading)),
        new Mutant<>(
            "soaks only a broker that leads nothing",
            Set.of(RollInvariant.SOAK_INCLUDES_LEADER),
            () -> mutateSnapshot(PlannerMutants::withEveryBrokerLeading)),
        new Mutant<>(
            "ignores the desired voters",
            Set.of(RollInvariant.DESIRED_VOTERS_KEEP_MAJORITY),
            () -> mutateNodes(PlannerMutants::withoutStartupConfig)),
        new Mutant<>(
            "ignores forbidOutages",
            Set.of(RollInvariant.FORBIDDEN_OUTAGES_ARE_AVOIDED),
            () -> mutatePolicy(policy -> SimRoller.withRules(policy, false, policy.exemptions()))),
        new Mutant<>(
            "ignores unmanaged nodes",
            Set.of(RollInvariant.UNMANAGED_NODES_ARE_REPORTED),
            () -> mutateObstacles(obstacles -> obstacles.withUnmanagedNodes(Map.of()))),
        new Mutant<>(
            "ignores permanent errors",
            Set.of(RollInvariant.PERMANENT_ERRORS_END_WAITING),
            () -> mutateObstacles(PlannerMutants::withoutPermanentErrors)),
        new Mutant<>(
            "ignores the lock",
            Set.of(RollInvariant.LOCK_IS_HELD),
            () -> mutateObstacles(PlannerMutants::withoutLockFailure)),
        new Mutant<>(
            "ignores a pause",
            Set.of(RollInvariant.PAUSE_ALLOWS_ONLY_REPAIRS),
            () -> mutateObstacles(obstacles -> obstacles.withPause(Pause.NONE))),
        new Mutant<>(
            "needs the lock to start a node",
            Set.of(RollInvariant.ROLL_CONVERGES),
            () ->
                mutateObstacles(
                    obstacles ->
                        obstacles.withConcurrentRoll(
                            obstacles.lockFailure().or(obstacles::concurrentRoll)))),
        new Mutant<>(
            "ignores offline log directories",
            Set.of(RollInvariant.RESTARTED_NODES_ARE_VERIFIED),
            () -> exemptAll(SafetyRule.LOG_DIRECTORY)),
        new Mutant<>(
            "ignores end offsets",
            Set.of(RollInvariant.SUCCESS_MEANS_NO_LOST_RECORDS),
            () ->
                mutateStorage(
                    report -> new StorageReport(report.directories(), List.of(), 0, Map.of()))),
        new Mutant<>(
            "ignores directory IDs",
            Set.of(RollInvariant.RESTARTED_NODES_ARE_VERIFIED),
            () ->
                mutateStorage(
                    report ->
                        new StorageReport(
                            report.directories().stream()
                                .map(
                                    dir ->
                                        new StorageReport.Directory(
                                            dir.path(), Optional.empty(), true))
                                .toList(),
                            report.logs(),
                            0,
                            Map.of()))),
        new Mutant<>(
            "counts only partitions as progress",
            Set.of(RollInvariant.HEALTHY_ROLL_NEVER_HALTS),
            () ->
                mutateChecks(
                    checks ->
                        new NodeChecks(
                            checks.listeners(),
                            checks.canaries(),
                            checks.hook(),
                            checks.storage(),
                            checks.shutdown(),
                            checks.lag().map(PlannerMutants::withoutFetches),
                            Map.of(),
                            checks.coordinatorsLoaded()))),
        new Mutant<>(
            "infers a kill from one observation",
            Set.of(RollInvariant.HEALTHY_ROLL_NEVER_HALTS),
            () ->
                mutateSnapshot(
                    snapshot -> mapNodes(snapshot, node -> withInferredKill(node, snapshot)))),
        new Mutant<>(
            "judges only the canary's latest result",
            Set.of(RollInvariant.BAD_CHANGE_REACHES_ONE_NODE),
            () ->
                mutateChecks(
                    checks ->
                        SimRecords.withClients(
                            checks,
                            checks.listeners(),
                            checks.canaries().stream().map(PlannerMutants::withoutRetries).toList(),
                            checks.hook()))),
        new Mutant<>(
            "ignores the version",
            Set.of(RollInvariant.RESTARTED_NODES_ARE_VERIFIED),
            () -> mutatePolicy(policy -> policy.withExpectedVersion(Optional.empty()))),
        new Mutant<>(
            "does not wait for leadership",
            Set.of(RollInvariant.RESTARTED_NODES_ARE_VERIFIED),
            () -> exemptAll(SafetyRule.LEADERSHIP)),
        new Mutant<>(
            "takes a leader without writes for one that replicates",
            Set.of(RollInvariant.RESTARTED_NODES_ARE_VERIFIED),
            () -> mutatePartitions(PlannerMutants::withIdleAsAdvancing)),
        new Mutant<>(
            "ignores a high watermark that is held back",
            Set.of(RollInvariant.OK_MEANS_CLIENTS_CAN_WRITE),
            () -> mutatePartitions(PlannerMutants::withNothingHeldBack)),
        new Mutant<>(
            "overlooks that a leader has lost its followers",
            Set.of(RollInvariant.SUCCESS_MEANS_CLIENTS_CAN_WRITE),
            () -> assumeInSync(partition -> partition.isrSize() == 1)),
        new Mutant<>(
            "forgets a node that halted the roll",
            Set.of(RollInvariant.RESTARTED_NODES_ARE_VERIFIED),
            () -> mutateHistory(node -> node.hasFailed() ? NodeHistory.EMPTY : node)),
        new Mutant<>(
            "ignores the listeners",
            Set.of(RollInvariant.BAD_CHANGE_REACHES_ONE_NODE),
            () ->
                mutatePolicy(
                    policy ->
                        SimRecords.withVerify(
                            policy,
                            new VerifyPolicy(
                                policy.verify().soak(), Set.of(SimClients.LISTENER), false)))),
        new Mutant<>(
            "ignores the canary",
            Set.of(RollInvariant.BAD_CHANGE_REACHES_ONE_NODE),
            () ->
                mutateNodes(
                    node ->
                        node.withChecks(
                            SimRecords.withClients(
                                node.checks(),
                                node.checks().listeners(),
                                node.checks().canaries().stream()
                                    .map(PlannerMutants::healthy)
                                    .toList(),
                                Optional.empty())))),
        new Mutant<>(
            "does not verify dynamic updates",
            Set.of(RollInvariant.BAD_CHANGE_REACHES_ONE_NODE),
            () ->
                mutateHistory(
                    node ->
                        node.hasPendingUpdate() ? node.with(new NodeChange.Untouched()) : node)),
        new Mutant<>(
            "takes any up-to-date broker for one that has passed",
            Set.of(RollInvariant.FIRST_BROKER_GOES_ALONE),
            () -> PlannerMutants::withUntouchedNodesPassed),
        new Mutant<>(
            "ignores an uncontrolled shutdown",
            Set.of(RollInvariant.UNCONTROLLED_SHUTDOWN_HALTS),
            () -> exemptAll(SafetyRule.CONTROLLED_SHUTDOWN)),
        new Mutant<>(
            "keeps the first evidence of a shutdown",
            Set.of(RollInvariant.UNCONTROLLED_SHUTDOWN_HALTS),
            () -> PlannerMutants::withoutLaterShutdownReports),
        new Mutant<>(
            "lets a restart by hand fulfill the request",
            Set.of(RollInvariant.SUCCESS_MEANS_RESTARTED),
            () -> mutateNodes(PlannerMutants::withRequestsByHand)),
        new Mutant<>(
            "compares the cluster's health with itself",
            Set.of(RollInvariant.SUCCESS_MEANS_HEALTHY),
            () ->
                mutateHealth(
                    health ->
                        new HealthHistory(
                            health.latest(),
                            health.latest(),
                            health.incidents(),
                            health.recent()))),
        new Mutant<>(
            "forgets an outage that has passed",
            Set.of(RollInvariant.SUCCESS_MEANS_NO_OUTAGE),
            () ->
                mutateHealth(
                    health ->
                        new HealthHistory(
                            health.baseline(), health.latest(), List.of(), health.recent()))),
        new Mutant<>(
            "overlooks that a follower fetches",
            Set.of(RollInvariant.NO_BLAME_FOR_OTHER_NODES_TROUBLE),
            () -> mutateFollowerLag(PlannerMutants::withoutFetches)),
        new Mutant<>(
            "lifts min ISR although a follower fetches",
            Set.of(RollInvariant.LAST_IN_SYNC_REPLICA_IS_PRESERVED),
            () -> mutateFollowerLag(PlannerMutants::withoutFetches)),
        new Mutant<>(
            "takes the verify hook's 'not yet' for a failure",
            Set.of(RollInvariant.NO_BLAME_FOR_OTHER_NODES_TROUBLE),
            () -> mutateChecks(PlannerMutants::withoutTemporaryHookFailures)),
        new Mutant<>(
            "has a part in every outage",
            Set.of(RollInvariant.ROLL_FINISHES_AFTER_TROUBLE),
            () ->
                mutateNodes(
                    node -> node.withHost(Optional.of(node.id() == 0 ? "first" : "shared")))),
        new Mutant<>(
            "ignores the quorum",
            Set.of(RollInvariant.QUORUM_MAJORITY_IS_PRESERVED),
            () -> mutateSnapshot(PlannerMutants::withAllVotersCaughtUp)),
        new Mutant<>(
            "restarts a node in log recovery",
            Set.of(RollInvariant.NO_RESTART_DURING_RECOVERY),
            () -> mutateSnapshot(PlannerMutants::withoutRecovery)),
        new Mutant<>(
            "restarts a node in an unknown state",
            Set.of(
                RollInvariant.NO_RESTART_IN_UNKNOWN_STATE,
                RollInvariant.NO_RESTART_DURING_RECOVERY),
            () -> mutateSnapshot(PlannerMutants::withUnknownAsNotRecovering)),
        new Mutant<>(
            "acts on a stale view",
            Set.of(
                RollInvariant.MIN_ISR_IS_PRESERVED,
                RollInvariant.QUORUM_MAJORITY_IS_PRESERVED,
                RollInvariant.RESTART_REASONS_ARE_VALID),
            StaleSnapshotPlanner::new),
        new Mutant<>(
            "loops",
            Set.of(RollInvariant.NO_RESTART_LOOPS),
            () ->
                mutateHistory(
                    node ->
                        node.with(
                            new NodeHistory.Attempts(
                                new TreeMap<>(),
                                node.attempts().updates(),
                                node.attempts().updatedAt())))),
        new Mutant<>(
            "continues before a restarted node is ready",
            Set.of(RollInvariant.ONE_BATCH_AT_A_TIME),
            () ->
                mutateHistory(
                    node ->
                        node.pendingRestart().isPresent()
                            ? node.with(new NodeChange.Untouched())
                            : node)),
        new Mutant<>(
            "does not wait for a controller",
            Set.of(RollInvariant.ONE_CONTROLLER_AT_A_TIME),
            () ->
                mutateHistory(
                    node ->
                        node.pendingRestart().isPresent()
                            ? node.with(new NodeChange.Untouched())
                            : node)),
        new Mutant<>(
            "restarts without a reason",
            Set.of(RollInvariant.RESTART_REASONS_ARE_VALID),
            () -> mutateNodes(node -> withDesiredRevision(node, _ -> "another"))),
        new Mutant<>(
            "deletes drift",
            Set.of(RollInvariant.OPERATOR_CONFIGS_ARE_PRESERVED),
            () -> mutateConfigDiff(PlannerMutants::deleteDrift)),
        new Mutant<>(
            "ignores the node selection",
            Set.of(RollInvariant.PARTIAL_ROLL_KEEPS_CLUSTER_CONFIGS),
            () -> mutatePolicy(policy -> policy.withSkippedNodes(Set.of()))),
        new Mutant<>(
            "sets one node's value for the cluster",
            Set.of(RollInvariant.EACH_NODE_GETS_ITS_OWN_VALUE),
            () -> mutateConfigDiff(PlannerMutants::setClusterWide)),
        new Mutant<>(
            "restarts without checking for destructive changes",
            Set.of(RollInvariant.DESTRUCTIVE_CHANGES_ARE_APPROVED),
            () -> mutateConfigDiff(diff -> ConfigDiff.of(List.of(), diff.restartKeys()))),
        new Mutant<>(
            "omits changes from the plan",
            Set.of(RollInvariant.PLAN_SHOWS_EVERY_CONFIG_CHANGE),
            () -> mutateConfigDiff(diff -> ConfigDiff.of(diff.operations(), diff.restartKeys()))),
        new Mutant<>(
            "does not count reconfigurations",
            Set.of(RollInvariant.RETRIES_ARE_LIMITED),
            () ->
                mutateHistory(
                    node ->
                        node.with(
                            new NodeHistory.Attempts(
                                node.attempts().restarts(), 0, node.attempts().updatedAt())))),
        new Mutant<>(
            "forgets the command of an earlier roller",
            Set.of(RollInvariant.ONE_COMMAND_AT_A_TIME),
            () ->
                recoverNodes(
                    (history, id) ->
                        history.forNode(id).change().steps().isRunning()
                            ? history.after(
                                id, new NodeEvent.StepEnded(Instant.EPOCH, new StepResult.Lost()))
                            : history)),
        new Mutant<>(
            "runs no beforeStop hook",
            Set.of(RollInvariant.STEPS_RUN_IN_ORDER),
            () ->
                recover(
                    history ->
                        history.withSteps(
                            history.steps().stream()
                                .filter(step -> step != MaintenanceStep.BEFORE_STOP)
                                .toList()))),
        new Mutant<>(
            "repeats the rollback hook",
            Set.of(RollInvariant.ROLLBACK_RUNS_ONCE),
            () ->
                recoverNodes(
                    (history, id) ->
                        history.awaitsRollback(id)
                                && history.forNode(id).change().steps().current().stopsNode()
                            ? withRollbackHookPending(history, id)
                            : history)),
        new Mutant<>(
            "approves a script's stop during a roll",
            RollInvariant.CHECK_KNOWS_ROLL,
            () -> ignores(OtherRoll.MayBeRunning.class)),
        new Mutant<>(
            "approves a script's stop after a halt",
            RollInvariant.CHECK_KNOWS_ROLL,
            () -> ignores(OtherRoll.MayBeUnresolved.class)),
        new Mutant<>(
            "forgets the rolled-back nodes of a waived mark",
            RollInvariant.BAD_CHANGE_IS_SOAKED,
            PlannerMutants::forgetsForeignMark),
        new Mutant<>(
            "finishes while a node is starting",
            RollInvariant.SUCCESS_MEANS_HEALTHY,
            PlannerMutants::finishesWithUnreadyNode),
        new Mutant<>(
            "forgets a rollback",
            Set.of(RollInvariant.ROLLBACK_ONLY_RESTORES),
            () ->
                recover(
                    history ->
                        new RollHistory(
                            history.nodes(),
                            history.lastActionAt(),
                            history.blockedSince(),
                            history.managedConfigs(),
                            history.steps(),
                            history.hookCommands(),
                            RollDirection.FORWARD,
                            history.actionFailures(),
                            history.health(),
                            List.of(),
                            history.markId(),
                            history.rolledBackIds()))),
        new Mutant<>(
            "forgets the original configs",
            Set.of(RollInvariant.ROLLBACK_RESTORES_CONFIGS),
            () ->
                mutateHistory(
                    node ->
                        new NodeHistory(
                            node.change(),
                            node.attempts(),
                            node.startup(),
                            node.lastRestart(),
                            node.reverted(),
                            List.of(),
                            HostMaintenance.NONE,
                            node.hookDigests(),
                            Optional.empty()))),
        new Mutant<>(
            "notices no correction for a node that is down",
            Set.of(RollInvariant.CORRECTION_IS_ENOUGH),
            () ->
                mutateNodes(
                    node ->
                        withDesiredRevision(
                            node,
                            status ->
                                status.isStopped()
                                    ? status.runningRevision()
                                    : status.desiredRevision()))),
        new Mutant<>(
            "takes a node that was rolled back for a proof",
            Set.of(RollInvariant.BAD_CHANGE_IS_SOAKED),
            () ->
                mutateHistory(
                    node ->
                        new NodeHistory(
                            node.change(),
                            node.attempts(),
                            node.startup(),
                            node.lastRestart(),
                            false,
                            node.originalConfigs(),
                            HostMaintenance.NONE,
                            node.hookDigests(),
                            Optional.empty()))),
        new Mutant<>(
            "accepts a loss when the command is repeated",
            Set.of(RollInvariant.SUCCESS_MEANS_NO_LOST_RECORDS),
            () -> recover(history -> history.afterWaivers(history.waivable().keySet()))),
        new Mutant<>(
            "names a retry as the remedy for everything",
            Set.of(RollInvariant.ROLL_CONVERGES),
            () ->
                new PlannerUnderTest() {
                  @Override
                  public Input mutate(Input input) {
                    return input;
                  }

                  @Override
                  public List<Remedy> remedies(RollDecision.Halt halt) {
                    return List.of(new Remedy.Retry());
                  }
                }),
        new Mutant<>(
            "ignores the authorizer",
            Set.of(RollInvariant.BAD_CHANGE_REACHES_ONE_NODE),
            () ->
                mutatePolicy(
                    policy ->
                        policy.withConfigApprovals(
                            new ConfigApprovals(Set.of(), Set.of(SimClients.AUTHORIZER))))),
        new Mutant<>(
            "sees no reason to restart",
            Set.of(RollInvariant.ROLL_CONVERGES),
            () -> mutateNodes(node -> withDesiredRevision(node, PlatformStatus::runningRevision))));
  }

  /**
   * Returns mutants for a {@link CorrectionSimulation} of a wrong readiness probe. The checker then
   * allows a halt, and allows the restart of the serving node whose probe fails. These mutants show
   * that it still allows neither for a healthy node.
   */
  static List<Mutant<PlannerUnderTest>> forWrongProbes() {
    return List.of(
        new Mutant<>(
            "takes a healthy controller with the bad revision for one that does not serve",
            RollInvariant.RESTART_REASONS_ARE_VALID,
            assumeUnready(CorrectionSimulationTest.BAD_REVISION)),
        new Mutant<>(
            "halts again on the repaired node",
            RollInvariant.CORRECTION_IS_ENOUGH,
            assumeUnready(CorrectionSimulation.CORRECTED_REVISION)),
        new Mutant<>(
            "stays halted after the correction",
            RollInvariant.CORRECTION_IS_ENOUGH,
            mutateNodes(
                node -> withDesiredRevision(node, _ -> CorrectionSimulationTest.BAD_REVISION))));
  }

  private static PlannerUnderTest assumeUnready(String revision) {
    UnaryOperator<PlatformStatus> mutation =
        status ->
            new PlatformStatus(
                status.processState(),
                status.since(),
                status.ready() && !status.runningRevision().equals(revision),
                status.reason(),
                status.runningRevision(),
                status.desiredRevision(),
                status.restartRequests());
    return mutateNodes(
        node ->
            new NodeStatus(
                node.id(),
                node.roles(),
                node.platform().map(mutation),
                node.recovery(),
                node.responsive(),
                node.fenced(),
                node.configDiff(),
                node.server(),
                node.startupConfig(),
                node.checks(),
                node.host()));
  }

  private static RollHistory withRollbackHookPending(RollHistory history, int nodeId) {
    var steps = List.of(MaintenanceStep.ROLLBACK, MaintenanceStep.RESTART);
    return history
        .after(
            nodeId, new NodeEvent.RollbackBegan(Instant.EPOCH, steps, "it failed", Baseline.NONE))
        .after(nodeId, new NodeEvent.StepEnded(Instant.EPOCH, new StepResult.Lost()));
  }

  private static PlannerUnderTest ignores(Class<? extends OtherRoll> ignored) {
    return new PlannerUnderTest() {
      @Override
      public Input mutate(Input input) {
        return input;
      }

      @Override
      public List<OtherRoll> otherRolls(List<OtherRoll> actual) {
        return actual.stream().filter(roll -> !ignored.isInstance(roll)).toList();
      }
    };
  }

  /** Ends a roll that has nothing to change, whatever state the nodes are in. */
  private static PlannerUnderTest finishesWithUnreadyNode() {
    return new PlannerUnderTest() {
      @Override
      public Input mutate(Input input) {
        return input;
      }

      @Override
      public RollDecision decide(Input input) {
        RollDecision decision = REAL.decide(input);
        if (decision instanceof RollDecision.Wait(var time, var nodes, WaitReason.ClusterDegraded _)
            && nodes.stream()
                .noneMatch(node -> input.history().forNode(node.nodeId()).isChangedByRoll())) {
          return new RollDecision.Done(time, nodes, List.of(), List.of());
        }
        return decision;
      }
    };
  }

  private static PlannerUnderTest forgetsForeignMark() {
    return new PlannerUnderTest() {
      @Override
      public Input mutate(Input input) {
        return input;
      }

      @Override
      public RollHistory afterForeignMark(RollHistory withMark) {
        return RollHistory.EMPTY.withMarkId(withMark.markId());
      }
    };
  }

  private static PlannerUnderTest recover(UnaryOperator<RollHistory> mutation) {
    return new PlannerUnderTest() {
      @Override
      public Input mutate(Input input) {
        return input;
      }

      @Override
      public RollHistory recover(RollHistory journaled) {
        return mutation.apply(journaled);
      }
    };
  }

  private static PlannerUnderTest recoverNodes(
      BiFunction<RollHistory, Integer, RollHistory> mutation) {
    return recover(
        journaled -> {
          RollHistory history = journaled;
          for (int id : journaled.nodes().keySet()) {
            history = mutation.apply(history, id);
          }
          return history;
        });
  }

  private static PlannerUnderTest mutateConfigDiff(UnaryOperator<ConfigDiff> mutation) {
    return mutateSnapshot(
        snapshot ->
            mapNodes(
                snapshot,
                node ->
                    new NodeStatus(
                        node.id(),
                        node.roles(),
                        node.platform(),
                        node.recovery(),
                        node.responsive(),
                        node.fenced(),
                        node.configDiff().map(mutation),
                        node.server(),
                        node.startupConfig(),
                        node.checks(),
                        node.host())));
  }

  private static ConfigDiff deleteDrift(ConfigDiff diff) {
    return ConfigDiff.of(
        diff.changes().stream()
            .filter(change -> change.action() == ConfigChange.Action.DRIFT)
            .<ConfigOperation>map(
                change -> new ConfigOperation.Delete(change.key(), ConfigUpdateMode.CLUSTER_WIDE))
            .toList(),
        List.of());
  }

  private static ConfigDiff setClusterWide(ConfigDiff diff) {
    return ConfigDiff.of(
        diff.operations().stream()
            .map(
                operation ->
                    operation instanceof ConfigOperation.Set set
                        ? new ConfigOperation.Set(
                            set.key(), ConfigUpdateMode.CLUSTER_WIDE, set.value(), false)
                        : operation)
            .toList(),
        List.of());
  }

  private static Input withUntouchedNodesPassed(Input input) {
    var restart = new Restart(Instant.EPOCH, Optional.empty(), List.of(), true);
    var passed =
        new NodeHistory(
            new NodeChange.Accepted(new TreeMap<>(), new TreeMap<>()),
            new NodeHistory.Attempts(new TreeMap<>(Map.of("imagined", 1)), 0, Optional.empty()),
            Progress.NONE,
            Optional.of(restart),
            false,
            List.of(),
            HostMaintenance.NONE,
            Map.of(),
            Optional.empty());
    RollHistory history = input.history();
    SortedMap<Integer, NodeHistory> nodes = new TreeMap<>(history.nodes());
    input.snapshot().nodes().keySet().forEach(id -> nodes.putIfAbsent(id, passed));
    return new Input(
        input.snapshot(), history.withNodes(nodes, history.lastActionAt()), input.policy());
  }

  private static PlannerUnderTest mutateSnapshot(UnaryOperator<ClusterSnapshot> mutation) {
    return input -> new Input(mutation.apply(input.snapshot()), input.history(), input.policy());
  }

  private static PlannerUnderTest mutateNodes(UnaryOperator<NodeStatus> mutation) {
    return mutateSnapshot(snapshot -> mapNodes(snapshot, mutation));
  }

  private static PlannerUnderTest mutateChecks(UnaryOperator<NodeChecks> mutation) {
    return mutateNodes(node -> node.withChecks(mutation.apply(node.checks())));
  }

  private static PlannerUnderTest mutateStorage(UnaryOperator<StorageReport> mutation) {
    return mutateChecks(
        checks ->
            new NodeChecks(
                checks.listeners(),
                checks.canaries(),
                checks.hook(),
                checks.storage().map(mutation),
                checks.shutdown(),
                checks.lag(),
                checks.followerLag(),
                checks.coordinatorsLoaded()));
  }

  private static PlannerUnderTest mutateFollowerLag(UnaryOperator<ReplicaLag> mutation) {
    return mutateChecks(
        checks -> {
          Map<Integer, ReplicaLag> followerLag = new TreeMap<>(checks.followerLag());
          followerLag.replaceAll((_, lag) -> mutation.apply(lag));
          return new NodeChecks(
              checks.listeners(),
              checks.canaries(),
              checks.hook(),
              checks.storage(),
              checks.shutdown(),
              checks.lag(),
              followerLag,
              checks.coordinatorsLoaded());
        });
  }

  private static ReplicaLag withoutFetches(ReplicaLag lag) {
    return new ReplicaLag(lag.records(), lag.measuredSince(), Optional.empty(), Optional.empty());
  }

  private static NodeChecks withoutTemporaryHookFailures(NodeChecks checks) {
    var hook =
        checks
            .hook()
            .map(observed -> observed.map(run -> new NodeChecks.HookResult(run.failure(), false)));
    return SimRecords.withClients(checks, checks.listeners(), checks.canaries(), hook);
  }

  private static CanaryStatus healthy(CanaryStatus canary) {
    var counts = new CanaryStatus.Counts(canary.counts().total(), 0, canary.counts().needsKey());
    return new CanaryStatus(
        canary.name(),
        canary.connectedAt(),
        canary.route(),
        counts,
        Optional.empty(),
        canary.failingSince());
  }

  private static CanaryStatus withoutRetries(CanaryStatus canary) {
    return new CanaryStatus(
        canary.name(),
        canary.connectedAt(),
        canary.route(),
        new CanaryStatus.Counts(canary.counts().total(), 0, false),
        canary.error(),
        canary.failingSince());
  }

  /**
   * Takes a node that does not respond, but leads, for one that was killed. Ignores other evidence.
   */
  private static NodeStatus withInferredKill(NodeStatus node, ClusterSnapshot snapshot) {
    PartitionTable table = snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY);
    boolean killed =
        !node.responds()
            && !PartitionSet.of(table, partition -> partition.isLedBy(node.id())).isEmpty();
    return withShutdown(
        node,
        killed ? Optional.of(ShutdownReport.uncontrolled("it still leads")) : Optional.empty());
  }

  private static Input withoutLaterShutdownReports(Input input) {
    ClusterSnapshot snapshot =
        mapNodes(
            input.snapshot(),
            node -> {
              var first =
                  input.history().forNode(node.id()).change().pending().flatMap(Change::shutdown);
              if (first.isEmpty()) {
                return node;
              }
              // Segments that are left to recover would be later evidence too.
              var recovery =
                  node.recovery()
                      .map(
                          status ->
                              new LogRecoveryStatus(
                                  status.recovering(), status.remainingSegments(), 0));
              return withShutdown(withObservations(node, node.platform(), recovery), first);
            });
    return new Input(snapshot, input.history(), input.policy());
  }

  private static NodeStatus withShutdown(NodeStatus node, Optional<ShutdownReport> report) {
    NodeChecks checks = node.checks();
    return node.withChecks(
        new NodeChecks(
            checks.listeners(),
            checks.canaries(),
            checks.hook(),
            checks.storage(),
            report,
            checks.lag(),
            checks.followerLag(),
            checks.coordinatorsLoaded()));
  }

  private static PlannerUnderTest mutateObstacles(UnaryOperator<Obstacles> mutation) {
    return mutateSnapshot(snapshot -> snapshot.withObstacles(mutation.apply(snapshot.obstacles())));
  }

  private static PlannerUnderTest mutatePartitions(UnaryOperator<PartitionTable> mutation) {
    return mutateSnapshot(snapshot -> snapshot.withPartitions(snapshot.partitions().map(mutation)));
  }

  private static PlannerUnderTest mutateMinIsr(ToIntFunction<PartitionCursor> minIsr) {
    return mutatePartitions(table -> copy(table, minIsr, _ -> false, true).build());
  }

  private static PlannerUnderTest assumeInSync(Predicate<PartitionCursor> filter) {
    return mutatePartitions(table -> copy(table, PartitionCursor::minIsr, filter, true).build());
  }

  private static PlannerUnderTest mutatePolicy(UnaryOperator<RollPolicy> mutation) {
    return input -> new Input(input.snapshot(), input.history(), mutation.apply(input.policy()));
  }

  private static PlannerUnderTest exemptAll(SafetyRule rule) {
    return input -> {
      Set<Exemption> exemptions = new HashSet<>(input.policy().exemptions());
      input.snapshot().nodes().keySet().forEach(id -> exemptions.add(new Exemption(id, rule)));
      return new Input(
          input.snapshot(),
          input.history(),
          SimRoller.withRules(input.policy(), input.policy().forbidOutages(), exemptions));
    };
  }

  private static PlannerUnderTest mutateHealth(UnaryOperator<HealthHistory> mutation) {
    return input ->
        new Input(
            input.snapshot(),
            input.history().withHealth(mutation.apply(input.history().health())),
            input.policy());
  }

  private static PlannerUnderTest mutateHistory(UnaryOperator<NodeHistory> mutation) {
    return input -> {
      RollHistory history = input.history();
      SortedMap<Integer, NodeHistory> nodes = new TreeMap<>(history.nodes());
      nodes.replaceAll((_, nodeHistory) -> mutation.apply(nodeHistory));
      return new Input(
          input.snapshot(), history.withNodes(nodes, history.lastActionAt()), input.policy());
    };
  }

  /** Reuses a snapshot for up to a minute as if it were current. */
  private static final class StaleSnapshotPlanner implements PlannerUnderTest {
    private Optional<ClusterSnapshot> cached = Optional.empty();

    @Override
    public Input mutate(Input input) {
      ClusterSnapshot snapshot = input.snapshot();
      ClusterSnapshot stale =
          cached
              .filter(old -> old.now().plus(Duration.ofMinutes(1)).isAfter(snapshot.now()))
              .orElse(snapshot);
      cached = Optional.of(stale);
      return new Input(refreshTimestamps(stale, snapshot), input.history(), input.policy());
    }

    private static ClusterSnapshot refreshTimestamps(
        ClusterSnapshot stale, ClusterSnapshot current) {
      SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
      stale
          .nodes()
          .forEach(
              (id, node) ->
                  nodes.put(
                      id,
                      new NodeStatus(
                          id,
                          node.roles(),
                          refreshTimestamp(node.platform(), current),
                          refreshTimestamp(node.recovery(), current),
                          refreshTimestamp(node.responsive(), current),
                          refreshTimestamp(node.fenced(), current),
                          refreshTimestamp(node.configDiff(), current),
                          node.server(),
                          node.startupConfig(),
                          node.checks(),
                          node.host())));
      return new ClusterSnapshot(
          current.now(),
          nodes,
          refreshTimestamp(stale.quorum(), current),
          refreshTimestamp(stale.partitions(), current),
          refreshTimestamp(stale.reassignments(), current),
          current.obstacles());
    }

    private static <T> Observed<T> refreshTimestamp(Observed<T> observed, ClusterSnapshot current) {
      return observed instanceof Known<T>(T value, _)
          ? Observed.known(value, current.now())
          : observed;
    }
  }

  private static PartitionTable.Builder copy(
      PartitionTable table,
      ToIntFunction<PartitionCursor> minIsr,
      Predicate<PartitionCursor> assumedInSync,
      boolean keepsEligibleLeaders) {
    return copy(table, minIsr, assumedInSync, keepsEligibleLeaders, /* keepsUnclean= */ true);
  }

  private static PartitionTable.Builder copy(
      PartitionTable table,
      ToIntFunction<PartitionCursor> minIsr,
      Predicate<PartitionCursor> assumedInSync,
      boolean keepsEligibleLeaders,
      boolean keepsUnclean) {
    PartitionTable.Builder builder = PartitionTable.builder().visibility(table.visibility());
    for (int id : table.nodeIds()) {
      builder.replication(id, table.replication(id));
    }
    table.forEach(
        partition -> {
          int value = minIsr.applyAsInt(partition);
          boolean fragile = partition.isFragile() && value == partition.minIsr();
          builder
              .topic(partition.topic(), value, fragile ? partition.replicaCount() : value)
              .uncleanElections(keepsUnclean && partition.allowsUncleanElection())
              .partition(
                  partition.partition(),
                  partition.isOffline() ? -1 : partition.replica(partition.leaderPosition()),
                  toArray(partition.replicas()),
                  toArray(assumedInSync.test(partition) ? partition.replicas() : partition.isr()),
                  keepsEligibleLeaders ? eligibleLeaders(partition) : new int[0]);
        });
    return builder;
  }

  private static PartitionTable withoutUncleanElections(PartitionTable table) {
    return copy(table, PartitionCursor::minIsr, _ -> false, true, /* keepsUnclean= */ false)
        .build();
  }

  /** Makes up a partition for each broker to lead, which any one other broker can keep alive. */
  private static ClusterSnapshot withEveryBrokerLeading(ClusterSnapshot snapshot) {
    List<Integer> brokerIds = new ArrayList<>(snapshot.nodes().keySet());
    brokerIds.removeIf(id -> !snapshot.node(id).isBroker());
    UnaryOperator<PartitionTable> addPartitions =
        table -> {
          PartitionTable.Builder builder = copy(table, PartitionCursor::minIsr, _ -> false, true);
          builder.topic("made-up", 1);
          for (int i = 0; i < brokerIds.size(); i++) {
            Collections.rotate(brokerIds, 1);
            int[] replicas = toArray(brokerIds);
            builder.partition(i, replicas[0], replicas, replicas, new int[0]);
          }
          return builder.build();
        };
    return snapshot.withPartitions(snapshot.partitions().map(addPartitions));
  }

  private static PartitionTable withIdleAsAdvancing(PartitionTable table) {
    PartitionTable.Builder builder = copy(table, PartitionCursor::minIsr, _ -> false, true);
    for (int id : table.nodeIds()) {
      builder.replication(id, new ReplicationStatus(true, table.replication(id).heldBack()));
    }
    return builder.build();
  }

  private static PartitionTable withNothingHeldBack(PartitionTable table) {
    PartitionTable.Builder builder = copy(table, PartitionCursor::minIsr, _ -> false, true);
    for (int id : table.nodeIds()) {
      builder.replication(id, new ReplicationStatus(table.replication(id).advanced(), Set.of()));
    }
    return builder.build();
  }

  private static int[] eligibleLeaders(PartitionCursor partition) {
    int[] nodeIds = new int[partition.replicaCount()];
    int count = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      if (partition.isEligibleLeader(i)) {
        nodeIds[count++] = partition.replica(i);
      }
    }
    return java.util.Arrays.copyOf(nodeIds, count);
  }

  private static int[] toArray(List<Integer> list) {
    return list.stream().mapToInt(Integer::intValue).toArray();
  }

  private static ClusterSnapshot withAllVotersCaughtUp(ClusterSnapshot snapshot) {
    return withQuorum(
        snapshot,
        snapshot
            .quorum()
            .map(
                status ->
                    new QuorumStatus(
                        status.leader(),
                        status.voters().stream()
                            .map(voter -> new Replica(voter.id(), voter.directoryId(), 1))
                            .toList(),
                        status.observers(),
                        status.fetchTimeout())));
  }

  private static ClusterSnapshot withoutRecovery(ClusterSnapshot snapshot) {
    return mapNodes(
        snapshot,
        node ->
            withObservations(
                node, node.platform(), node.recovery().map(_ -> LogRecoveryStatus.NOT_RECOVERING)));
  }

  private static ClusterSnapshot withUnknownAsNotRecovering(ClusterSnapshot snapshot) {
    return mapNodes(
        snapshot,
        node ->
            withObservations(
                node,
                node.platform(),
                node.recovery() instanceof Known
                    ? node.recovery()
                    : Observed.known(LogRecoveryStatus.NOT_RECOVERING, snapshot.now())));
  }

  private static NodeStatus withDesiredRevision(
      NodeStatus node, Function<PlatformStatus, String> revision) {
    return withObservations(
        node,
        node.platform()
            .map(
                status ->
                    new PlatformStatus(
                        status.processState(),
                        status.since(),
                        status.ready(),
                        status.reason(),
                        status.runningRevision(),
                        revision.apply(status),
                        status.restartRequests())),
        node.recovery());
  }

  private static NodeStatus withRequestsByHand(NodeStatus node) {
    UnaryOperator<RestartRequest> byHand =
        request ->
            new RestartRequest(RestartTrigger.BY_HAND, request.detail(), request.requestedAt());
    return withObservations(
        node,
        node.platform()
            .map(
                status ->
                    status.withRestartRequests(
                        status.restartRequests().stream().map(byHand).toList())),
        node.recovery());
  }

  private static ClusterSnapshot mapNodes(
      ClusterSnapshot snapshot, UnaryOperator<NodeStatus> mutation) {
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    snapshot.nodes().forEach((id, node) -> nodes.put(id, mutation.apply(node)));
    return new ClusterSnapshot(
        snapshot.now(),
        nodes,
        snapshot.quorum(),
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.obstacles());
  }

  private static NodeStatus withObservations(
      NodeStatus node, Observed<PlatformStatus> platform, Observed<LogRecoveryStatus> recovery) {
    return new NodeStatus(
        node.id(),
        node.roles(),
        platform,
        recovery,
        node.responsive(),
        node.fenced(),
        node.configDiff(),
        node.server(),
        node.startupConfig(),
        node.checks(),
        node.host());
  }

  private static NodeStatus withoutStartupConfig(NodeStatus node) {
    return new NodeStatus(
        node.id(),
        node.roles(),
        node.platform(),
        node.recovery(),
        node.responsive(),
        node.fenced(),
        node.configDiff(),
        node.server(),
        StartupConfig.UNCHANGED,
        node.checks(),
        node.host());
  }

  private static ClusterSnapshot withQuorum(
      ClusterSnapshot snapshot, Observed<QuorumStatus> quorum) {
    return new ClusterSnapshot(
        snapshot.now(),
        snapshot.nodes(),
        quorum,
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.obstacles());
  }

  private static Obstacles withoutPermanentErrors(Obstacles obstacles) {
    return new Obstacles(
        obstacles.concurrentRoll(),
        obstacles.lockFailure(),
        obstacles.missingAcls(),
        List.of(),
        obstacles.expiredCertificates(),
        obstacles.unmanagedNodes(),
        obstacles.pause(),
        obstacles.otherRolls());
  }

  private static Obstacles withoutLockFailure(Obstacles obstacles) {
    return new Obstacles(
        obstacles.concurrentRoll(),
        Optional.empty(),
        obstacles.missingAcls(),
        obstacles.permanentErrors(),
        obstacles.expiredCertificates(),
        obstacles.unmanagedNodes(),
        obstacles.pause(),
        obstacles.otherRolls());
  }
}
