// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drains brokers that Kubernetes recreates only while all lower pods are ready. */
@RequiresKubernetes
class OrderedReadyIT {
  @TempDir private Path dir;

  /** One broker is enough for min ISR, so only the order of the pods can deny an eviction. */
  @Test
  void shouldKeepBrokerThatKubernetesWouldNotRecreateUnlessItsVolumeIsTied() throws Exception {
    try (var kubernetes = new TestKubernetes();
        var kafka = KafkaStatefulSets.ordered(kubernetes)) {
      var roller = new RollerRelease(kubernetes, dir);
      roller.apply(kafka, "replicaCount: 1\nnodeSelector: { topology.kubernetes.io/zone: zone-3 }");
      try (var traffic =
          CheckedTraffic.start(KafkaStatefulSets.SECURE_SERVERS, kafka.clientConfig("orders-1"))) {
        lowerMinIsrOfEveryTopic(kafka.admin());
        // Kafka exits at startup while this directory is there.
        Path foreignLog =
            Files.createDirectory(kafka.volume("broker-0").resolve("kafka/not-a-log"));
        kubernetes.signalContainer("broker-0", "TERM");
        roller.awaitStatus("idle", "node 0 is not running");

        try (var moving = Drain.ofPod(kubernetes, "broker-1")) {
          moving.awaitDenial("broker-1", ".*OrderedReady.*broker-0");
          try (var tied = Drain.ofPod(kubernetes, "broker-2")) {
            tied.awaitSuccess();
          }
          kubernetes.kubectl("uncordon", "node-2");
          assertThat(kafka.creationCounts())
              .as("Kubernetes does not recreate broker-2")
              .containsOnly(1);

          Files.delete(foreignLog);
          kubernetes.kubectl("delete", "pod", "broker-0");
          moving.awaitSuccess();
        }
        kafka.awaitReady();
        traffic.assertNoWorseThanBrokerRestart();
      }
      assertThat(roller.haltMessages()).isEmpty();
    }
  }

  private static void lowerMinIsrOfEveryTopic(Admin admin) throws Exception {
    var change =
        List.of(
            new AlterConfigOp(
                new ConfigEntry("min.insync.replicas", "1"), AlterConfigOp.OpType.SET));
    for (String topic : JavaClients.getResult(admin.listTopics().names())) {
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
      JavaClients.getResult(admin.incrementalAlterConfigs(Map.of(resource, change)).all());
    }
  }
}
