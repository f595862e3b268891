package dev.sluice.lifecycle.reload;

import static dev.sluice.lifecycle.reload.Plans.NOON;
import static dev.sluice.lifecycle.reload.Plans.SERVING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.RemovalAsked;
import dev.sluice.lifecycle.LifecycleEvent.SwitchAsked;
import dev.sluice.lifecycle.LifecycleStateMachine;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the mapping with transitions from the real lifecycle state machine. */
class ReloadEventMapperTest {

  private static final LifecycleEvent ACCEPTED = new ConfigurationAccepted(4);
  private static final LifecycleEvent PREPARED = new LifecycleEvent.Prepared(4, 1);

  private final List<ReloadEvent> facts = new ArrayList<>();
  private VirtualClusterState state = SERVING;

  @Test
  void a_handover_is_prepared_and_then_served_when_the_former_has_left() {
    tell(ACCEPTED, PREPARED, asked(Way.HANDOVER, Fallback.ROLL_BACK));
    assertThat(facts).containsExactly(new ReloadEvent.Prepared("a", UpstreamIdentity.UNKNOWN));

    tell(new Quiesced(3));
    assertThat(facts).last().isEqualTo(new ReloadEvent.Served("a"));
  }

  @Test
  void a_former_one_that_is_cut_has_left_too() {
    tell(ACCEPTED, PREPARED, asked(Way.IN_PLACE, Fallback.ROLL_BACK), new DeadlinePassed(NOON));

    assertThat(facts).last().isEqualTo(new ReloadEvent.Served("a"));
  }

  @Test
  void a_drain_is_served_when_the_next_one_is_in_its_place() {
    tell(ACCEPTED, PREPARED, asked(Way.DRAIN, Fallback.ROLL_BACK), new Quiesced(3));
    assertThat(facts).hasSize(1);

    tell(PREPARED);
    assertThat(facts).last().isEqualTo(new ReloadEvent.Served("a"));
  }

  @Test
  void a_drain_that_goes_back_is_rolled_back_with_the_cause() {
    tell(ACCEPTED, PREPARED, asked(Way.DRAIN, Fallback.ROLL_BACK), new Quiesced(3), failed(4));
    tell(new LifecycleEvent.Prepared(3, 1));

    assertThat(facts).last().isEqualTo(new ReloadEvent.RolledBack("a", "No filter."));
  }

  @Test
  void a_roll_back_that_fails_is_a_failure() {
    tell(ACCEPTED, PREPARED, asked(Way.DRAIN, Fallback.KEEP_NEW), new Quiesced(3), failed(4));

    assertThat(facts).last().isEqualTo(new ReloadEvent.Failed("a", "No filter."));
  }

  @Test
  void what_cannot_be_prepared_beside_is_told_with_the_cause() {
    tell(ACCEPTED, failed(4));

    assertThat(facts)
        .singleElement()
        .isInstanceOfSatisfying(
            ReloadEvent.PrepareFailed.class, f -> assertThat(f.cause()).contains("No filter."));
  }

  @Test
  void one_that_waits_behind_its_barrier_is_prepared_and_served_when_it_opens() {
    state = new Initializing(4, 1, new SetUp.Fresh(), Barrier.CLOSED);
    tell(PREPARED, new LifecycleEvent.BarrierOpened());

    assertThat(facts)
        .containsExactly(new ReloadEvent.BarrierReached("a"), new ReloadEvent.Served("a"));
  }

  @Test
  void a_removed_one_is_gone_when_it_has_drained() {
    tell(new RemovalAsked(NOON));
    assertThat(facts).isEmpty();

    tell(new Quiesced(3));
    assertThat(facts).containsExactly(new ReloadEvent.Gone("a"));
  }

  @Test
  void a_refusal_counts_only_as_the_answer_to_the_reload_itself() {
    var refused = LifecycleStateMachine.on(SERVING, asked(Way.DRAIN, Fallback.ROLL_BACK));

    assertThat(ReloadEventMapper.of("a", SERVING, refused)).isEmpty();
    assertThat(ReloadEventMapper.ofAnswer("a", refused))
        .containsInstanceOf(ReloadEvent.Refused.class);
  }

  @Test
  void a_benign_race_is_no_fact() {
    tell(new Quiesced(17));

    assertThat(facts).isEmpty();
  }

  private static LifecycleEvent asked(Way way, Fallback fallback) {
    return new SwitchAsked(4, way, fallback, NOON);
  }

  private static LifecycleEvent failed(int generation) {
    return new PrepareFailed(
        new InitializationFailure(NOON, generation, 1, "filter", "No filter."),
        new RetryDecision.Exhausted());
  }

  private void tell(LifecycleEvent... events) {
    for (var event : events) {
      var step = LifecycleStateMachine.on(state, event);
      ReloadEventMapper.of("a", state, step).ifPresent(facts::add);
      state = step.stateAfter(state);
    }
  }
}
