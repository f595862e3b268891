// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.ReloadTestHarness;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Moves a virtual cluster back and forth between two Kafka clusters while a producer is running.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("acceptance")
class ReloadByDrainIT {

  @Test
  void shouldWriteEachRecordOnceAcrossMigrations(LocalCluster kafka) throws Exception {
    try (var otherKafka = LocalCluster.start(LocalClusterConfig.combined(1));
        var harness = new ReloadTestHarness(kafka);
        var workload = new ClusterMigrationWorkload(harness, kafka, otherKafka);
        var probe = new NewConnectionProbe(workload.bootstrap())) {
      var reasons = new ArrayList<>(workload.migrateAndReturn());
      reasons.addAll(workload.migrateAndReturn());

      assertThat(reasons).allMatch(reason -> reason.contains("different Kafka cluster"));
      probe.stopAndVerify();
      workload.stopAndVerify();
    }
  }
}
