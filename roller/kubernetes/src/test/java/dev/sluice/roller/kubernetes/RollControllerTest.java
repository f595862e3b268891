// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.RollLoopConfig;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.ClientSettings;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import dev.sluice.roller.runtime.observe.DesiredConfigSource;
import dev.sluice.roller.runtime.observe.check.VerifySettings;
import dev.sluice.roller.runtime.observe.recovery.LogRecoveryProbe;
import dev.sluice.roller.runtime.session.ManagedCluster;
import dev.sluice.roller.runtime.session.RollRunner;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

@Tag("integration")
class RollControllerTest {

  private static final String CLUSTER_ID = "c";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofHours(1);

  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
  private final RollControllerHealth health = new RollControllerHealth(now::get);
  private final AtomicInteger nodeLoads = new AtomicInteger();

  @Test
  void shouldStayAliveWhileWaitingLongerThanLivenessTimeout() throws Throwable {
    try (var apiServer = new SimApiServer()) {
      whileControllerIsIdle(
          apiServer,
          () -> {
            now.set(Instant.EPOCH.plus(POLL_INTERVAL));

            await("the controller is alive").atMost(TIMEOUT).until(health::isAlive);
          });
    }

    now.updateAndGet(time -> time.plus(RollControllerHealth.LIVENESS_TIMEOUT));
    assertThat(health.isAlive()).as("the normal timeout applies after the wait").isFalse();
  }

  @Test
  void shouldNotWaitForNextPollWhenOnlyStatefulSetChanges() throws Throwable {
    try (var apiServer = new SimApiServer();
        var client = apiServer.client();
        var kubelet = new SimKubelet(client)) {
      kubelet.createStatefulSet("kafka", 1, "broker");
      await("the pod is ready")
          .atMost(TIMEOUT)
          .until(() -> client.pods().withName("kafka-0").isReady());
      whileControllerIsIdle(
          apiServer,
          () -> {
            // The watch's first listing causes one more reconciliation, which could hide one
            // change.
            for (String revision : List.of("second", "third")) {
              int earlierLoads = nodeLoads.get();

              kubelet.setUpdateRevision("kafka", revision);

              await("a reconciliation").atMost(TIMEOUT).until(() -> nodeLoads.get() > earlierLoads);
            }
          });
    }
  }

  private void whileControllerIsIdle(SimApiServer apiServer, Executable test) throws Throwable {
    ClientSettings.Source plaintext = () -> new ClientSettings(Map.of(), Optional.empty());
    try (var cluster =
            new KubernetesRollContext(apiServer.client(), KubernetesRollContextTest.settings());
        var adminClients =
            AdminClients.open("127.0.0.1:1", Optional.empty(), plaintext, plaintext)) {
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
        test.execute();
      } finally {
        controller.stop("the test ended");
        task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
    }
  }

  @Test
  void shouldStayAliveWhileObservationsComplete() {
    now.set(Instant.EPOCH.plus(RollControllerHealth.LIVENESS_TIMEOUT));

    health.onObservation(Duration.ofMinutes(1));

    assertThat(health.isAlive()).isTrue();
  }

  /** Creates a runner that cannot refresh its nodes, so that reconciliation needs no brokers. */
  private RollRunner createRunner(KubernetesRollContext cluster, AdminClients adminClients)
      throws Exception {
    return new RollRunner(
        new ManagedCluster(
            () -> {
              if (nodeLoads.incrementAndGet() > 1) {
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
            RollPolicy.DEFAULT),
        List.of(),
        RollLoopConfig.DEFAULT);
  }
}
