package dev.sluice.app.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.config.RollConfigLoader;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RollSessionTest {

  @Test
  void shouldCloseClientsWhenInterruptedWhileConnecting() {
    var result =
        new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty())
            .load(
                """
    platform: { process: { dir: kafka } }
    kafka:
      bootstrapServers: "127.0.0.1:1"
      properties: { client.id: interrupted-session }
    """,
                Path.of("/etc/roll"));
    var config = ((RollConfigLoader.Result.Accepted) result).config();

    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> RollSession.open(config)).isInstanceOf(InterruptedException.class);
    } finally {
      var _ = Thread.interrupted();
    }

    await()
        .untilAsserted(
            () ->
                assertThat(Thread.getAllStackTraces().keySet())
                    .noneMatch(thread -> thread.getName().endsWith("interrupted-session")));
  }
}
