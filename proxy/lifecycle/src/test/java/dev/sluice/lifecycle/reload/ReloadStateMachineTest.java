package dev.sluice.lifecycle.reload;

import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.ATOMIC;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.KEEP_NEW;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.added;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.changed;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.changedAfter;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.notServing;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.plan;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.removed;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.renamed;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.retried;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.reload.ReloadAction.Admit;
import dev.sluice.lifecycle.reload.ReloadAction.AllowRetry;
import dev.sluice.lifecycle.reload.ReloadAction.AwaitPorts;
import dev.sluice.lifecycle.reload.ReloadAction.Cancel;
import dev.sluice.lifecycle.reload.ReloadAction.Prepare;
import dev.sluice.lifecycle.reload.ReloadAction.Remove;
import dev.sluice.lifecycle.reload.ReloadAction.Retry;
import dev.sluice.lifecycle.reload.ReloadAction.Start;
import dev.sluice.lifecycle.reload.ReloadEvent.Activated;
import dev.sluice.lifecycle.reload.ReloadEvent.BarrierReached;
import dev.sluice.lifecycle.reload.ReloadEvent.Failed;
import dev.sluice.lifecycle.reload.ReloadEvent.PortsReleased;
import dev.sluice.lifecycle.reload.ReloadEvent.PrepareFailed;
import dev.sluice.lifecycle.reload.ReloadEvent.Prepared;
import dev.sluice.lifecycle.reload.ReloadEvent.Rejected;
import dev.sluice.lifecycle.reload.ReloadEvent.RetryDue;
import dev.sluice.lifecycle.reload.ReloadEvent.RolledBack;
import dev.sluice.lifecycle.reload.ReloadEvent.ShutdownRequested;
import dev.sluice.lifecycle.reload.ReloadEvent.Stopped;
import dev.sluice.lifecycle.reload.ReloadState.Phase;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests the coordination of clusters within one reload. */
class ReloadStateMachineTest {

  private static final String CAUSE = "Port 9192 is taken.";

  private ReloadTransition result = ReloadStateMachine.start(plan(), ReloadPolicy.DEFAULT);

  @Test
  void shouldCompleteImmediatelyWhenNothingChanges() {
    start(ReloadPolicy.DEFAULT, new ClusterChange.Unchanged("orders"));

    assertThat(result.actions()).isEmpty();
    assertThat(result.state().isDone()).isTrue();
  }

  @Test
  void shouldRejectInfeasiblePlanWithoutActions() {
    var changes = List.<ClusterChange>of(changedAfter("a", "b"), changedAfter("b", "a"));
    result =
        ReloadStateMachine.start(
            new ReloadPlan(changes, List.of(), Optional.of(CAUSE)), ReloadPolicy.DEFAULT);

    assertThat(result.actions()).isEmpty();
    assertThat(result.state().isDone()).isTrue();
    assertThat(outcome("a")).isEqualTo(new ClusterOutcome.Rejected(CAUSE));
  }

  @Test
  void shouldPrepareAfterPortOwnerHasSwitched() {
    start(ReloadPolicy.DEFAULT, changed("a", ConfigSection.GATEWAYS), changedAfter("b", "a"));
    assertThat(result.actions()).containsExactly(new Prepare("a"));

    handle(new Prepared("a", UpstreamClusterMatch.SAME));
    assertThat(result.actions()).hasOnlyElementsOfType(ReloadAction.Switch.class);
    handle(new Activated("a"));
    assertThat(result.actions()).containsExactly(new AwaitPorts("b", portOwners("a")));
    assertThat(result.state().expectsEventsFrom("b")).isFalse();
    handle(new PortsReleased("b"));
    assertThat(result.actions()).containsExactly(new Prepare("b"));
    assertThat(result.state().expectsEventsFrom("b")).isTrue();
  }

  @Test
  void shouldIgnoreClusterEventsWhileAwaitingPorts() {
    start(ReloadPolicy.DEFAULT, removed("a"), changedAfter("b", "a"));
    handle(new Stopped("a"));
    handle(new Failed("b", CAUSE));

    assertThat(result.state().outcome("b")).isEmpty();
  }

  @Test
  void shouldDeferRetryUntilClusterCompletes() {
    start(ReloadPolicy.DEFAULT, removed("a"), changed("b", ConfigSection.LIMITS));
    handle(new RetryDue("b", ReloadPlanFixtures.NOON));
    assertThat(result.actions()).isEmpty();

    handle(new Prepared("b", UpstreamClusterMatch.SAME));
    handle(new Activated("b"));
    assertThat(result.actions()).containsExactly(new AllowRetry("b", ReloadPlanFixtures.NOON));
    assertThat(result.state().deferredRetries()).isEmpty();
    assertThat(result.state().isDone()).isFalse();
  }

  @Test
  void shouldNotDeferRetryOfUnaffectedCluster() {
    start(ReloadPolicy.DEFAULT, removed("a"));
    handle(new RetryDue("b", ReloadPlanFixtures.NOON));

    assertThat(result.actions()).containsExactly(new AllowRetry("b", ReloadPlanFixtures.NOON));
  }

  @Test
  void shouldDropDeferredRetriesOnShutdown() {
    start(ReloadPolicy.DEFAULT, changed("a", ConfigSection.LIMITS));
    handle(new RetryDue("a", ReloadPlanFixtures.NOON));
    handle(new ShutdownRequested());

    assertThat(result.actions()).isEmpty();
  }

  @Test
  void shouldStartAllAffectedClustersConcurrently() {
    start(
        ReloadPolicy.DEFAULT,
        added("a"),
        changed("b", ConfigSection.LIMITS),
        removed("c"),
        retried("d"));

    assertThat(result.actions())
        .containsExactly(new Start("a"), new Prepare("b"), new Remove("c"), new Retry("d"));
  }

  @Test
  void shouldSwitchWithModeRequiredByChange() {
    start(
        ReloadPolicy.DEFAULT,
        changed("a", ConfigSection.GATEWAYS),
        changed("b", ConfigSection.LIMITS));
    handle(new Prepared("a", UpstreamClusterMatch.SAME));

    assertThat(result.actions())
        .singleElement()
        .isInstanceOfSatisfying(
            ReloadAction.Switch.class,
            action -> assertThat(action.decision().mode()).isEqualTo(SwitchMode.HANDOVER));
    assertThat(result.state().phase()).isEqualTo(Phase.SWITCHING);
  }

  @Test
  void shouldCompleteWhenAllClustersHaveOutcome() {
    start(ReloadPolicy.DEFAULT, changed("a", ConfigSection.LIMITS), removed("b"));
    handle(new Prepared("a", UpstreamClusterMatch.SAME));
    handle(new Activated("a"));
    assertThat(result.state().isDone()).isFalse();

    handle(new Stopped("b"));
    assertThat(result.state().isDone()).isTrue();
    assertThat(outcome("a")).isInstanceOf(ClusterOutcome.Switched.class);
    assertThat(outcome("b")).isEqualTo(new ClusterOutcome.Removed());
  }

  @Test
  void shouldSwitchOtherClustersWhenOneFailsToPrepare() {
    start(
        ReloadPolicy.DEFAULT,
        changed("a", ConfigSection.LIMITS),
        changed("b", ConfigSection.LIMITS));
    handle(new PrepareFailed("a", CAUSE));
    assertThat(result.actions()).isEmpty();

    handle(new Prepared("b", UpstreamClusterMatch.SAME));
    assertThat(outcome("a")).isEqualTo(new ClusterOutcome.KeptOldConfig(CAUSE));
    assertThat(result.actions()).hasSize(1);
  }

  @Test
  void shouldWaitForAllClustersInAtomicReload() {
    start(ATOMIC, added("a"), changed("b", ConfigSection.LIMITS), removed("c"));
    handle(new BarrierReached("a"));
    assertThat(result.actions()).isEmpty();
    assertThat(result.state().phase()).isEqualTo(Phase.PREPARING);

    handle(new Prepared("b", UpstreamClusterMatch.SAME));
    assertThat(result.actions())
        .extracting(action -> action.getClass().getSimpleName())
        .containsExactly("Admit", "Switch", "Remove");
  }

  @Test
  void shouldRevertAtomicReloadWhenPrepareFails() {
    start(
        ATOMIC,
        added("a"),
        changed("b", ConfigSection.LIMITS),
        changed("c", ConfigSection.LIMITS),
        removed("d"));
    handle(new BarrierReached("a"));
    handle(new PrepareFailed("c", CAUSE));

    assertThat(result.actions()).containsExactly(new Remove("a"), new Cancel("b"));
    assertThat(outcome("d")).isEqualTo(new ClusterOutcome.Cancelled("c"));
    handle(new Stopped("a"));
    assertThat(outcome("a")).isEqualTo(new ClusterOutcome.Cancelled("c"));
    assertThat(result.state().isDone()).isTrue();
  }

  @Test
  void shouldIgnorePreparedEventAfterAbort() {
    start(ATOMIC, changed("a", ConfigSection.LIMITS), changed("b", ConfigSection.LIMITS));
    handle(new PrepareFailed("a", CAUSE));
    handle(new Prepared("b", UpstreamClusterMatch.SAME));

    assertThat(result.actions()).isEmpty();
  }

  @Test
  void shouldNotAbortAtomicReloadWhenRetryFails() {
    start(ATOMIC, changed("a", ConfigSection.LIMITS), retried("b"));
    handle(new Failed("b", CAUSE));
    handle(new Prepared("a", UpstreamClusterMatch.SAME));

    assertThat(result.actions()).hasSize(1);
  }

  @Test
  void shouldCommitRemovalOnlyAtomicReloadImmediately() {
    start(ATOMIC, removed("a"));

    assertThat(result.actions()).containsExactly(new Remove("a"));
  }

  @Test
  void shouldRemoveAddedClusterWhenItFails() {
    start(ReloadPolicy.DEFAULT, added("a"));
    handle(new Failed("a", CAUSE));
    assertThat(result.actions()).containsExactly(new Remove("a"));

    handle(new Stopped("a"));
    assertThat(outcome("a")).isEqualTo(new ClusterOutcome.AddFailed(CAUSE));
  }

  @Test
  void shouldKeepFailedAddedClusterWithKeepNew() {
    start(KEEP_NEW, added("a"));
    handle(new Failed("a", CAUSE));

    assertThat(result.actions()).containsExactly(new Admit("a"));
    assertThat(outcome("a")).isEqualTo(new ClusterOutcome.Failed(CAUSE));
  }

  @Test
  void shouldStartRenamedClusterAfterOldOneStops() {
    start(ReloadPolicy.DEFAULT, renamed("old", "new"), removed("old"));
    assertThat(result.actions()).containsExactly(new Remove("old"));

    handle(new Stopped("old"));
    handle(new PortsReleased("new"));
    assertThat(result.actions()).containsExactly(new Start("new"));
    handle(new BarrierReached("new"));
    assertThat(result.actions()).containsExactly(new Admit("new"));
    handle(new Activated("new"));
    assertThat(result.state().isDone()).isTrue();
  }

  @Test
  void shouldWaitForPortsInAtomicReload() {
    start(ATOMIC, removed("a"), changedAfter("b", "a"), changed("c", ConfigSection.LIMITS));
    assertThat(result.actions()).containsExactly(new Prepare("c"));

    handle(new Prepared("c", UpstreamClusterMatch.SAME));
    handle(new Stopped("a"));
    handle(new PortsReleased("b"));
    assertThat(result.actions()).containsExactly(new Prepare("b"));
  }

  @Test
  void shouldAdmitNonServingClusterAtBarrier() {
    start(ReloadPolicy.DEFAULT, notServing("a"));
    handle(new BarrierReached("a"));
    assertThat(result.actions()).containsExactly(new Admit("a"));

    handle(new Activated("a"));
    assertThat(outcome("a")).isEqualTo(new ClusterOutcome.Started());
  }

  @Test
  void shouldSwitchClusterThatStartedServingWhileAwaitingPorts() {
    var waiting =
        new ClusterChange.Changed("b", Set.of(ConfigSection.LIMITS), false, portOwners("a"));
    start(ReloadPolicy.DEFAULT, removed("a"), waiting);
    handle(new Stopped("a"));
    handle(new PortsReleased("b"));
    handle(new Prepared("b", UpstreamClusterMatch.SAME));

    assertThat(result.actions()).hasOnlyElementsOfType(ReloadAction.Switch.class);
  }

  private static SortedSet<String> portOwners(String name) {
    return new TreeSet<>(Set.of(name));
  }

  @Test
  void shouldNotRevertClusterThatWasNotServing() {
    start(ATOMIC, changed("a", ConfigSection.LIMITS), notServing("b"));
    handle(new PrepareFailed("a", CAUSE));
    assertThat(result.actions()).isEmpty();

    handle(new Activated("b"));
    assertThat(outcome("b")).isEqualTo(new ClusterOutcome.Started());
  }

  @Test
  void shouldReportCauseAndModeOfRollback() {
    start(ReloadPolicy.DEFAULT, changed("a", ConfigSection.UPSTREAM_ADDRESSES));
    handle(new Prepared("a", UpstreamClusterMatch.OTHER));
    handle(new RolledBack("a", CAUSE));

    assertThat(outcome("a"))
        .isInstanceOfSatisfying(
            ClusterOutcome.RolledBack.class,
            rollback -> {
              assertThat(rollback.cause()).isEqualTo(CAUSE);
              assertThat(rollback.decision().mode()).isEqualTo(SwitchMode.DRAIN);
            });
  }

  @Test
  void shouldReportFailureWhenRollbackFails() {
    start(ReloadPolicy.DEFAULT, changed("a", ConfigSection.UPSTREAM_ADDRESSES));
    handle(new Prepared("a", UpstreamClusterMatch.OTHER));
    handle(new Failed("a", CAUSE));

    assertThat(outcome("a")).isEqualTo(new ClusterOutcome.Failed(CAUSE));
  }

  @Test
  void shouldReportRejectedCommandAsOutcome() {
    start(ReloadPolicy.DEFAULT, changed("a", ConfigSection.LIMITS));
    handle(new Rejected("a", "A drain is in progress."));

    assertThat(outcome("a")).isEqualTo(new ClusterOutcome.Rejected("A drain is in progress."));
    assertThat(result.state().isDone()).isTrue();
  }

  @Test
  void shouldAbortWithoutActionsOnShutdown() {
    start(
        ReloadPolicy.DEFAULT, changed("a", ConfigSection.LIMITS), renamed("b", "c"), removed("b"));
    handle(new ShutdownRequested());

    assertThat(result.actions()).isEmpty();
    assertThat(result.state().isDone()).isTrue();
    assertThat(outcome("c")).isEqualTo(new ClusterOutcome.Aborted());
    handle(new Prepared("a", UpstreamClusterMatch.SAME));
    assertThat(result.actions()).isEmpty();
  }

  @Test
  void shouldIgnoreEventsOfUnaffectedClusters() {
    start(ReloadPolicy.DEFAULT, changed("a", ConfigSection.LIMITS));
    var before = result.state();
    handle(new Failed("elsewhere", CAUSE));

    assertThat(result).isEqualTo(new ReloadTransition(before, List.of()));
  }

  private void start(ReloadPolicy policy, ClusterChange... changes) {
    result = ReloadStateMachine.start(plan(changes), policy);
  }

  private void handle(ReloadEvent event) {
    result = ReloadStateMachine.handle(result.state(), event);
  }

  private ClusterOutcome outcome(String name) {
    return result.state().outcome(name).orElseThrow();
  }
}
