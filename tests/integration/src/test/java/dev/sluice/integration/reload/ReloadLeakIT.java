// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static dev.sluice.proxy.runtime.ConfigOverrides.withFilters;

import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.ReloadTestHarness;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** Counts the sockets, threads and buffers of the whole JVM, so no other test may be running. */
@ExtendWith(SharedClusterExtension.class)
@Isolated
@Tag("acceptance")
class ReloadLeakIT {

  @Test
  void shouldNotLeakSocketsThreadsMetricsOrBuffers(LocalCluster kafka) throws Exception {
    try (var buffers = LiveBufferCounter.start();
        var otherKafka = LocalCluster.start(LocalClusterConfig.combined(1));
        var harness = new ReloadTestHarness(kafka)) {
      var proxy = harness.proxy();
      runReloads(harness);
      var idleUsage = ResourceUsage.measureAfterWarmup(proxy, harness.bootstrap(), buffers);

      var config =
          DeliveryAudits.lightConfig(
              harness.bootstrap().toString(),
              kafka.bootstrapServers(),
              ClientSelection.parse("java-plain,java-classic"));
      try (var audit = DeliveryAudits.start(config);
          var workload = new ClusterMigrationWorkload(harness, kafka, otherKafka)) {
        audit.enterPhase(AuditPhase.EVENT);
        // Some leaks end when the client disconnects, so look for them while it is connected.
        var loadedUsage = ResourceUsage.measure(proxy, buffers);
        for (int i = 0; i < 10; i++) {
          harness.restart(RestartMode.KEEP_CONNECTIONS);
        }
        loadedUsage.awaitNotExceededUnderLoad(proxy, buffers);

        for (int round = 0; round < 3; round++) {
          runReloads(harness);
          workload.migrateAndReturn();
          DeliveryAudits.awaitProgress(audit);
        }
        workload.stopAndVerify();
        ClientImpactAssertions.assertNoWorseThanBrokerRestart(audit.finish());
      }

      idleUsage.awaitReturnToBaseline(proxy, buffers);
    }
  }

  private static void runReloads(ReloadTestHarness harness) throws Exception {
    harness.reloadInPlace();
    harness.reloadByHandover();
    harness.addAndRemoveVirtualCluster();
    harness.assertRejectedWithUnresolvableUpstream();
    harness.assertRejected(
        withFilters(harness.orders(), List.of(new FailingFilterFactory().config())),
        FailingFilterFactory.FAILURE_MESSAGE);
    harness.reloadByHandover();
  }
}
