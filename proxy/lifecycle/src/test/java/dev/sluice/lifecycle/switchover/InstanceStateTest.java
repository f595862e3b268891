package dev.sluice.lifecycle.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.switchover.InstanceState.Serve;
import dev.sluice.lifecycle.switchover.Markers.Attempt;
import dev.sluice.lifecycle.switchover.Markers.State;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class InstanceStateTest {

  private static final Instant START = Instant.EPOCH;
  private static final Instant PAUSE_END = START.plus(InstanceState.MAX_PAUSE);

  private final InstanceState paused =
      InstanceState.UNREAD.observe(new Attempt(2, State.UNDECIDED), START);

  @Test
  void shouldServeNothingBeforeFirstRead() {
    assertThat(InstanceState.UNREAD.serve(START)).isEqualTo(Serve.NOTHING);
    assertThat(InstanceState.UNREAD.attemptToRead()).isEqualTo(1);
    assertThat(InstanceState.UNREAD.observe(new Attempt(1, State.NOT_STARTED), START).serve(START))
        .isEqualTo(Serve.SOURCE);
  }

  @Test
  void shouldPauseOnceForEachAttempt() {
    var later = paused.observe(new Attempt(2, State.UNDECIDED), PAUSE_END);

    assertThat(later.serve(PAUSE_END.minusMillis(1))).isEqualTo(Serve.PAUSE);
    assertThat(later.serve(PAUSE_END)).isEqualTo(Serve.SOURCE);
    assertThat(later.observe(new Attempt(3, State.UNDECIDED), PAUSE_END).serve(PAUSE_END))
        .isEqualTo(Serve.PAUSE);
    assertThat(later.observe(new Attempt(2, State.COMMITTED), PAUSE_END).serve(PAUSE_END))
        .isEqualTo(Serve.TARGET);
  }

  @Test
  void shouldGiveCommandTimeToRemoveFenceAfterAbort() {
    var next = new Attempt(3, State.NOT_STARTED);
    var aborted = paused.observe(next, START);

    assertThat(aborted.serve(START)).isEqualTo(Serve.PAUSE);
    assertThat(aborted.serve(START.plus(InstanceState.PAUSE_AFTER_ABORT))).isEqualTo(Serve.SOURCE);
    assertThat(paused.observe(next, PAUSE_END).serve(PAUSE_END)).isEqualTo(Serve.SOURCE);
  }

  @Test
  void shouldIgnoreStaleRead() {
    assertThat(paused.observe(new Attempt(2, State.NOT_STARTED), START)).isEqualTo(paused);
    assertThat(paused.observe(new Attempt(1, State.UNDECIDED), START)).isEqualTo(paused);
  }

  @Test
  void shouldKeepCommitWhateverIsRead() {
    for (var commit : List.of(State.COMMITTED, State.COMMITTED_WITH_OTHER_MAP)) {
      var committed = paused.observe(new Attempt(2, commit), START);
      assertThat(committed.serve(Instant.MAX))
          .isEqualTo(commit == State.COMMITTED ? Serve.TARGET : Serve.NOTHING);
      for (var read : State.values()) {
        assertThat(committed.observe(new Attempt(2, read), START)).isEqualTo(committed);
        assertThat(committed.observe(new Attempt(3, read), START)).isEqualTo(committed);
      }
    }
  }
}
