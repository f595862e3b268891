package dev.sluice.kubernetes.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommandTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** After SIGTERM, {@code read} times out with a status above 128, or fails with 1 at EOF. */
  private static final String SCRIPT =
      "trap 'stopped=1' TERM; echo ready; until [ $stopped ]; do read -t 0.1; done; read -t 0.5; [ $? -gt 128 ]";

  @TempDir private Path dir;

  @Test
  void shouldKeepStandardInputOpenDuringGracePeriod() {
    try (var command = new Command(new ProcessBuilder("bash", "-c", SCRIPT), dir.resolve("out"))) {
      await().atMost(TIMEOUT).until(() -> command.output().contains("ready"));

      command.stop(TIMEOUT);

      assertThat(command.exitCode()).hasValue(0);
    }
  }
}
