package dev.sluice.app.run;

import static java.util.Objects.requireNonNull;

import dev.sluice.app.configuration.RollConfiguration;
import dev.sluice.app.configuration.RollConfiguration.Owner;
import dev.sluice.app.management.ControllerHealth;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Connects to a Kafka cluster, retrying indefinitely.
 *
 * <p>The roll controller may start before the cluster does, and exiting would cause a crash loop.
 * It reports itself alive but not ready while it waits. Not thread-safe.
 */
public final class RetryingConnector {

  /** Delay between attempts, each of which can take up to 30 seconds. */
  static final Duration BETWEEN_ATTEMPTS = Duration.ofSeconds(2);

  private final RollConfiguration configuration;
  private final ControllerHealth health;
  private final Consumer<String> said;
  private String last = "";

  /**
   * Creates a connector.
   *
   * @param said receives a message whenever the reason for waiting changes
   */
  public RetryingConnector(
      RollConfiguration configuration, ControllerHealth health, Consumer<String> said) {
    this.configuration = configuration;
    this.health = health;
    this.said = said;
  }

  /**
   * Blocks until the cluster is reachable.
   *
   * @throws IOException if the platform is not Kubernetes
   */
  public RollRunner await() throws IOException, InterruptedException {
    if (!(configuration.platform() instanceof Owner.Pods)) {
      throw RollController.noPods("servers that are no pods");
    }
    health.failed("waits for the cluster: asks who it is");
    while (true) {
      try {
        return RollRunner.open(configuration);
      } catch (IOException e) {
        waits(requireNonNull(String.valueOf(e.getMessage())));
      }
      Thread.sleep(BETWEEN_ATTEMPTS);
    }
  }

  private void waits(String why) {
    health.failed("waits for the cluster: " + why);
    if (!why.equals(last)) {
      said.accept("Waits for the cluster: " + why);
      last = why;
    }
  }
}
