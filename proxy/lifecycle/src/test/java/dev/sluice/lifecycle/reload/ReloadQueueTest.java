package dev.sluice.lifecycle.reload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests that reloads run one at a time and only the newest one waits. */
class ReloadQueueTest {

  @Test
  void shouldStartFirstReloadImmediately() {
    assertThat(ReloadQueue.EMPTY.submit(1).toStart()).hasValue(1);
  }

  @Test
  void shouldQueueSecondReloadUntilFirstCompletes() {
    var waiting = ReloadQueue.EMPTY.submit(1).queue().submit(2);

    assertThat(waiting.toStart()).isEmpty();
    assertThat(waiting.superseded()).isEmpty();
    assertThat(waiting.queue().complete().toStart()).hasValue(2);
  }

  @Test
  void shouldSupersedeWaitingReload() {
    var third = ReloadQueue.EMPTY.submit(1).queue().submit(2).queue().submit(3);

    assertThat(third.superseded()).isEqualTo(OptionalLong.of(2));
    assertThat(third.queue().complete().toStart()).hasValue(3);
  }

  @Test
  void shouldBeEmptyAfterLastReloadCompletes() {
    assertThat(ReloadQueue.EMPTY.submit(1).queue().complete().queue()).isEqualTo(ReloadQueue.EMPTY);
  }
}
