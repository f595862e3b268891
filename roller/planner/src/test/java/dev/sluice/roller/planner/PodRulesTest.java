// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockPods.asPods;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.config.SecurityConfigs;
import dev.sluice.roller.planner.journal.HealthHistory;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.pod.PodRollJournal;
import dev.sluice.roller.planner.pod.RevisionHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.roller.planner.snapshot.StorageReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the rules for pods that the eviction simulation cannot reach. */
class PodRulesTest {
  private static final RollPolicy POLICY = RollPolicy.DEFAULT;
  private static final Change UPDATE = Change.of(Optional.empty(), Instant.EPOCH, Baseline.NONE);

  @Test
  void shouldDenyEvictionThatWouldLoadConfigNoRollHasProved() {
    var cluster = MockCluster.create().brokers(0, 1, 2).readOnlyKeys(1, "listeners");
    RollHistory passed = historyOfNode0(new NodeChange.Accepted(new TreeMap<>(), new TreeMap<>()));

    assertThat(deny(cluster, Optional.of(RollHistory.EMPTY)).orElseThrow())
        .contains("a changed configuration, which has not proved itself");
    assertThat(deny(cluster, Optional.of(passed))).isEmpty();
    assertThat(deny(cluster, Optional.empty()))
        .as("without a journal, serving is enough")
        .isEmpty();

    cluster.readOnlyKeys(0, "listeners").readOnlyKeys(2, "listeners");
    assertThat(deny(cluster, Optional.of(passed)))
        .as("node 0 passed with an earlier edit")
        .isPresent();
    assertThat(deny(cluster, Optional.empty()).orElseThrow()).contains("no other pod serves with");
  }

  @Test
  void shouldDenyEvictionOfUnchangedPodWhileAnotherIsUnverifiedUnlessItIsDown() {
    var cluster = MockCluster.create().brokers(0, 1, 2);
    var verifying = historyOfNode0(new NodeChange.Verifying(UPDATE, Progress.NONE));

    assertThat(deny(cluster, Optional.of(verifying)).orElseThrow())
        .contains("pod kafka-0 (node 0) has not passed its checks yet");
    assertThat(deny(cluster.notRunning("crashed", 1).unresponsive(1), Optional.of(verifying)))
        .isEmpty();
  }

  @Test
  void shouldAllowEvictionOfFailedPodAlthoughAnotherHasFailedToo() {
    var cluster = MockCluster.create().brokers(0, 1, 2);
    var failure =
        new Failure(
            Failure.Type.DEFECT,
            Check.LISTENERS,
            "failed",
            Instant.EPOCH,
            Optional.empty(),
            List.of());
    var failed = new NodeChange.Failed(UPDATE.withFailure(failure));
    RollHistory history = historyOfNode0(failed);

    assertThat(deny(cluster, Optional.of(history)).orElseThrow())
        .contains("pod kafka-0 (node 0) has failed its checks");
    history = history.withNodes(Map.of(1, NodeHistory.EMPTY.with(failed)), Optional.empty());
    assertThat(deny(cluster, Optional.of(history))).isEmpty();
  }

  @Test
  void shouldDenyEvictionAfterAnyIncidentButKill() {
    var cluster = MockCluster.create().brokers(0, 1, 2);

    for (Incident.Type type : Incident.Type.values()) {
      var incident = new Incident(type, List.of(0), "harm", Instant.EPOCH);
      var health = new HealthHistory(Optional.empty(), Optional.empty(), List.of(incident));
      Optional<String> denial = deny(cluster, Optional.of(RollHistory.EMPTY.withHealth(health)));

      assertThat(denial.isEmpty())
          .as("%s: %s", type, denial)
          .isEqualTo(type == Incident.Type.UNCLEAN_SHUTDOWN);
    }
  }

  @Test
  void shouldDenyEvictionWhileJournalCannotBeRead() {
    var snapshot = MockCluster.create().brokers(0, 1, 2).snapshot();

    assertThat(
            MockPods.findReasonToDeny(1, snapshot, new PodRollJournal.Unreadable("damaged"))
                .orElseThrow())
        .contains("its journal cannot be read: damaged");
  }

  @Test
  void shouldDenyEvictionWhileConfigCannotBeCompared() {
    var cluster = MockCluster.create().brokers(0, 1, 2).configUnreadable(true, 1);

    assertThat(deny(cluster, Optional.empty()).orElseThrow())
        .contains("may come back with a changed configuration");
  }

  @Test
  void shouldHaltWhenPodThatRollHasEvictedNeverGoesAway() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated().staysDown(0);
    var roll = new PodRoll(cluster);
    roll.runUntil(decision -> decision instanceof RollDecision.Execute);

    cluster.exited(0);
    roll.runUntil(decision -> decision instanceof RollDecision.Halt);

    assertThat(roll.history.forNode(0).hasFailed()).isTrue();
  }

  @Test
  void shouldProveRevisionByPassAndWithdrawProofOnLaterFailure() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    PlatformStatus before = cluster.snapshot().node(0).platform().toOptional().orElseThrow();
    var roll = new PodRoll(cluster);

    roll.runUntil(decision -> decision instanceof RollDecision.Execute);
    assertThat(roll.revisions.proved()).containsExactly(before.runningRevision());

    roll.runUntil(decision -> decision.nodes().getFirst().hasPassed());
    assertThat(roll.revisions.proved())
        .containsExactly(before.runningRevision(), before.desiredRevision());

    cluster.offlineLogDirs(1, "/data");
    roll.runUntil(decision -> decision instanceof RollDecision.Halt);
    assertThat(roll.revisions.proved()).containsExactly(before.runningRevision());
  }

  @Test
  void shouldReportButNotProveRevisionThatDeletedPodServesWith() {
    var cluster =
        MockCluster.create().brokers(0, 1, 2).allOutdated().pause(new Pause.Requested(""));
    var roll = new PodRoll(cluster);
    roll.runUntil(_ -> true);
    List<String> provedBefore = roll.revisions.proved();

    cluster.restart(2).advanceTime(Duration.ofMinutes(1));
    roll.runUntil(_ -> true);
    roll.runUntil(_ -> true);

    assertThat(roll.revisions.proved()).isEqualTo(provedBefore);
    assertThat(roll.unverified).singleElement().asString().startsWith("node 2 got revision");
  }

  @Test
  void shouldStopNoPodWhileOneThatWasReplacedBeforeRollLacksListener() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    cluster.restart(0).brokenListeners(0, "CLIENT").advanceTime(Duration.ofMinutes(1));
    var roll = new PodRoll(cluster);

    roll.runUntil(decision -> !(decision instanceof RollDecision.Wait));

    assertThat(roll.last.message())
        .startsWith("halted")
        .contains("pod kafka-0 (node 0) got its revision unchecked", "listener CLIENT");
    assertThat(roll.unverified).singleElement().asString().contains("kafka-0 was replaced before");

    cluster.requestRestart(RestartTrigger.POD_ANNOTATION, "a wrong correction", 0);
    roll.runUntil(_ -> !roll.restartedIds.isEmpty());
    roll.runUntil(decision -> !(decision instanceof RollDecision.Wait));
    assertThat(roll.last.message()).as("its broken baseline proves nothing").startsWith("halted");

    cluster.desiredRevision("3");
    roll.runUntil(_ -> roll.restartedIds.size() > 1);
    cluster.brokenListeners(0);
    roll.runUntil(decision -> decision instanceof RollDecision.Done);
    assertThat(roll.restartedIds).containsExactly(0, 0, 1, 2);
  }

  @Test
  void shouldGoOnOncePodThatWasReplacedBeforeRollHasItsListenerBack() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    cluster.restart(0).brokenListeners(0, "CLIENT").advanceTime(Duration.ofMinutes(1));
    var roll = new PodRoll(cluster);
    roll.runUntil(decision -> decision instanceof RollDecision.Halt);

    cluster.brokenListeners(0);
    roll.runUntil(decision -> decision instanceof RollDecision.Done);

    assertThat(roll.restartedIds).containsExactly(1, 2);
  }

  @Test
  void shouldHoldBackHealthyPodOfPartialRollWhileDeletedPodFails() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    cluster.restart(0).advanceTime(Duration.ofMinutes(1)).desiredRevision("3");
    cluster.restart(1).brokenListeners(1, "CLIENT").advanceTime(Duration.ofMinutes(1));
    var roll = new PodRoll(cluster);

    roll.runUntil(decision -> !(decision instanceof RollDecision.Wait));

    assertThat(roll.last.message()).startsWith("halted").contains("pod kafka-1");
  }

  @Test
  void shouldExpectPodOfPartialRollToKeepListenerThatOlderPodsLack() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    cluster.brokenListeners(1, "CLIENT").brokenListeners(2, "CLIENT");
    cluster.restart(0).advanceTime(Duration.ofMinutes(1));
    var roll = new PodRoll(cluster.desiredRevision("3"));

    roll.runUntil(_ -> !roll.restartedIds.isEmpty());
    cluster.brokenListeners(0, "CLIENT");
    roll.runUntil(decision -> !(decision instanceof RollDecision.Wait));

    assertThat(roll.last.message()).contains("node 0 failed verification", "listener CLIENT");
  }

  @Test
  void shouldTryNextRevisionOnlyOnPodThatPreviousOneBrokeOutsideRoll() {
    var cluster = MockCluster.create().combined(0, 1, 2).activeController(2).allOutdated();
    cluster.restart(2).brokenListeners(2, "CLIENT").advanceTime(Duration.ofMinutes(1));
    var roll = new PodRoll(cluster.desiredRevision("3"));

    roll.runUntil(
        decision -> decision instanceof RollDecision.Halt || roll.restartedIds.size() > 1);

    assertThat(roll.restartedIds).containsExactly(2);
    assertThat(roll.last.message()).contains("node 2 failed verification", "listener CLIENT");

    cluster.desiredRevision("4");
    roll.runUntil(_ -> roll.restartedIds.size() > 1);
    cluster.brokenListeners(2);
    roll.runUntil(decision -> decision instanceof RollDecision.Done);
    assertThat(roll.restartedIds).startsWith(2, 2).containsExactlyInAnyOrder(2, 2, 0, 1);
  }

  @Test
  void shouldStopNoPodWhileOneThatWasReplacedBeforeRollProtectsLess() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    IntStream.range(0, 3)
        .forEach(
            id ->
                cluster.security(
                    id,
                    Map.of(
                        SecurityConfigs.PROTOCOLS, "CLIENT:SSL", "ssl.client.auth", "required")));
    cluster
        .restart(0)
        .security(0, Map.of(SecurityConfigs.PROTOCOLS, "CLIENT:SSL", "ssl.client.auth", "none"));
    var roll = new PodRoll(cluster.advanceTime(Duration.ofMinutes(1)));

    roll.runUntil(decision -> !(decision instanceof RollDecision.Wait));

    assertThat(roll.last.message()).startsWith("halted").contains("ssl.client.auth changed");
  }

  @Test
  void shouldNeedNoWaiverToReturnDeletedPodToRevisionOfOldestPods() {
    PodRoll roll = undoRevisionOfDeletedPod(cluster -> cluster.brokenListeners(0, "CLIENT"));

    assertThat(roll.last).as(roll.last.message()).isInstanceOf(RollDecision.Done.class);
    assertThat(roll.restartedIds).containsExactly(0);
  }

  @Test
  void shouldHaltIfUndoLeavesDeletedPodWorseThanOldestPods() {
    PodRoll withoutListener =
        undoRevisionOfDeletedPod(cluster -> cluster.brokenListeners(0, "CLIENT", "INTERNAL"));
    PodRoll withoutTls =
        undoRevisionOfDeletedPod(
            cluster -> cluster.security(0, Map.of(SecurityConfigs.PROTOCOLS, "CLIENT:PLAINTEXT")));

    assertThat(withoutListener.last.message()).startsWith("halted").contains("listener INTERNAL");
    assertThat(withoutTls.last.message()).startsWith("halted").contains("protect less");
  }

  /**
   * The undone revision has the listener CLIENT and requires certificates. The old one does not.
   */
  private static PodRoll undoRevisionOfDeletedPod(Consumer<MockCluster> afterRestart) {
    var open = Map.of(SecurityConfigs.PROTOCOLS, "CLIENT:SSL", "ssl.client.auth", "none");
    var strict = Map.of(SecurityConfigs.PROTOCOLS, "CLIENT:SSL", "ssl.client.auth", "required");
    var cluster = MockCluster.create().brokers(0, 1, 2);
    cluster.brokenListeners(1, "CLIENT").security(1, open);
    cluster.brokenListeners(2, "CLIENT").security(2, open);
    cluster.outdated(0).restart(0).security(0, strict).advanceTime(Duration.ofMinutes(1));
    var roll = new PodRoll(cluster.desiredRevision("1"));

    roll.runUntil(_ -> !roll.restartedIds.isEmpty());
    afterRestart.accept(cluster.security(0, open));
    roll.runUntil(decision -> !(decision instanceof RollDecision.Wait));
    return roll;
  }

  @Test
  void shouldNotCompareUntouchedPodsWithNewerOnesAfterUndo() {
    var cluster = MockCluster.create().brokers(0, 1, 2).brokenListeners(2, "CLIENT");
    cluster.outdated(0).restart(0).advanceTime(Duration.ofMinutes(1));
    var roll = new PodRoll(cluster.desiredRevision("1"));

    roll.runUntil(decision -> !(decision instanceof RollDecision.Wait));

    assertThat(roll.restartedIds).containsExactly(0);
  }

  @Test
  void shouldReplaceLowestPodFirstWhilePodsLackClaim() {
    var cluster = MockCluster.create().combined(0, 1, 2).activeController(0).allOutdated();
    var roll = new PodRoll(cluster);
    roll.toPods = MockPods::asPodsWithNewClaim;

    var plan = Planner.plan(roll.toPods.apply(cluster.snapshot()), RollHistory.EMPTY, POLICY);
    roll.runUntil(decision -> decision instanceof RollDecision.Done);

    assertThat(roll.restartedIds).containsExactly(0, 1, 2);
    assertThat(plan.blocked()).isEmpty();
    assertThat(plan.steps()).flatMap(step -> step.targets().keySet()).containsExactly(0, 1, 2);
  }

  @Test
  void shouldKeepMinIsrRatherThanReplaceLowestPod() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    cluster.topic("tight", 2, MockCluster.replicas(0, 1, 2), 0, 1);

    var decision =
        Planner.decide(MockPods.asPodsWithNewClaim(cluster.snapshot()), RollHistory.EMPTY, POLICY);

    assertThat(decision).isInstanceOf(RollDecision.Wait.class);
    assertThat(decision.message()).contains("tight", "lacks a claim");
  }

  @Test
  void shouldRestartOrderedBrokersOneAtATime() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    RollHistory history = cluster.passFirstBroker();
    RollPolicy policy = POLICY.withMaxParallel(3);

    assertThat(Planner.plan(asPods(cluster.snapshot(), false), history, policy).steps()).hasSize(1);
    assertThat(Planner.plan(asPods(cluster.snapshot(), true), history, policy).steps()).hasSize(3);
  }

  @Test
  void shouldShortenBatchWhoseBaselinesWouldFillJournal() {
    int[] ids = IntStream.range(0, 31).toArray();
    var cluster = MockCluster.create().brokers(ids).allOutdated();
    RollHistory history = cluster.passFirstBroker();
    for (int id : ids) {
      for (int i = 0; i < StorageReport.MAX_ONLY_COPIES; i++) {
        cluster.topic("unreplicated-" + id + "-" + i, 1, MockCluster.replicas(id), id);
      }
    }
    cluster.topic("offline", 1, MockCluster.replicas(0), 0).leader("offline", -1);
    RollPolicy policy = POLICY.withMaxParallel(30);

    var onHosts = (RollDecision.Execute) Planner.decide(cluster.snapshot(), history, policy);
    var onPods =
        (RollDecision.Execute) Planner.decide(asPods(cluster.snapshot(), false), history, policy);

    assertThat(onHosts.targets()).hasSize(30);
    assertThat(onPods.targets()).hasSizeBetween(2, 20);
  }

  private static final class PodRoll {
    final List<String> unverified = new ArrayList<>();
    final List<Integer> restartedIds = new ArrayList<>();
    final MockCluster cluster;
    UnaryOperator<ClusterSnapshot> toPods = snapshot -> asPods(snapshot, false);
    RollDecision last = new RollDecision.Done(Instant.EPOCH, List.of(), List.of(), List.of());
    RollHistory history = RollHistory.EMPTY;
    RevisionHistory revisions = RevisionHistory.NONE;

    PodRoll(MockCluster cluster) {
      this.cluster = cluster;
    }

    void runUntil(Predicate<RollDecision> condition) {
      for (int i = 0; i < 1_000; i++) {
        ClusterSnapshot snapshot =
            toPods.apply(cluster.advanceTime(Duration.ofSeconds(5)).snapshot());
        history = Planner.track(snapshot, history, POLICY);
        RollDecision decision = Planner.decide(snapshot, history, POLICY);
        unverified.addAll(revisions.findUnverifiedPods(decision, history));
        revisions = revisions.after(decision, history);
        history = history.after(decision);
        last = decision;
        if (decision instanceof RollDecision.Execute batch) {
          restartedIds.addAll(batch.targets().keySet());
          cluster.execute(batch);
        }
        if (condition.test(decision)) {
          return;
        }
      }
      throw new AssertionError("The roll never got there: " + history);
    }
  }

  private static RollHistory historyOfNode0(NodeChange change) {
    return RollHistory.EMPTY.withNodes(Map.of(0, NodeHistory.EMPTY.with(change)), Optional.empty());
  }

  /** Reviews the eviction of node 1. */
  private static Optional<String> deny(MockCluster cluster, Optional<RollHistory> roll) {
    PodRollJournal journal = new PodRollJournal.Absent();
    if (roll.isPresent()) {
      var request = new RollRequest(MockCluster.START, Optional.empty(), Set.of());
      var unfinished = new UnfinishedRoll(request, roll.get(), MockCluster.START, Optional.empty());
      journal =
          new PodRollJournal.Read(RevisionHistory.NONE, Optional.of(unfinished), Optional.empty());
    }
    return MockPods.findReasonToDeny(1, cluster.snapshot(), journal);
  }
}
