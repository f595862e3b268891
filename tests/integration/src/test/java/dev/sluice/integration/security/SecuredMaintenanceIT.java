// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.security.SecuredProxyProcess.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Java 3.9 and 4.4 clients keep working while the proxy and the secured cluster are maintained. */
@Tag("integration")
class SecuredMaintenanceIT {

  @TempDir private Path directory;

  /** Starts its own cluster, because the shared one would idle for the rest of a CI run. */
  @Test
  void shouldResumeEveryPartitionAfterReloadAndProcessRestart() throws Exception {
    try (var cluster =
            SecuredCluster.start(
                directory,
                _ -> KafkaVersion.V3_9,
                config -> config.withProperty("broker.session.timeout.ms", "120000"));
        var proxy = new SecuredProxyProcess(cluster, directory);
        var oldClient = startClient(KafkaVersion.V3_9, cluster, proxy);
        var newClient = startClient(KafkaVersion.V4_4, cluster, proxy)) {
      awaitProgress("start", oldClient, newClient);
      proxy.reload(Change.BOOTSTRAP_SERVER_ADDED);
      awaitProgress("reload", oldClient, newClient);
      proxy.restartProcess("TERM");
      awaitProgress("process restart", oldClient, newClient);
      oldClient.stopAndVerify();
      newClient.stopAndVerify();
    }
  }

  @Test
  @Tag("acceptance")
  void shouldLoseNothingDuringReloadsRestartsAndRollOfMixedVersions() throws Exception {
    try (var cluster =
            SecuredCluster.start(
                directory,
                id -> id == 2 ? KafkaVersion.V3_9 : KafkaVersion.V4_4,
                UnaryOperator.identity());
        var proxy = new SecuredProxyProcess(cluster, directory);
        var oldClient = startClient(KafkaVersion.V3_9, cluster, proxy);
        var newClient = startClient(KafkaVersion.V4_4, cluster, proxy)) {
      awaitProgress("start", oldClient, newClient);
      assertThat(cluster.kafka().node(1).logFile()).content().contains("Kafka version: 4.4");
      assertThat(cluster.kafka().node(2).logFile()).content().contains("Kafka version: 3.9");
      var dynamicConfigs = cluster.dynamicConfigs();
      try (var isr = new MinIsrMonitor(cluster.kafka())) {
        for (var change : Change.values()) {
          proxy.reload(change);
          awaitProgress("reload with " + change, oldClient, newClient);
        }
        proxy.command("restart", "orders");
        awaitProgress("virtual cluster restart", oldClient, newClient);
        proxy.command("restart", "orders", "--close-connections");
        awaitProgress("virtual cluster restart with closed connections", oldClient, newClient);
        for (var signal : List.of("TERM", "KILL")) {
          proxy.restartProcess(signal);
          proxy.awaitServing();
          awaitProgress("process restart with SIG" + signal, oldClient, newClient);
        }
        var roller = new SecuredRoller(cluster, directory, "roller").grantRunAcls();
        try (var roll = roller.start("run", "--reason", "OS patch", "--node", "1,2")) {
          assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        }
        assertThat(cluster.kafka().statuses())
            .as("brokers 1 and 2 restarted once")
            .allMatch(node -> node.alive() && node.startCount() == (node.id() <= 2 ? 2 : 1));
        awaitProgress("roll", oldClient, newClient);
        assertThat(isr.pollCount()).isPositive();
        assertThat(isr.underMinIsrPartitions()).isEmpty();
      }
      oldClient.stopAndVerify();
      newClient.stopAndVerify();
      assertThat(cluster.dynamicConfigs()).isEqualTo(dynamicConfigs);
    }
  }

  private VerifiableClientProcess startClient(
      KafkaVersion version, SecuredCluster cluster, SecuredProxyProcess proxy) throws Exception {
    proxy.awaitServing();
    return new VerifiableClientProcess(version, cluster, proxy.bootstrapServers(), directory);
  }

  private static void awaitProgress(String step, VerifiableClientProcess... clients)
      throws IOException {

    for (var client : clients) {
      client.awaitProgress(step);
    }
  }
}
