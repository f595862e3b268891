// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.roller.kubernetes.RollControllerHealth;
import dev.sluice.roller.runtime.session.RollSession;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Connects to a Kafka cluster, retrying indefinitely.
 *
 * <p>The roll controller may start before the cluster does, and exiting would cause a crash loop.
 * It reports itself alive but not ready while it waits. Not thread-safe.
 */
public final class RetryingClusterConnector {

  /** Delay between attempts, each of which can take up to 30 seconds. */
  static final Duration RETRY_BACKOFF = Duration.ofSeconds(2);

  private final RollConfig config;
  private final RollControllerHealth health;
  private final Consumer<String> progress;
  private String lastReason = "";

  /**
   * Creates a connector.
   *
   * @param progress receives a message whenever the reason for waiting changes
   */
  public RetryingClusterConnector(
      RollConfig config, RollControllerHealth health, Consumer<String> progress) {
    this.config = config;
    this.health = health;
    this.progress = progress;
  }

  /**
   * Blocks until the cluster is reachable.
   *
   * @throws IOException if the platform is not Kubernetes
   */
  public RollSession connect() throws IOException, InterruptedException {
    requireKubernetes(config);
    health.reportFailure("waiting for the cluster: fetching the cluster ID");
    while (true) {
      try {
        return ConfiguredRollEnvironment.openSession(config);
      } catch (IOException e) {
        reportWaiting(String.valueOf(e.getMessage()));
      }
      Thread.sleep(RETRY_BACKOFF);
    }
  }

  static void requireKubernetes(RollConfig config) throws IOException {
    if (!(config.platform() instanceof PlatformConfig.Kubernetes)) {
      throw new IOException(
          "'roll serve' requires platform.kubernetes. Use 'roll run' on other platforms.");
    }
  }

  private void reportWaiting(String reason) {
    health.reportFailure("waiting for the cluster: " + reason);
    if (!reason.equals(lastReason)) {
      progress.accept(
          "Waiting for the cluster at " + config.kafka().bootstrapServers() + ": " + reason);
      lastReason = reason;
    }
  }
}
