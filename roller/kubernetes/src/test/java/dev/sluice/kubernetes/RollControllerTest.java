package dev.sluice.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.LogRecoveryProbe;
import dev.sluice.roller.RollLoopConfig;
import dev.sluice.roller.cluster.ClusterObserver;
import dev.sluice.roller.cluster.DesiredConfigSource;
import dev.sluice.roller.cluster.RollRunner;
import dev.sluice.roller.cluster.client.AdminClients;
import dev.sluice.roller.cluster.client.ClientSettings;
import dev.sluice.roller.verify.VerifySettings;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RollControllerTest {

  private static final String CLUSTER_ID = "c";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofHours(1);

  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
  private final RollControllerHealth health = new RollControllerHealth(now::get);

  @Test
  void shouldStayAliveWhileWaitingLongerThanLivenessTimeout() throws Exception {
    try (var apiServer = new SimApiServer();
        var cluster =
            new KubernetesRollContext(apiServer.client(), KubernetesRollContextTest.settings());
        var adminClients =
            AdminClients.open(
                "127.0.0.1:1",
                Optional.empty(),
                () -> new ClientSettings(Map.of(), Optional.empty()),
                () -> new ClientSettings(Map.of(), Optional.empty()))) {
      var controller =
          new RollController(
              createRunner(cluster, adminClients), cluster, health, health, POLL_INTERVAL, false);
      var task =
          new FutureTask<>(
              () -> {
                controller.run();
                return true;
              });
      Thread.startVirtualThread(task);
      try {
        await("the controller is idle")
            .atMost(TIMEOUT)
            .until(() -> health.status().message().equals("no nodes"));

        now.set(Instant.EPOCH.plus(POLL_INTERVAL));

        await("the controller is alive").atMost(TIMEOUT).until(health::isAlive);
      } finally {
        controller.stop("the test ended");
        task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
    }

    now.updateAndGet(time -> time.plus(RollControllerHealth.LIVENESS_TIMEOUT));
    assertThat(health.isAlive()).as("the normal timeout applies after the wait").isFalse();
  }

  @Test
  void shouldStayAliveWhileObservationsComplete() {
    now.set(Instant.EPOCH.plus(RollControllerHealth.LIVENESS_TIMEOUT));

    health.onObservation(Duration.ofMinutes(1));

    assertThat(health.isAlive()).isTrue();
  }

  /** Creates a runner that cannot refresh its nodes, so that reconciliation needs no brokers. */
  private static RollRunner createRunner(KubernetesRollContext cluster, AdminClients adminClients)
      throws Exception {
    var loaded = new AtomicBoolean();
    return new RollRunner(
        () -> {
          if (loaded.getAndSet(true)) {
            throw new IOException("no nodes");
          }
          return new ClusterObserver.Context(
              CLUSTER_ID,
              adminClients,
              cluster.platform(),
              LogRecoveryProbe.NONE,
              DesiredConfigSource.NONE,
              List.of(),
              Optional.empty(),
              TIMEOUT,
              Map.of(),
              new VerifySettings(List.of(), Optional.empty(), Optional.empty()));
        },
        new KubernetesRollStore(cluster, CLUSTER_ID),
        List.of(),
        RollPolicy.DEFAULT,
        RollLoopConfig.DEFAULT);
  }
}
