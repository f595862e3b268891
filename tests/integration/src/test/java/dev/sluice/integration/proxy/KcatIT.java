// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests librdkafka through the proxy, using kcat. */
@ExtendWith(SharedClusterExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class KcatIT {

  private static final int RECORDS = 500;

  private EmbeddedProxy proxy;

  @BeforeAll
  void startProxy(LocalCluster kafka) {
    assumeTrue(Subprocess.findOnPath("kcat").isPresent(), "kcat is not installed");
    proxy = EmbeddedProxy.startFor(kafka, "orders");
  }

  @AfterAll
  void stopProxy() {
    if (proxy != null) {
      proxy.close();
    }
  }

  @Test
  void shouldListBrokersAtGatewayAddresses() throws Exception {
    int nodeStartPort =
        proxy
            .proxy()
            .virtualCluster("orders")
            .orElseThrow()
            .config()
            .gateways()
            .getFirst()
            .nodeStartPort();
    var listing = kcat("", "-L");
    assertThat(listing.exitStatus()).isZero();
    assertThat(listing.output())
        .contains("3 brokers:")
        .contains("broker 1 at 127.0.0.1:" + nodeStartPort)
        .contains("broker 2 at 127.0.0.1:" + (nodeStartPort + 1))
        .contains("broker 3 at 127.0.0.1:" + (nodeStartPort + 2));
  }

  @Test
  void shouldConsumeAllRecordsInGroup() throws Exception {
    var topic = new JavaClients(proxy.bootstrapServers("orders")).createTopic();
    var lines = IntStream.range(0, RECORDS).mapToObj(i -> "v" + i).collect(Collectors.toList());
    assertThat(kcat(String.join("\n", lines) + "\n", "-P", "-t", topic).exitStatus()).isZero();
    var consumed =
        kcat(
            "",
            "-q",
            "-X",
            "auto.offset.reset=earliest",
            "-c",
            Integer.toString(RECORDS),
            "-G",
            topic,
            topic);
    assertThat(consumed.exitStatus()).as(consumed.output()).isZero();
    assertThat(consumed.output().lines().toList()).containsExactlyInAnyOrderElementsOf(lines);
  }

  private Subprocess kcat(String input, String... arguments) throws InterruptedException {
    var command = new ArrayList<>(List.of("kcat", "-b", proxy.bootstrapServers("orders")));
    command.addAll(List.of(arguments));
    return Subprocess.run(command, input);
  }
}
