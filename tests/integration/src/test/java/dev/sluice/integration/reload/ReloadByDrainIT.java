package dev.sluice.integration.reload;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.ReloadFixtures;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Moves a virtual cluster back and forth between two Kafka clusters while a producer is running.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class ReloadByDrainIT {

  private static final String NAME = "migrating";
  private static final int RECORDS_BETWEEN_RELOADS = 300;

  @Test
  void shouldDeliverExactlyOnceAcrossFiveMigrations(LocalCluster kafka) throws Exception {
    verifyMigrations(kafka, 5);
  }

  @Test
  @Tag("acceptance")
  void shouldDeliverExactlyOnceAcrossFiftyMigrations(LocalCluster kafka) throws Exception {
    verifyMigrations(kafka, 50);
  }

  private static void verifyMigrations(LocalCluster kafka, int times) throws Exception {
    var originalConfig = EmbeddedProxy.virtualClusterConfig(NAME, kafka);
    try (var buffers = LiveBufferCounter.start();
        var otherKafka = LocalCluster.start(LocalClusterConfig.combined(1));
        var proxy = EmbeddedProxy.start(List.of(originalConfig), EmbeddedProxy.SERVE_REMAINING)) {
      proxy.awaitServing();
      ClusterMigrationWorkload.createTopic(kafka, 3);
      ClusterMigrationWorkload.createTopic(otherKafka, 1);
      var migratedConfig =
          ReloadFixtures.withBootstrapServers(
              originalConfig, EmbeddedProxy.parseEndpoints(otherKafka.bootstrapServers()));
      var bootstrap = originalConfig.gateways().getFirst().bootstrapAddress();
      var baseline = ResourceUsage.measureAfterWarmup(proxy, bootstrap, buffers);
      try (var workload =
          new ClusterMigrationWorkload(new JavaClients(proxy.bootstrapServers(NAME)))) {
        workload.awaitAcknowledged(RECORDS_BETWEEN_RELOADS);
        try (var probe = new NewConnectionProbe(bootstrap)) {
          for (int i = 0; i < times; i++) {
            var next = i % 2 == 0 ? migratedConfig : originalConfig;
            ReloadFixtures.assertMigratedUnderLoad(
                ReloadFixtures.reload(proxy.proxy(), next), NAME);
            workload.awaitAcknowledged(RECORDS_BETWEEN_RELOADS);
          }
          probe.stopAndVerify();
        }
        workload.stopAndVerify(times, kafka, otherKafka);
      } finally {
        ClusterMigrationWorkload.deleteTopic(kafka);
      }
      baseline.awaitReturnToBaseline(proxy, buffers);
    }
  }
}
