// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.proxy.runtime.cluster.ConfigSection;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Automatic and advertised ports of {@code portIdentifiesNode} gateways. */
class NodePortConfigTest {

  private static final String LOCAL = "bootstrapAddress: 'localhost:9192'";
  private static final String RANGES = ", nodeIdRanges: [ { name: all, start: 1, end: 3 } ]";

  private final ProxyConfigLoader loader =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

  @ParameterizedTest
  @CsvSource({"9256, 63", "9202, 9", "9196, 3"})
  void shouldRequirePortCountThatWouldGrowIfNextGatewayWereRemoved(int nextPort, int room) {
    var next = "bootstrapAddress: 'localhost:" + nextPort + "'";
    for (var result : List.of(load(LOCAL, next), load(next, LOCAL))) {
      assertThat(result).isInstanceOf(Result.Rejected.class);
      assertThat(result.issues()).singleElement().asString().contains("nodePortCount to " + room);
    }
    assertThat(cluster(LOCAL + ", nodePortCount: " + room, next).gateways())
        .extracting(GatewayConfig::nodePortCount)
        .containsExactly((long) room, 64L);
  }

  @ParameterizedTest
  @CsvSource({"9180, 9", "9082, 9", "65530, 5"})
  void shouldEndDefaultPortsBeforeManagementPortLocalBrokerAndHighestPort(int port, long expected) {
    var gateway = cluster("bootstrapAddress: 'localhost:" + port + "'").gateways().getFirst();
    assertThat(gateway.nodePortCount()).isEqualTo(expected);
  }

  @Test
  void shouldRejectExplicitPortCountThatOverlapsAnotherGateway() {
    assertThat(load(LOCAL + ", nodePortCount: 10", "bootstrapAddress: 'localhost:9202'").issues())
        .extracting(ConfigIssue::message)
        .singleElement()
        .asString()
        .startsWith("port 9202 is used by both");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "advertisedBootstrapAddress: 'k8s:31330' | k8s:31330 | k8s:31332",
        "advertisedNodeStartPort: 31331 | localhost:9192 | localhost:31332",
        "advertisedBootstrapAddress: 'k8s:443', advertisedNodeStartPort: 500 | k8s:443 | k8s:501"
      })
  void shouldAdvertiseMappedPorts(String keys, String bootstrap, String broker) {
    var gateway = cluster(LOCAL + RANGES + ", bindAddress: 0.0.0.0, " + keys).gateways().getFirst();
    var mapping = new NodeAddressMapping(gateway);
    assertThat(gateway.advertisedBootstrapAddress()).hasToString(bootstrap);
    assertThat(mapping.advertisedAddress(2)).hasToString(broker);
    assertThat(mapping.ports().keySet()).containsExactly(9192, 9193, 9194, 9195);
  }

  @Test
  void shouldTreatChangedAdvertisedPortAsGatewayChange() {
    var before = cluster(LOCAL + RANGES);
    var after = cluster(LOCAL + RANGES + ", advertisedNodeStartPort: 500");
    assertThat(ConfigSection.differences(before, after)).containsExactly(ConfigSection.GATEWAYS);
  }

  @Test
  void shouldAcceptHighestNodeIdInRange() {
    var range = ", nodeIdRanges: [ { name: all, start: 2147483646, end: 2147483647 } ]";
    var mapping = new NodeAddressMapping(cluster(LOCAL + range).gateways().getFirst());
    assertThat(mapping.advertisedAddress(Integer.MAX_VALUE)).hasToString("localhost:9194");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "nodePortCount: 3" + RANGES + " | cannot be combined with nodeIdRanges",
        "advertisedNodeStartPort: 65534" + RANGES + " | 3 nodes need ports 65534 to 65536",
        "advertisedBootstrapAddress: '0.0.0.0:9192' | cannot advertise a wildcard address",
        "advertisedNodeStartPort: 31331 | if fewer are published, set nodePortCount"
      })
  void shouldReportInconsistentPorts(String keys, String message) {
    assertThat(load(LOCAL + ", " + keys).issues())
        .extracting(ConfigIssue::message)
        .singleElement()
        .asString()
        .contains(message);
  }

  private VirtualClusterConfig cluster(String... gateways) {
    var result = load(gateways);
    assertThat(result.issues()).isEmpty();
    return ((Result.Accepted) result).config().proxy().virtualClusters().getFirst();
  }

  private Result load(String... gateways) {
    var yaml =
        new StringBuilder(
            """
            virtualClusters:
              - name: orders
                targetCluster: { bootstrapServers: "localhost:9092" }
                gateways:
            """);
    for (int i = 0; i < gateways.length; i++) {
      yaml.append("      - { name: g%d, portIdentifiesNode: { %s } }\n".formatted(i, gateways[i]));
    }
    return loader.load(yaml.toString(), Path.of(""));
  }
}
