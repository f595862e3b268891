// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.config.RollConfigLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class RollSessionTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void shouldCloseClientsWhenInterruptedWhileConnecting(@TempDir Path dir) throws Exception {
    Files.writeString(dir.resolve("client.properties"), "client.id=interrupted-session");
    var result =
        new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty())
            .load(
                """
    platform: { command: { status: [a], restart: [b] } }
    kafka:
      bootstrapServers: "127.0.0.1:1"
      propertiesFile: client.properties
    """,
                dir);
    var config = ((RollConfigLoader.Result.Accepted) result).config();

    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> ConfiguredRollEnvironment.openSession(config))
          .isInstanceOf(InterruptedException.class);
    } finally {
      var _ = Thread.interrupted();
    }

    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(Thread.getAllStackTraces().keySet())
                    .noneMatch(thread -> thread.getName().endsWith("interrupted-session")));
  }

  @Test
  void shouldCloseClientsWhenKubernetesClientCannotBeCreated(@TempDir Path dir) throws Exception {
    Files.writeString(dir.resolve("client.properties"), "client.id=invalid-kubeconfig");
    var result =
        new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty())
            .load(
                """
    platform: { kubernetes: { pods: [ { labels: { app: kafka }, roles: [broker] } ] } }
    kafka:
      bootstrapServers: "127.0.0.1:1"
      propertiesFile: client.properties
    """,
                dir);
    var config = ((RollConfigLoader.Result.Accepted) result).config();

    System.setProperty(
        "kubeconfig", Files.writeString(dir.resolve("config"), "clusters: [").toString());
    try {
      assertThatThrownBy(() -> ConfiguredRollEnvironment.openSession(config))
          .isInstanceOf(RuntimeException.class);
    } finally {
      System.clearProperty("kubeconfig");
    }

    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(Thread.getAllStackTraces().keySet())
                    .noneMatch(thread -> thread.getName().endsWith("invalid-kubeconfig")));
  }
}
