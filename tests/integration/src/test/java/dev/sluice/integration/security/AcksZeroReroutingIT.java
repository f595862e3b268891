// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.integration.fixture.Subprocess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests an {@code acks=0} producer that reconnects with queued records to a proxy that does not
 * know the broker addresses yet.
 */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class AcksZeroReroutingIT {

  private static final int RECORDS = 20;
  private static final int MAX_OUTAGES = 10;

  /** Fills one of the blocks in which kcat reads its input, so that it is sent at once. */
  private static final String LINE = "v".repeat(1023) + "\n";

  /** Its leader is not the proxy's bootstrap server. */
  private final TopicPartition partition = new TopicPartition("events-" + UUID.randomUUID(), 1);

  @TempDir private Path directory;

  @BeforeAll
  static void assumeKcatInstalled() {
    assumeTrue(Subprocess.findOnPath("kcat").isPresent(), "kcat is not installed");
  }

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldDeliverRecordsQueuedDuringOutage(KafkaVersion version, SharedSecuredClusters clusters)
      throws Exception {
    var cluster = clusters.get(version);
    var user = cluster.newUser();
    var topic = partition.topic();
    try (var proxy = new SecuredProxyProcess(cluster, directory);
        var consumer =
            new JavaClients(cluster.bootstrapServers())
                .consumer(topic, Map.copyOf(cluster.clientConfig(user)))) {
      cluster.createTopic(topic);
      cluster.allow(user, SecuredCluster.topic(topic), AclOperation.WRITE, AclOperation.READ);
      cluster.allow(user, SecuredCluster.group(topic), AclOperation.READ);
      consumer.assign(List.of(partition));
      proxy.awaitServing();

      var kcat = startKcat(cluster, proxy, user);
      try {
        produce(kcat);
        assertDelivered(consumer, "before the first outage");
        // The proxy does not reroute if kcat happens to fetch metadata before it produces.
        for (int outage = 1; outage <= 2 || !proxy.output().contains("rerouted"); outage++) {
          assertThat(outage).as("outages without rerouting").isLessThanOrEqualTo(MAX_OUTAGES);
          proxy.command("drain", "orders");
          produce(kcat);
          if (outage == 1) {
            proxy.restartProcess("TERM");
          } else {
            proxy.command("start", "orders");
          }
          assertDelivered(consumer, "after outage " + outage);
        }

      } finally {
        kcat.destroyForcibly();
      }
    }
  }

  private static void produce(Process kcat) throws IOException {
    kcat.getOutputStream().write(LINE.repeat(RECORDS).getBytes(StandardCharsets.UTF_8));
    kcat.getOutputStream().flush();
  }

  private static void assertDelivered(Consumer<String, String> consumer, String when) {
    assertThat(JavaClients.consume(consumer, RECORDS).size())
        .as("records delivered %s", when)
        .isEqualTo(RECORDS);
  }

  private Process startKcat(SecuredCluster cluster, SecuredProxyProcess proxy, String user)
      throws IOException {
    var command = new ArrayList<>(List.of("kcat", "-P", "-E", "-b", proxy.bootstrapServers()));
    command.addAll(List.of("-t", partition.topic(), "-p", Integer.toString(partition.partition())));
    List.of(
            "acks=0",
            "reconnect.backoff.ms=10",
            "reconnect.backoff.max.ms=10",
            "security.protocol=SASL_SSL",
            "ssl.ca.location=" + cluster.caCertificate(),
            "sasl.mechanisms=PLAIN",
            "sasl.username=" + user,
            "sasl.password=" + SecuredCluster.PASSWORD)
        .forEach(setting -> command.addAll(List.of("-X", setting)));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("kcat.log").toFile())
        .start();
  }
}
