// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.proxy.runtime.config.ConfigHash;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          required                                          | must be a mapping such as { mode: required
          { mode: allowed }                                 | requires the addresses of the load balancers
          { mode: allowed, trustedSenders: [] }             | requires the addresses of the load balancers
          { mode: allowed, trustedSenders: 10.0.0.1 }       | must be a list of IP addresses
          { mode: allowed, trustedSenders: { a: b } }       | must be a list of IP addresses
          { mode: allowed, trustedSenders: [ 10 ] }         | must be an IP address or a CIDR range
          { mode: allowed, trustedSenders: [ lb.example ] } | must be an IP address or a CIDR range
          { mode: allowed, trustedSenders: [ 10.0.0.0/33 ] } | must be an IP address or a CIDR range
          """)
  void shouldRejectProxyProtocolWithoutValidSenders(String value, String message) {
    var gateway = portGateway("a", "localhost:9192", "");
    var setting = "proxyProtocol: " + value;
    for (var text : List.of(config(setting, gateway), config("", gateway + ", " + setting))) {
      assertThat(load(text)).isNotInstanceOf(Accepted.class);
      assertThat(issues(text)).singleElement().asString().contains(message);
    }
  }

  @Test
  void shouldInheritTrustedSendersAndNoticeTheirChange() {
    var gateway = portGateway("a", "localhost:9192", "") + ", proxyProtocol: { mode: required }";
    var text =
        config("proxyProtocol: { mode: disabled, trustedSenders: [ 10.0.0.0/8, '::1' ] }", gateway);

    assertThat(proxy(text).virtualClusters().getFirst().gateways().getFirst().trustedSenders())
        .hasToString("[0:0:0:0:0:0:0:1/128, 10.0.0.0/8]");
    assertChanged(text, text.replace("/8", "/9"));
    assertThat(issues(text.replace("/8", "/0")))
        .singleElement()
        .asString()
        .contains("trusts every sender");
  }

  @Test
  void shouldWatchCrlFilesAndNoticeTheirChange() throws IOException {
    var crl = Files.writeString(dir.resolve("a.crl"), "first");
    var gateway = portGateway("a", "localhost:9192", "");
    var trust = "trust: { storeFile: ca.pem, crlFile: a.crl }";
    for (var text :
        List.of(
            config("", gateway + ", tls: { key: { storeFile: a.p12 }, " + trust + " }"),
            config("", gateway).replace("9092\"", "9092\", tls: { " + trust + " }"))) {
      assertChanged(text, text.replace(", crlFile: a.crl", ""));
      assertThat(((Accepted) load(text)).config().referencedFiles()).containsKey(crl);
      var before = clusterOf(text);
      Files.writeString(crl, text);
      assertThat(clusterOf(text)).isNotEqualTo(before);
    }
  }

  @Test
  void shouldRejectCrlFileWithoutTrustStore() {
    var text =
        config("", portGateway("a", "localhost:9192", ""))
            .replace("9092\"", "9092\", tls: { trust: { insecure: true, crlFile: a.crl } }");

    assertThat(load(text)).isNotInstanceOf(Accepted.class);
    assertThat(issues(text)).anyMatch(issue -> issue.contains("crlFile: requires storeFile"));
  }

  private void assertChanged(String before, String after) {
    assertThat(clusterOf(after)).isNotEqualTo(clusterOf(before));
    assertThat(hash(after)).isNotEqualTo(hash(before));
  }

  private VirtualClusterConfig clusterOf(String text) {
    return proxy(text).virtualClusters().getFirst();
  }

  private long hash(String text) {
    var proxy = proxy(text);
    return ConfigHash.of(proxy.virtualClusters().getFirst(), proxy);
  }

  private ProxyConfig proxy(String text) {
    return ((Accepted) load(text)).config().proxy();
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
