package dev.sluice.app.proxy.config;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import java.util.Optional;
import java.util.List;
import org.junit.jupiter.params.provider.CsvSource;
import dev.sluice.app.config.ConfigSchema;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.proxy.config.ProxyConfigLoader.Accepted;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;

/** Tests the settings that decide who can connect to a gateway. */
class GatewayAccessConfigTest {

  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          localhost:9192 | [::1]:9192             | true
          localhost:9192 | [0:0:0:0:0:0:0:1]:9192 | true
          localhost:9192 | 127.0.0.1:9192         | true
          localhost:9192 | a.localhost:9192       | true
          localhost:9192 | proxy.example:9192     | true
          localhost:9192 | 127.0.0.2:9192         | false
          127.0.0.1:9192 | [::1]:9192             | false
          """)
  void shouldDetectPortConflictsOnLoopback(String first, String second, boolean conflict) {
    var issues = issues(config("", portGateway("a", first, ""), portGateway("b", second, "")));

    assertThat(issues)
        .filteredOn(issue -> issue.contains("port 9192 is used by both"))
        .hasSize(conflict ? 1 : 0);
  }

  @Test
  void shouldDetectConflictWithManagementPortOnIpv6Loopback() {
    var management = "management: { bindAddress: '::1', port: 9192 }";

    assertThat(issues(config(management, portGateway("a", "localhost:9192", ""))))
        .singleElement()
        .asString()
        .contains("the management API");
  }

  @Test
  void shouldNotShareSniPortBetweenLoopbackAndAllInterfaces() {
    assertThat(load(config("", sniGateway("a.localhost"), sniGateway("b.localhost"))))
        .isInstanceOf(Accepted.class);
    assertThat(issues(config("", sniGateway("a.localhost"), sniGateway("b.example"))))
        .anyMatch(issue -> issue.contains("must have the same bindAddress"));
  }

  @Test
  void shouldWarnIfLoopbackGatewayAdvertisesAnotherHost() {
    var gateway = portGateway("a", "localhost:9192", ", advertisedBrokerAddressPattern: a.example");

    assertThat(issues(config("", gateway)))
        .singleElement()
        .asString()
        .contains("warning", "listens only on loopback", "a.example", "bindAddress");
    assertThat(issues(config("", gateway.replace("a.example", "a.example, bindAddress: 0.0.0.0"))))
        .isEmpty();
  }

  private static String portGateway(String name, String address, String settings) {
    return "name: %s, portIdentifiesNode: { bootstrapAddress: '%s'%s }"
        .formatted(name, address, settings);
  }

  private static String sniGateway(String host) {
    return ("name: %1$s, tls: { key: { storeFile: a.p12 } }, sniHostIdentifiesNode: {"
            + " bootstrapAddress: '%1$s:9443', advertisedBrokerAddressPattern: 'b$(nodeId).%1$s' }")
        .formatted(host);
  }

  private static String config(String root, String... gateways) {
    return """
        %s
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "kafka-0:9092" }
            gateways: [ { %s } ]
        """
        .formatted(root, String.join(" }, { ", gateways));
  }

  private List<String> issues(String text) {
    return load(text).issues().stream().map(issue -> issue.format("f")).toList();
  }

  private Result load(String text) {
    return new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty()).load(text, dir);
  }
}
