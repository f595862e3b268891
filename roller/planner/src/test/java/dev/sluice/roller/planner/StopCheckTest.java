// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.model.StopCheckResult;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the check that plans, rolls and {@link Planner#checkStop} share. */
class StopCheckTest {

  private static final int SEEDS = 3_000;
  private static final int NODES = 7;

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2, 3)
          .controllers(5, 6, 7, 8, 9)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3);

  @Test
  void shouldKeepMajorityOfCaughtUpVoters() {
    assertThat(blockingRules(1, 5, 6)).isEmpty();
    assertThat(blockingRules(5, 6, 7)).containsOnly(SafetyRule.QUORUM);
    cluster.voterLag(9, 60_000);
    assertThat(blockingRules(5, 6)).containsOnly(SafetyRule.QUORUM);
    assertThat(blockingRules(5, 9)).isEmpty();
  }

  @Test
  void shouldAllowStoppedNodeButNotCountItsReplicas() {
    cluster.notRunning("stopped", 3).unresponsive(3);
    assertThat(blockingRules(3)).isEmpty();
    assertThat(blockingRules(2, 3)).containsOnly(SafetyRule.MIN_ISR);
  }

  @Test
  void shouldBlockNodeThatMayBeInLogRecovery() {
    cluster.unresponsive(3).agentUnavailable(3);
    assertThat(blockingRules(3)).containsOnly(SafetyRule.UNKNOWN);
    cluster.recovering(3, 1, 1);
    assertThat(blockingRules(3)).containsOnly(SafetyRule.RECOVERING);
  }

  @Test
  void shouldBlockWithoutPartitionsOrQuorum() {
    cluster.partitionsUnavailable(true).quorumUnavailable(true);
    assertThat(blockingRules(1)).containsOnly(SafetyRule.MIN_ISR, SafetyRule.QUORUM);
  }

  @Test
  void shouldRejectUnknownNode() {
    assertThatThrownBy(() -> blockingRules(1, 4)).hasMessageContaining("Known nodes");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void shouldWaitForFollowerOfOnlyInSyncReplica(int minIsr) {
    cluster.topic("pair", minIsr, replicas(1, 2), 1).outdated(1);
    var roll = new RollTestDriver(cluster, RollPolicy.DEFAULT, RollHistory.EMPTY);

    roll.step();
    assertThat(roll.blockingRules()).containsOnly(SafetyRule.MIN_ISR);

    cluster.expandIsr("pair", 2);
    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void shouldStopUnreadyOnlyInSyncReplicaOnlyOnceItIsFenced(int minIsr) {
    cluster.topic("pair", minIsr, replicas(1, 2), 1).notReady(1);
    assertThat(blockingRules(1)).containsOnly(SafetyRule.MIN_ISR);
    cluster.fenced(true, 1);
    assertThat(blockingRules(1)).isEmpty();
  }

  @Test
  void shouldApplyStrictestMinIsrWhenBrokersDisagree() {
    cluster.isr("a", 2, 3).minIsrs("a", 1);
    assertThat(blockingRules(3)).isEmpty();
    cluster.minIsrs("a", 1, 2, 1);
    assertThat(blockingRules(3)).containsOnly(SafetyRule.MIN_ISR);
  }

  /** A value that no restart can maintain must not switch off a lower one. */
  @Test
  void shouldMaintainLowerMinIsrAndAnnounceOutageForUnattainableOne() {
    cluster.minIsrs("a", 3, 2);
    assertThat(check(3).isSafe()).isTrue();
    assertThat(check(3).outages())
        .extracting(Outage::type)
        .containsExactly(Outage.Type.UNDER_MIN_ISR);
    cluster.isr("a", 2, 3);
    assertThat(blockingRules(3)).containsOnly(SafetyRule.MIN_ISR);
  }

  @ParameterizedTest
  @CsvSource({
    "1 2 3, true", // unchanged
    "1 2 3 4, true", // adds a controller that has caught up
    "1 2 3 6, false", // adds one that does not run
    "1 2 3 4 5, false", // adds two
    "1 2 4, false", // replaces one
    "1 2, false" // leaves no majority during the restart
  })
  void shouldChangeStaticVotersOnlyByOneThatKeepsMajority(String voters, boolean safe) {
    MockCluster controllers = withDesiredVoters(voters, QuorumStatus.NO_DIRECTORY_ID);
    var snapshot = controllers.snapshot();

    StopCheckResult check = Planner.checkStop(Set.of(2), snapshot, RollPolicy.DEFAULT);
    RollDecision next =
        Planner.plan(snapshot, RollHistory.EMPTY, RollPolicy.DEFAULT).nextDecision();

    assertThat(check.isSafe()).isEqualTo(safe);
    assertThat(next).isInstanceOf(safe ? RollDecision.Execute.class : RollDecision.Halt.class);
    if (!safe) {
      assertThat(check.permanentError()).containsInstanceOf(HaltReason.ConfigRejected.class);
      assertThat(next.message()).contains(DesiredConfig.VOTERS_KEY);
    }
  }

  @Test
  void shouldIgnoreStaticVotersInDynamicQuorum() {
    var snapshot = withDesiredVoters("1 2 3 6 7", new UUID(1, 1)).snapshot();

    assertThat(Planner.checkStop(Set.of(2), snapshot, RollPolicy.DEFAULT).isSafe()).isTrue();
  }

  @Test
  void shouldRefuseUnsafeVoterChangeBeforeRestartingBrokers() {
    var roll = RollTestDriver.run(cluster.desiredVoters(5, 6, 7).allOutdated());

    assertThat(roll.decisions).hasSize(1);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.ConfigRejected.class);
  }

  /** Returns a quorum of voters 1 to 3 with the caught-up observers 4 and 5. */
  private static MockCluster withDesiredVoters(String voters, UUID directoryId) {
    List<Replica> replicas =
        IntStream.rangeClosed(1, 5).mapToObj(id -> new Replica(id, directoryId, 10_000)).toList();
    return MockCluster.create()
        .controllers(1, 2, 3)
        .outdated(2)
        .quorum(
            new QuorumStatus(
                OptionalInt.of(1),
                replicas.subList(0, 3),
                replicas.subList(3, 5),
                MockCluster.FETCH_TIMEOUT))
        .desiredVoters(
            Stream.of(voters.split(" ", -1)).map(Integer::valueOf).toArray(Integer[]::new));
  }

  @Test
  @Tag("integration")
  void shouldGiveSameVerdictInCheckPlanAndRoll() {
    Set<Boolean> verdicts = new HashSet<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      var random = new SplittableRandom(seed);
      int id = random.nextInt(NODES);
      var snapshot = randomCluster(random).snapshot();
      RollPolicy policy =
          randomPolicy(random)
              .withSkippedNodes(
                  IntStream.range(0, NODES)
                      .filter(other -> other != id)
                      .boxed()
                      .collect(Collectors.toSet()));

      StopCheckResult check = Planner.checkStop(Set.of(id), snapshot, policy);
      RollDecision decision = Planner.decide(snapshot, RollHistory.EMPTY, policy);
      RollPlan plan = Planner.plan(snapshot, RollHistory.EMPTY, policy);

      if (plan.blocked().stream()
          .anyMatch(node -> node.reason() instanceof BlockReason.StartOrderUnknown)) {
        continue; // The node is already stopped, and a check says nothing about its start.
      }
      assertThat(decision instanceof RollDecision.Execute)
          .as("roll, seed %d", seed)
          .isEqualTo(check.isSafe());
      assertThat(plan.isBlocked()).as("plan, seed %d", seed).isEqualTo(!check.isSafe());
      verdicts.add(check.isSafe());
    }
    assertThat(verdicts).containsOnly(true, false);
  }

  @Test
  @Tag("integration")
  void shouldExecuteOnlyBatchThatCheckAllowsAndPlanListsFirst() {
    Set<Integer> batchSizes = new HashSet<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      var random = new SplittableRandom(seed);
      MockCluster generated = randomCluster(random);
      RollHistory history = seed % 5 == 0 ? RollHistory.EMPTY : generated.passFirstBroker();
      // Brokers are batched only when no controller is left to restart.
      var snapshot = (seed % 2 == 0 ? generated : generated.upToDate(0, 1, 2)).snapshot();
      RollPolicy policy = randomPolicy(random).withMaxParallel(3);

      if (Planner.decide(snapshot, history, policy) instanceof RollDecision.Execute batch) {
        Set<Integer> ids = batch.targets().keySet();
        StopCheckResult check = Planner.checkStop(ids, snapshot, policy);
        RollPlan plan = Planner.plan(snapshot, history, policy);

        assertThat(check.blocked()).as("seed %d", seed).isEmpty();
        assertThat(check.outages()).as("seed %d", seed).isEqualTo(batch.outages());
        assertThat(Planner.recheck(batch, snapshot, history, policy)).as("seed %d", seed).isEmpty();
        assertThat(plan.steps().getFirst().targets())
            .as("seed %d", seed)
            .isEqualTo(batch.targets());
        assertThat(plan.steps())
            .as("seed %d", seed)
            .filteredOn(step -> !Collections.disjoint(step.targets().keySet(), ids))
            .hasSize(1);
        batchSizes.add(ids.size());
      }
    }
    assertThat(batchSizes).contains(1, 2, 3);
  }

  private static MockCluster randomCluster(SplittableRandom random) {
    MockCluster generated =
        MockCluster.create().controllers(0).combined(1, 2).brokers(3, 4, 5, 6).allOutdated();
    generated.activeController(random.nextInt(3));
    for (int i = random.nextInt(5); i > 0; i--) {
      int[] replicas = random.ints(1, NODES).distinct().limit(random.nextInt(1, 5)).toArray();
      int inSync = random.nextBoolean() ? replicas.length : random.nextInt(replicas.length + 1);
      generated.topicWithElr(
          "t" + i,
          1,
          replicas,
          Arrays.copyOf(replicas, inSync),
          replicas[random.nextInt(replicas.length)]);
      generated.minIsrs("t" + i, random.ints(random.nextInt(1, 3), 1, 4).toArray());
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      int id = random.nextInt(NODES);
      switch (random.nextInt(15)) {
        case 0 -> generated.notRunning("crashed", id).unresponsive(id);
        case 1 -> generated.notReady(id);
        case 2 -> generated.notReady(id).fenced(true, id);
        case 3 -> generated.notReady(id).startedNow(id);
        case 4 -> generated.fenced(true, id);
        case 5 -> generated.stopping(id);
        case 6 -> generated.recovering(id, 1, 1);
        case 7 -> generated.platformUnavailable(id);
        case 8 -> generated.configUnreadable(true, id);
        case 9 -> generated.reassigning(id, "t1-0");
        case 10 -> generated.voterLag(id % 3, 60_000);
        case 11 -> generated.desiredVoters(0, 1, 2, 8, 9);
        case 12 -> generated.noLeader();
        case 13 -> generated.quorumUnavailable(true);
        default -> generated.partitionsUnavailable(true);
      }
    }

    return generated;
  }

  private static RollPolicy randomPolicy(SplittableRandom random) {
    RollPolicy policy =
        TestPolicies.withMinIsrMargin(
            TestPolicies.exempting(
                random.nextInt(NODES),
                random.nextBoolean() ? SafetyRule.MIN_ISR : SafetyRule.QUORUM),
            random.nextInt(2));
    return random.nextInt(5) == 0 ? policy.withOutagesForbidden() : policy;
  }

  private StopCheckResult check(Integer... ids) {
    return Planner.checkStop(Set.of(ids), cluster.snapshot(), RollPolicy.DEFAULT);
  }

  private List<SafetyRule> blockingRules(Integer... ids) {
    return check(ids).blocked().stream().map(node -> node.reason().rule()).toList();
  }

  @Test
  void shouldBlockEveryNodeWhileRollMayBeRunning() {
    var cluster = MockCluster.create().brokers(0, 1, 2).notRunning("stopped", 0).unresponsive(0);

    assertThat(stoppableIds(cluster, new OtherRoll.MayBeRunning("a roll is running"))).isEmpty();
  }

  @Test
  void shouldSpareOnlyFailedAndStoppedNodesAfterHalt() {
    var cluster = MockCluster.create().brokers(0, 1, 2).notRunning("stopped", 0).unresponsive(0);

    assertThat(stoppableIds(cluster, new OtherRoll.MayBeUnresolved("a roll has halted", Set.of(2))))
        .containsExactly(0, 2);
  }

  private static List<Integer> stoppableIds(MockCluster cluster, OtherRoll roll) {
    ClusterSnapshot observed = cluster.snapshot();
    ClusterSnapshot snapshot =
        observed.withObstacles(observed.obstacles().withOtherRolls(List.of(roll)));
    return Stream.of(0, 1, 2)
        .filter(id -> Planner.checkStop(Set.of(id), snapshot, RollPolicy.DEFAULT).isSafe())
        .toList();
  }
}
