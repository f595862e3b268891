// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.roller.kubernetes.RollControllerHealth;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class RetryingClusterConnectorTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final RollControllerHealth health = new RollControllerHealth(Clock.systemUTC());
  private final List<String> messages = new CopyOnWriteArrayList<>();

  @Test
  void shouldStayAliveButNotReadyWhileHostIsUnresolvable() throws Exception {
    var connector =
        createConnector(
            """
            platform: { kubernetes: { pods: [ { labels: { app: kafka }, roles: [broker] } ] } }
            kafka: { bootstrapServers: "kafka.invalid:9092" }
            """);
    var thread = Thread.ofVirtual().start(() -> connectUntilInterrupted(connector));
    try {
      await("the wait reason is reported").atMost(TIMEOUT).until(() -> !messages.isEmpty());

      assertThat(messages)
          .containsExactly(
              "Waiting for the cluster at kafka.invalid:9092: Cannot create the Kafka Admin client for the brokers: No resolvable bootstrap urls given in bootstrap.servers");
      assertThat(health.isAlive()).isTrue();
      assertThat(health.status().healthy()).isFalse();
      assertThat(health.status().message()).startsWith("waiting for the cluster: Cannot create");
      assertThat(thread.isAlive()).isTrue();
    } finally {
      thread.interrupt();
      assertThat(thread.join(TIMEOUT)).as("the thread terminated").isTrue();
    }
  }

  @Test
  void shouldFailImmediatelyWhenPlatformIsNotKubernetes() {
    var connector =
        createConnector(
            """
            platform: { command: { status: [a], restart: [b] } }
            kafka: { bootstrapServers: "kafka.invalid:9092" }
            """);

    assertThatThrownBy(connector::connect)
        .isInstanceOf(IOException.class)
        .hasMessage(
            "'roll serve' requires platform.kubernetes. Use 'roll run' on other platforms.");
  }

  private static void connectUntilInterrupted(RetryingClusterConnector connector) {
    try (var _ = connector.connect()) {
      throw new AssertionError("Unexpectedly connected to kafka.invalid");
    } catch (IOException e) {
      throw new AssertionError(e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private RetryingClusterConnector createConnector(String text) {
    var result =
        new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty())
            .load(text, Path.of("/etc/roll"));
    RollConfig config = ((RollConfigLoader.Result.Accepted) result).config();
    return new RetryingClusterConnector(config, health, messages::add);
  }
}
