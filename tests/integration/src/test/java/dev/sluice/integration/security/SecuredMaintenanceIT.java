package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.security.SecuredProxyProcess.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Java 3.9 and 4.4 clients keep working while the proxy and the secured cluster are maintained. */
@Tag("integration")
class SecuredMaintenanceIT {

  @TempDir private Path directory;

  @Test
  void shouldResumeEveryPartitionAfterReloadAndProcessRestart() throws Exception {
    try (var cluster = SecuredCluster.start(directory, KafkaVersion.V3_9);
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

  @Tag("acceptance")
  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldLoseNothingDuringReloadsRestartsAndRoll(KafkaVersion brokerVersion) throws Exception {
    try (var cluster = SecuredCluster.start(directory, brokerVersion);
        var proxy = new SecuredProxyProcess(cluster, directory);
        var oldClient = startClient(KafkaVersion.V3_9, cluster, proxy);
        var newClient = startClient(KafkaVersion.V4_4, cluster, proxy)) {
      awaitProgress("start", oldClient, newClient);
      var dynamicConfigs = cluster.dynamicConfigs();
      try (var isr = new MinIsrMonitor(cluster.kafka())) {
        var changes = List.of(Change.values());
        for (int i = 0; i < 10; i++) {
          var change = changes.get(i % changes.size());
          proxy.reload(change);
          awaitProgress("reload with " + change, oldClient, newClient);
        }
        proxy.command("restart", "orders");
        awaitProgress("virtual cluster restart", oldClient, newClient);
        proxy.command("restart", "orders", "--close-connections");
        awaitProgress("virtual cluster restart with closed connections", oldClient, newClient);
        for (var signal : List.of("TERM", "KILL", "TERM", "KILL", "TERM")) {
          proxy.restartProcess(signal);
          proxy.awaitServing();
          awaitProgress("process restart with SIG" + signal, oldClient, newClient);
        }
        var roller = new SecuredRoller(cluster, directory, "roller").grantMinimumAcls();
        try (var roll = roller.start("run", "--reason", "OS patch")) {
          assertThat(roll.awaitExit(Duration.ofMinutes(6))).as(roll.output()).isZero();
        }
        assertThat(cluster.kafka().statuses())
            .as("each node restarted once")
            .allMatch(node -> node.alive() && node.startCount() == 2);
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
    long startNanos = System.nanoTime();
    for (var client : clients) {
      client.awaitProgress(step);
    }
    System.out.printf(
        "All partitions made progress %d ms after %s%n",
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos), step);
  }
}
