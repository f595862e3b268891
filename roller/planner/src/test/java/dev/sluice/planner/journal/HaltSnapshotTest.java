package dev.sluice.planner.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.MockCluster;
import dev.sluice.planner.Planner;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests when a halted roll may start again without the operator. */
class HaltSnapshotTest {

  private static final RestartReason REASON = new RestartReason.RevisionChanged("a", "b");

  @Test
  void shouldResolveRestartLoopOnlyWhenRequiredActionsChange() {
    MockCluster outdated = MockCluster.create().brokers(0, 1).outdated(0);
    HaltSnapshot haltSnapshot =
        HaltSnapshot.of(new HaltReason.RestartLoop(0, REASON), decide(outdated));

    assertThat(haltSnapshot.isResolved(decide(outdated))).isFalse();
    assertThat(haltSnapshot.isResolved(decide(MockCluster.create().brokers(0, 1)))).isTrue();
    assertThat(haltSnapshot.isResolved(decide(MockCluster.create().brokers(0, 1).outdated(0, 1))))
        .isTrue();
  }

  @Test
  void shouldResolveRestartTimeoutWhenNodeIsReady() {
    MockCluster healthy = MockCluster.create().brokers(0, 1).outdated(1);
    var reason =
        new HaltReason.RestartFailed(0, new NodeState.Ready(), Failure.Type.DEFECT, "timed out");
    HaltSnapshot haltSnapshot = HaltSnapshot.of(reason, decide(healthy));

    assertThat(haltSnapshot.isResolved(decide(healthy))).as("the node is ready again").isTrue();
  }

  static Stream<NodeState> statesThatLookReadyWithoutHistory() {
    return Stream.concat(
        Stream.of(new NodeState.Faulty("its log directory is offline")),
        EnumSet.complementOf(EnumSet.of(Check.REGISTRATION, Check.ISR, Check.READY_TIME)).stream()
            .map(check -> new NodeState.CatchingUp(check, "waiting", 1)));
  }

  @ParameterizedTest
  @MethodSource("statesThatLookReadyWithoutHistory")
  void shouldStayHaltedWhileFailedProcessRuns(NodeState state) {
    MockCluster cluster = MockCluster.create().brokers(0, 1).outdated(1);
    HaltSnapshot haltSnapshot =
        HaltSnapshot.of(
            new HaltReason.RestartFailed(0, state, Failure.Type.DEFECT, "timed out"),
            decide(cluster));

    assertThat(haltSnapshot.isResolved(decide(cluster))).isFalse();
    cluster.started(0).advanceTime(Duration.ofMinutes(1));
    assertThat(haltSnapshot.isResolved(decide(cluster))).isTrue();
  }

  @Test
  void shouldResolveBlockedTimeoutWhenUnblocked() {
    RollDecision unblocked = decide(MockCluster.create().brokers(0, 1).outdated(1));
    HaltSnapshot haltSnapshot =
        HaltSnapshot.of(new HaltReason.BlockedTimeout(Duration.ofHours(1), List.of()), unblocked);

    assertThat(haltSnapshot.isResolved(unblocked)).isTrue();
  }

  private static RollDecision decide(MockCluster cluster) {
    return Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
  }

  @Test
  void shouldStayHaltedWhileConfigCannotBeRead() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).readOnlyKeys(0, "num.partitions");
    HaltSnapshot haltSnapshot =
        HaltSnapshot.of(new HaltReason.RestartLoop(0, REASON), decide(cluster));
    assertThat(haltSnapshot.isResolved(decide(cluster.configUnreadable(true, 0)))).isFalse();
  }

  @Test
  void shouldPersistCodesInsteadOfMessages() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).readOnlyKeys(0, "num.partitions");

    assertThat(HaltSnapshot.requiredActions(decide(cluster)))
        .isEqualTo(Map.of(0, "static_config_changed:num.partitions"));
  }
}
