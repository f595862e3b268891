package dev.sluice.switchover.command.copy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.switchover.command.compare.InMemoryLog;
import dev.sluice.switchover.command.compare.LogComparison;
import dev.sluice.switchover.protocol.CopyProgress;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CopyTrackerTest {

  private final CopyTracker tracker = new CopyTracker();

  @Test
  void shouldTakeTimeLeftFromHowFastMirrorGains() {
    assertThat(add(0, 1_000, 1_000).secondsLeft()).isEqualTo(-1);

    var progress = add(10, 1_100, 800);

    assertThat(progress).isEqualTo(new CopyProgress(300_000, 1_100_000, 30_000, 40));
    assertThat(progress.describe()).isEqualTo("300.0 kB of 1.1 MB, 30.0 kB/s, about 40s left");
    assertThat(tracker.hasEnded()).isFalse();
  }

  @Test
  void shouldEndWhenOnlyMarkerIsLeft() {
    add(0, 1_000, 1);

    assertThat(tracker.hasEnded()).isTrue();
  }

  @Test
  void shouldOutlastStallOfLongCopyButNotForever() {
    add(0, 1_000_000, 1_000_000);
    add(86_400, 1_000_000, 500_000);
    add(86_400 + 300, 1_000_000, 500_000);
    assertThat(tracker.hasEnded()).isFalse();

    add(86_400 + 601, 1_000_000, 500_000);
    assertThat(tracker.hasEnded()).isTrue();
  }

  private CopyProgress add(int seconds, long offsets, long behind) {
    return tracker.add(
        Duration.ofSeconds(seconds),
        Map.of(InMemoryLog.PARTITION, new LogComparison.Lag(offsets, behind)),
        Map.of(InMemoryLog.PARTITION, offsets * 1_000));
  }
}
