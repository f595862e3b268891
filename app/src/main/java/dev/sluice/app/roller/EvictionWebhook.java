// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import dev.sluice.app.roller.api.EvictionWebhookServer;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.kubernetes.EvictionReviewer;
import dev.sluice.roller.kubernetes.EvictionReviewer.Decision;
import dev.sluice.roller.kubernetes.KubernetesRollContext;
import dev.sluice.roller.kubernetes.RollControllerHealth;
import dev.sluice.roller.runtime.session.ManagedCluster;
import dev.sluice.roller.runtime.session.OutsideStops;
import dev.sluice.roller.runtime.session.RollSession;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the eviction webhook. It listens before it connects to Kafka, because an unreachable webhook
 * aborts a drain, and it has its own clients, so a roll cannot delay it.
 */
public final class EvictionWebhook implements AutoCloseable {

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(3);

  private static final Logger LOG = LoggerFactory.getLogger(EvictionWebhook.class);

  private final KubernetesRollContext kubernetes;
  private final EvictionReviewer reviewer;
  private final EvictionWebhookServer server;
  private final ScheduledExecutorService executor =
      Executors.newScheduledThreadPool(
          2, Thread.ofPlatform().daemon().name("eviction-webhook-", 0).factory());

  private EvictionWebhook(
      KubernetesRollContext kubernetes, EvictionReviewer reviewer, EvictionWebhookServer server) {
    this.kubernetes = kubernetes;
    this.reviewer = reviewer;
    this.server = server;
  }

  /**
   * Starts the server, and connects to Kafka in the background.
   *
   * @param rolls whether this process also rolls the cluster
   * @param health receives the state of the connections to Kafka and Kubernetes
   * @param progress receives a message whenever the reason for waiting for Kafka changes
   * @param onDecision called concurrently for each review
   * @throws IOException if the platform is not Kubernetes, or the certificate or secret is unusable
   */
  public static EvictionWebhook start(
      RollConfig config,
      EvictionWebhookServer.Config serverConfig,
      boolean rolls,
      RollControllerHealth health,
      Consumer<String> progress,
      Consumer<Decision> onDecision)
      throws IOException {
    RetryingClusterConnector.requireKubernetes(config);
    var kubernetes = new ConfiguredRollEnvironment(config).openKubernetes().orElseThrow();
    var reviewer = kubernetes.newEvictionReviewer();
    EvictionWebhookServer server;
    try {
      server =
          EvictionWebhookServer.start(
              serverConfig,
              request -> {
                var decision = reviewer.review(request);
                onDecision.accept(decision);
                return decision;
              });
    } catch (IOException | RuntimeException e) {
      reviewer.close();
      kubernetes.close();
      throw e;
    }
    var webhook = new EvictionWebhook(kubernetes, reviewer, server);
    var connector = new RetryingClusterConnector(config, health, progress);
    webhook.executor.execute(() -> webhook.run(connector, config, rolls, health));
    var _ =
        webhook.executor.scheduleWithFixedDelay(
            server::reloadCertificate, 0, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    return webhook;
  }

  /** Returns the bound port. */
  public int port() {
    return server.port();
  }

  private void run(
      RetryingClusterConnector connector,
      RollConfig config,
      boolean rolls,
      RollControllerHealth health) {
    try (var session = connector.connect()) {
      ManagedCluster cluster = session.cluster();
      var stops = new OutsideStops(cluster);
      reviewer.onConnected(
          cluster.clusterId(),
          () -> stops.observe(kubernetes.kafkaLockOwnerPrefix()),
          config.policy(),
          rolls);
      LOG.atInfo().log("Checking pod evictions for Kafka cluster {}", cluster.clusterId());
      while (true) {
        poll(session, health);
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException _) {
      // The webhook was closed.
    } catch (IOException | RuntimeException e) {
      LOG.atError().setCause(e).log("The eviction webhook failed, and denies evictions");
    }
  }

  private void poll(RollSession session, RollControllerHealth health) throws InterruptedException {
    try {
      reviewer.releaseApprovals();
      // The reviewer observes Kafka only every few minutes while no eviction is in progress.
      session.checkBrokersRespond();
      health.reportStandby("checking evictions");
    } catch (IOException e) {
      var reason = String.valueOf(e.getMessage());
      if (!reason.equals(health.status().message())) {
        LOG.atWarn().log("The eviction webhook found a problem: {}", reason);
      }
      health.reportFailure(reason);
    }
  }

  @Override
  public void close() {
    server.close();
    executor.shutdownNow();
    reviewer.close();
    kubernetes.close();
  }
}
