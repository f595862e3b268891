// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.CoordinatorReport;
import dev.sluice.roller.planner.snapshot.CoordinatorReport.Fault;
import dev.sluice.roller.planner.snapshot.VerificationGap;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Denied;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Leader;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Loaded;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.NotCoordinator;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Partition;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Producer;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Serving;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.State;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CoordinatorTrackerTest {
  private static final Set<Integer> BROKERS = Set.of(1, 2);
  private static final State LOADED = new Loaded();
  private static final State FAILED = new NotCoordinator();

  private final CoordinatorTracker tracker = new CoordinatorTracker();
  private Partition partition = new Partition(Coordinator.GROUP, 0);

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void shouldReportFailedLoadOfWhicheverBrokerLeads(int leaderId) {
    tracker.setBaseline(ledBy(1, 0, LOADED), BROKERS);
    tracker.update(ledBy(leaderId, 2, FAILED));

    assertFault(leaderId, CoordinatorReport.Type.FAILED_LOAD);
  }

  @Test
  void shouldIgnoreAnswerOfFormerLeaderAndWaitForNewLeader() {
    tracker.setBaseline(ledBy(1, 0, LOADED), BROKERS);
    tracker.update(Map.of(1, reading(1, 0, Map.of(partition, FAILED)), 2, reading(2, 1, Map.of())));

    assertThat(tracker.report()).isEqualTo(CoordinatorReport.EMPTY);
    assertThat(tracker.hasAnswered(1)).isTrue();
    assertThat(tracker.hasAnswered(2)).isFalse();
  }

  @Test
  void shouldOnlyWarnOfPartitionThatFailedBeforeRollEvenIfItWorkedInBetween() {
    assertThat(tracker.areSettled(ledBy(1, 0, FAILED))).isFalse();
    tracker.setBaseline(ledBy(1, 0, FAILED), BROKERS);
    assertThat(tracker.areSettled(ledBy(1, 0, FAILED))).isTrue();
    tracker.setBaseline(ledBy(2, 1, LOADED), BROKERS);
    tracker.update(ledBy(1, 2, FAILED));

    assertWarning("__consumer_offsets-0 did not work before");
  }

  @Test
  void shouldExcuseOfflinePartitionOnlyUntilItHasWorked() {
    tracker.setBaseline(Map.of(2, reading(-1, 1, Map.of())), Set.of(2));
    tracker.update(ledBy(1, 2, FAILED));
    assertWarning("__consumer_offsets-0 did not work before");

    tracker.setBaseline(ledBy(2, 3, LOADED), BROKERS);
    tracker.update(ledBy(1, 4, FAILED));
    assertFault(1, CoordinatorReport.Type.FAILED_LOAD);
  }

  @Test
  void shouldNotExcusePartitionWhoseLeaderDidNotAnswer() {
    tracker.setBaseline(Map.of(2, reading(1, 0, Map.of())), BROKERS);
    tracker.update(ledBy(1, 2, FAILED));

    assertFault(1, CoordinatorReport.Type.FAILED_LOAD);
  }

  @Test
  void shouldWarnAfterResumeUnlessEarlierRunFailedNode() {
    tracker.update(ledBy(1, 2, FAILED));
    assertWarning("resumed roll, and __consumer_offsets-0 failed to load");

    tracker.onNodeFailed(1, true);
    assertFault(1, CoordinatorReport.Type.FAILED_LOAD);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldKeepLossOfEarlierRunUnlessOperatorHasRestartedNode(boolean restarted) {
    tracker.onNodeFailed(1, restarted);
    tracker.onNodeFailed(1, true);
    tracker.update(ledBy(1, 2, groups()));

    assertThat(tracker.report().unrepairedIds().isEmpty()).isEqualTo(restarted);
  }

  @Test
  void shouldNameInterimLeaderThatFailedToLoadInTwoReadings() {
    tracker.setBaseline(ledBy(1, 0, LOADED), BROKERS);
    tracker.update(ledBy(2, 1, FAILED));
    tracker.update(ledBy(1, 2, LOADED));
    assertThat(tracker.report()).isEqualTo(CoordinatorReport.EMPTY);

    tracker.update(ledBy(2, 3, FAILED));
    tracker.update(ledBy(2, 3, FAILED));
    tracker.update(ledBy(1, 4, LOADED));
    assertWarning("node 2 did not load all of __consumer_offsets-0");
  }

  @Test
  void shouldKeepLossOfGroupsUntilNextLoad() {
    tracker.setBaseline(ledBy(1, 0, groups("idle", "busy")), BROKERS);
    tracker.update(ledBy(1, 2, groups("busy")));
    tracker.update(ledBy(1, 2, groups("idle", "busy")));
    assertFault(1, CoordinatorReport.Type.LOST_GROUPS);

    tracker.update(ledBy(2, 3, groups("idle", "busy")));
    assertWarning("node 1 did not load all of __consumer_offsets-0");
  }

  @Test
  void shouldNotTakeDeletedGroupsForLoss() {
    tracker.setBaseline(ledBy(1, 0, groups("a", "b", "c")), BROKERS);
    tracker.update(ledBy(2, 1, groups("a", "b")));
    tracker.update(ledBy(2, 1, groups()));
    tracker.update(ledBy(1, 2, groups()));

    assertThat(tracker.report()).isEqualTo(CoordinatorReport.EMPTY);
  }

  @Test
  void shouldReportProducerEpochThatHasFallen() {
    partition = new Partition(Coordinator.TRANSACTION, 0);
    tracker.setBaseline(ledBy(1, 0, transaction(7, 5)), BROKERS);
    tracker.update(ledBy(2, 1, transaction(8, 0)));
    tracker.update(ledBy(2, 1, transaction(8, 3)));
    assertThat(tracker.report()).isEqualTo(CoordinatorReport.EMPTY);

    tracker.update(ledBy(1, 2, transaction(8, 2)));
    assertFault(1, CoordinatorReport.Type.LOST_TRANSACTIONS);
  }

  @Test
  void shouldAskForDescribeButNotForClusterAction() {
    tracker.setBaseline(ledBy(1, 0, new Denied()), BROKERS);
    assertWarning("Describe on Group *");

    partition = new Partition(Coordinator.SHARE, 0);
    tracker.update(ledBy(1, 0, new Denied()));
    assertThat(tracker.report().gap().orElseThrow().isLimit()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 31, 50, 961})
  void shouldFindIdForEveryPartition(int count) {
    for (int index = 0; index < count; index++) {
      String id = Coordinator.unusedId(index, count, ":suffix");
      assertThat(Coordinator.partitionFor(id + ":suffix", count)).isEqualTo(index);
    }
  }

  private Map<Integer, CoordinatorReading> ledBy(int leaderId, int epoch, State state) {
    return Map.of(leaderId, reading(leaderId, epoch, Map.of(partition, state)));
  }

  private CoordinatorReading reading(int leaderId, int epoch, Map<Partition, State> states) {
    var leaders = Map.of(partition, new Leader(leaderId, epoch));
    return new CoordinatorReading(leaders, states, false, Set.of());
  }

  private static State groups(String... ids) {
    Map<String, Producer> sample = new HashMap<>();
    for (String id : ids) {
      sample.put(id, Producer.NONE);
    }
    return new Serving(sample);
  }

  private static State transaction(long producerId, int epoch) {
    return new Serving(Map.of("billing", new Producer(producerId, epoch)));
  }

  private void assertFault(int leaderId, CoordinatorReport.Type type) {
    assertThat(tracker.report().faults())
        .containsExactly(new Fault(partition.name(), leaderId, type));
  }

  private void assertWarning(String text) {
    assertThat(tracker.report().faults()).isEmpty();
    VerificationGap gap = tracker.report().gap().orElseThrow();
    assertThat(gap.isLimit()).isFalse();
    assertThat(gap.reason()).contains(text);
  }
}
