package dev.sluice.switchover.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.switchover.protocol.InstanceState.Serve;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class InstanceStateTest {

  private static final Instant START = Instant.EPOCH;
  private static final Instant PAUSE_END = START.plus(InstanceState.MAX_PAUSE);
  private static final Instant MUCH_LATER = START.plus(Duration.ofDays(1));
  private static final ControlLog READY = ControlLog.empty("id").apply("prepared - 0 ");
  private static final ControlLog STARTED = READY.apply("started a 0 plan");
  private static final FenceLog FENCED =
      FenceLog.empty("id").apply("prepared - 0 orders").apply("fenced a 0 limits");

  private final InstanceState paused = InstanceState.UNREAD.observe(STARTED, START);

  @Test
  void shouldPauseOnceForEachAttempt() {
    var later = paused.observe(STARTED, PAUSE_END);
    var next = STARTED.apply("aborted a 0 ").apply("unfenced a 0 ").apply("started b 3 plan");

    assertThat(later.serve(PAUSE_END.minusMillis(1))).isEqualTo(Serve.PAUSE);
    assertThat(later.serve(PAUSE_END)).isEqualTo(Serve.SOURCE);
    assertThat(later.observe(next, PAUSE_END).serve(PAUSE_END)).isEqualTo(Serve.PAUSE);
  }

  @Test
  void shouldExpectFenceUntilEitherLogSaysThatItIsGone() {
    var log = STARTED.apply("aborted a 0 ");
    var aborted = paused.observe(log, START);
    assertThat(aborted.serve(START.plusSeconds(10))).isEqualTo(Serve.PAUSE);
    assertThat(aborted.mayBeFenced(MUCH_LATER)).isTrue();

    for (var open :
        List.of(
            aborted.observe(log.apply("unfenced a 0 "), START),
            paused.observe(FENCED.apply("reopened a 0 ").apply("unfenced a 0 "), START))) {
      assertThat(open.serve(START)).isEqualTo(Serve.SOURCE);
      assertThat(open.mayBeFenced(START)).as("for responses on their way").isTrue();
      assertThat(open.mayBeFenced(START.plus(InstanceState.RESPONSE_AGE))).isFalse();
    }
  }

  @Test
  void shouldIgnoreOutdatedReadAndDeletedTopic() {
    for (var read : List.of(READY, ControlLog.empty(""), ControlLog.empty("recreated"))) {
      assertThat(paused.observe(read, START)).isEqualTo(paused);
    }
  }

  @Test
  void shouldKeepCommitWhateverIsRead() {
    var committed = paused.observe(STARTED.apply("committed a 0 "), START);
    var other = ControlLog.empty("other").apply("prepared - 0 ").apply("started b 0 plan");

    assertThat(committed.observe(other, START).serve(START)).isEqualTo(Serve.TARGET);
  }

  @Test
  void shouldNotServeSourceWithClaimThatControlLogLacks() {
    var claimed = FENCED.apply("claimed a 0 ");

    assertThat(InstanceState.UNREAD.observe(READY, START).observe(claimed, START).serve(START))
        .isEqualTo(Serve.NOTHING);
    assertThat(paused.observe(claimed, START).serve(PAUSE_END)).isEqualTo(Serve.SOURCE);
  }
}
