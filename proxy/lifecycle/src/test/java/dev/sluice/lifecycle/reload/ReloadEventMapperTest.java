package dev.sluice.lifecycle.reload;

import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.NOON;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.SERVING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.lifecycle.LifecycleStateMachine;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the mapping with transitions from the real lifecycle state machine. */
class ReloadEventMapperTest {

  private static final LifecycleEvent ACCEPTED = new ConfigurationAccepted(4);
  private static final LifecycleEvent PREPARED = new LifecycleEvent.Prepared(4, 1);

  private final List<ReloadEvent> reloadEvents = new ArrayList<>();
  private VirtualClusterState state = SERVING;

  @Test
  void shouldReportActivatedWhenHandoverCompletes() {
    handle(ACCEPTED, PREPARED, switchRequested(SwitchMode.HANDOVER, Fallback.ROLL_BACK));
    assertThat(reloadEvents)
        .containsExactly(new ReloadEvent.Prepared("a", UpstreamClusterMatch.UNKNOWN));

    handle(new Quiesced(3));
    assertThat(reloadEvents).last().isEqualTo(new ReloadEvent.Activated("a"));
  }

  @Test
  void shouldReportActivatedWhenPreviousGenerationIsForceClosed() {
    handle(
        ACCEPTED,
        PREPARED,
        switchRequested(SwitchMode.IN_PLACE, Fallback.ROLL_BACK),
        new DeadlinePassed(NOON));

    assertThat(reloadEvents).last().isEqualTo(new ReloadEvent.Activated("a"));
  }

  @Test
  void shouldReportActivatedWhenInstalledAfterDrain() {
    handle(
        ACCEPTED, PREPARED, switchRequested(SwitchMode.DRAIN, Fallback.ROLL_BACK), new Quiesced(3));
    assertThat(reloadEvents).hasSize(1);

    handle(PREPARED);
    assertThat(reloadEvents).last().isEqualTo(new ReloadEvent.Activated("a"));
  }

  @Test
  void shouldReportRollbackWithCause() {
    handle(
        ACCEPTED,
        PREPARED,
        switchRequested(SwitchMode.DRAIN, Fallback.ROLL_BACK),
        new Quiesced(3),
        prepareFailed(4));
    handle(new LifecycleEvent.Prepared(3, 1));

    assertThat(reloadEvents).last().isEqualTo(new ReloadEvent.RolledBack("a", "No filter."));
  }

  @Test
  void shouldReportFailureWhenInstallFailsWithKeepNew() {
    handle(
        ACCEPTED,
        PREPARED,
        switchRequested(SwitchMode.DRAIN, Fallback.KEEP_NEW),
        new Quiesced(3),
        prepareFailed(4));

    assertThat(reloadEvents).last().isEqualTo(new ReloadEvent.Failed("a", "No filter."));
  }

  @Test
  void shouldReportPrepareFailureWithCause() {
    handle(ACCEPTED, prepareFailed(4));

    assertThat(reloadEvents)
        .singleElement()
        .isInstanceOfSatisfying(
            ReloadEvent.PrepareFailed.class,
            failure -> assertThat(failure.cause()).contains("No filter."));
  }

  @Test
  void shouldReportBarrierReachedThenActivated() {
    state = new Initializing(4, 1, new Setup.Fresh(), Barrier.CLOSED);
    handle(PREPARED, new LifecycleEvent.ConnectionsAllowed());

    assertThat(reloadEvents)
        .containsExactly(new ReloadEvent.BarrierReached("a"), new ReloadEvent.Activated("a"));
  }

  @Test
  void shouldReportStoppedWhenRemovedClusterHasDrained() {
    handle(new RemovalRequested(NOON));
    assertThat(reloadEvents).isEmpty();

    handle(new Quiesced(3));
    assertThat(reloadEvents).containsExactly(new ReloadEvent.Stopped("a"));
  }

  @Test
  void shouldReportRejectionOnlyForReloadCommands() {
    var rejected =
        LifecycleStateMachine.handle(
            SERVING, switchRequested(SwitchMode.DRAIN, Fallback.ROLL_BACK));

    assertThat(ReloadEventMapper.fromTransition("a", SERVING, rejected)).isEmpty();
    assertThat(ReloadEventMapper.fromCommandResult("a", rejected))
        .containsInstanceOf(ReloadEvent.Rejected.class);
  }

  @Test
  void shouldIgnoreStaleEvents() {
    handle(new Quiesced(17));

    assertThat(reloadEvents).isEmpty();
  }

  private static LifecycleEvent switchRequested(SwitchMode mode, Fallback fallback) {
    return new SwitchRequested(4, mode, fallback, NOON);
  }

  private static LifecycleEvent prepareFailed(int generation) {
    return new PrepareFailed(
        new InitializationFailure(NOON, generation, 1, "filter", "No filter."),
        new RetryDecision.Exhausted());
  }

  private void handle(LifecycleEvent... events) {
    for (var event : events) {
      var result = LifecycleStateMachine.handle(state, event);
      ReloadEventMapper.fromTransition("a", state, result).ifPresent(reloadEvents::add);
      state =
          switch (result) {
            case TransitionResult.Transitioned transitioned -> transitioned.state();
            case TransitionResult.Updated updated -> updated.state();
            case TransitionResult.Ignored _, TransitionResult.Rejected _ -> state;
          };
    }
  }
}
