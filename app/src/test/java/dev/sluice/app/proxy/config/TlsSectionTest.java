// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the parsing of {@code tls}, {@code sniHostIdentifiesNode} and {@code proxyProtocol}. */
class TlsSectionTest {

  private static final String SECRET = "a-secret-of-ours";

  private static final String BASE_CONFIG =
      """
      virtualClusters:
        - name: orders
          targetCluster: { bootstrapServers: "kafka-0:9092"%s }
          gateways:
            - name: local
              portIdentifiesNode: { bootstrapAddress: "localhost:9192" }
      """;

  private static final String KEY_PAIR =
      "tls: { key: { certificateFile: a.crt, privateKeyFile: a.key } }";

  @TempDir private Path directory;

  @Test
  void shouldParseKeyPairAndTrustStore() throws IOException {
    createFiles("tls.crt", "tls.key", "ca.p12", "ca.pw");
    var tls =
        gatewayTls(
            """
            key:
              certificateFile: tls.crt
              privateKeyFile: tls.key
              keyPassword: { password: "${env:KEY}" }
            trust:
              storeFile: ca.p12
              storePassword: { passwordFile: ca.pw }
              trustOptions: { clientAuth: REQUESTED }
            protocols: { allowed: [ TLSv1.3 ] }
            cipherSuites: { denied: [ TLS_AES_128_GCM_SHA256 ] }
            """);

    assertThat(tls)
        .isEqualTo(
            new TlsConfig(
                Optional.of(
                    new PrivateKeyConfig.PemFiles(
                        file("tls.crt"),
                        file("tls.key"),
                        Optional.of(new PasswordSource.Inline(SECRET)))),
                new TrustConfig.Store(
                    new KeyStoreConfig(
                        file("ca.p12"),
                        KeyStoreConfig.Type.PKCS12,
                        Optional.of(new PasswordSource.FromFile(file("ca.pw")))),
                    ClientAuth.REQUESTED),
                new AllowDenyList(List.of("TLSv1.3"), List.of()),
                new AllowDenyList(List.of(), List.of("TLS_AES_128_GCM_SHA256"))));
  }

  @Test
  void shouldInferStoreTypeUnlessConfigured() throws IOException {
    createFiles("a.jks", "b.pem");
    var tls = gatewayTls("key: { storeFile: a.jks, storeType: JKS }\ntrust: { storeFile: b.pem }");

    assertThat(tls.key().orElseThrow().toString()).contains("JKS");
    assertThat(tls.trust())
        .isEqualTo(
            new TrustConfig.Store(
                new KeyStoreConfig(file("b.pem"), KeyStoreConfig.Type.PEM, Optional.empty()),
                ClientAuth.REQUIRED));
  }

  @Test
  void shouldUsePlatformTrustByDefault() {
    var result = load(BASE_CONFIG.formatted(", tls: {}"));

    assertThat(result.issues()).isEmpty();
    assertThat(cluster(result).upstreamTls().orElseThrow().trust())
        .isEqualTo(new TrustConfig.Platform());
  }

  @Test
  void shouldWarnAboutInsecureTrust() {
    assertThat(issues(BASE_CONFIG.formatted(", tls: { trust: { insecure: true } }")))
        .singleElement()
        .asString()
        .contains("tls.trust.insecure", "warning", "certificate verification is disabled");
  }

  @Test
  void shouldParseManagementTls() throws IOException {
    createFiles("a.p12", "ca.pem");
    var result =
        load(
            """
            management:
              bindAddress: 0.0.0.0
              tokenFile: a.p12
              tls:
                key: { storeFile: a.p12, storePassword: { password: "${env:KEY}" } }
                trust: { storeFile: ca.pem, trustOptions: { clientAuth: REQUESTED } }
            """
                + BASE_CONFIG.formatted(""));

    assertThat(result.issues()).isEmpty();
    var config = ((Accepted) result).config();
    var tls = config.management().tls().orElseThrow();
    assertThat(tls.clientAuth()).isEqualTo(ClientAuth.REQUESTED);
    assertThat(config.referencedFiles()).containsKeys(file("a.p12").path(), file("ca.pem").path());
    assertThat(config.toString()).doesNotContain(SECRET);
  }

  @Test
  void shouldWarnWhenManagementApiIsExposedWithoutTls() throws IOException {
    createFiles("token");
    var exposed = "management: { bindAddress: 0.0.0.0, tokenFile: token }\n";

    assertThat(issues(exposed + BASE_CONFIG.formatted("")))
        .singleElement()
        .asString()
        .contains("management.bindAddress", "warning", "without tls", "including the token");
    assertThat(issues(exposed.replace("0.0.0.0", "127.0.0.1") + BASE_CONFIG.formatted("")))
        .isEmpty();
  }

  @Test
  void shouldReportMissingManagementKeyStore() throws IOException {
    assertThat(
            issues(
                "management: { tls: { key: { storeFile: a.p12 } } }\n" + BASE_CONFIG.formatted("")))
        .singleElement()
        .asString()
        .contains("management.tls.key.storeFile", "the management API cannot start");
  }

  @Test
  void shouldOnlyWarnWhenGatewayKeyFileIsMissing() {
    var result = load(BASE_CONFIG.formatted("") + "        " + KEY_PAIR + "\n");

    assertThat(result).isInstanceOf(Accepted.class);
    assertThat(formatIssues(result))
        .anySatisfy(
            line ->
                assertThat(line)
                    .contains("virtualClusters[0].gateways[0].tls.key.certificateFile", "a.crt"));
    assertThat(TlsConfigValidator.validate(((Accepted) result).config()))
        .singleElement()
        .asString()
        .contains("virtual cluster orders, gateway local", "tls.key.certificateFile", "a.crt");
  }

  @Test
  void shouldTreatChangedFileContentAsConfigChange() throws IOException {
    createFiles("a.crt", "a.key");
    var text = BASE_CONFIG.formatted("") + "        " + KEY_PAIR + "\n";
    var before = ((Accepted) load(text)).config();
    Files.writeString(directory.resolve("a.crt"), "another");
    var after = ((Accepted) load(text)).config();

    assertThat(after.proxy()).isNotEqualTo(before.proxy());
    assertThat(after.referencedFiles())
        .containsOnlyKeys(directory.resolve("a.crt"), directory.resolve("a.key"));
  }

  @Test
  void shouldNotRevealMalformedPassword() {
    for (var malformed :
        List.of(
            "storePassword: " + SECRET,
            "storePassword: { password: [ " + SECRET + " ] }",
            "storePassword: { password: \"" + SECRET + "\", passwordFile: x }",
            "keyPassword: \"" + SECRET + "\"")) {
      assertThat(
              issues(
                  BASE_CONFIG.formatted(", tls: { key: { storeFile: a.p12, " + malformed + " } }")))
          .as(malformed)
          .isNotEmpty()
          .noneMatch(line -> line.contains(SECRET));
    }
  }

  @Test
  void shouldNotRevealSecretGivenInPlaceOfFileName() throws IOException {
    createFiles("a.p12");
    var store = "storeFile: a.p12, storePassword: { passwordFile: " + SECRET + " }";
    var result = load(BASE_CONFIG.formatted(", tls: { trust: { " + store + " } }"));
    var token = "management: { tokenFile: " + SECRET + " }\n" + BASE_CONFIG.formatted("");

    for (var messages :
        List.of(
            formatIssues(result),
            TlsConfigValidator.validate(((Accepted) result).config()),
            issues(token))) {
      assertThat(messages)
          .singleElement()
          .asString()
          .containsAnyOf("passwordFile", "tokenFile")
          .doesNotContain(SECRET);
    }
  }

  @Test
  void shouldReportMissingConflictingAndUnknownKeys() {
    assertThat(issues(BASE_CONFIG.formatted(", tls: { key: { certificateFile: a.crt } }")))
        .anyMatch(line -> line.contains("certificateFile and privateKeyFile must be set together"));
    assertThat(issues(BASE_CONFIG.formatted(", tls: { trust: { storeFile: a, insecure: true } }")))
        .anyMatch(line -> line.contains("set exactly one of storeFile and insecure"));
    assertThat(issues(BASE_CONFIG.formatted("") + "        tls: {}\n"))
        .anyMatch(line -> line.contains("missing required key 'key'"));
    assertThat(issues(BASE_CONFIG.formatted(", tls: { trust: { storFile: a } }")))
        .anyMatch(line -> line.contains("did you mean 'storeFile'?"));
  }

  @Test
  void shouldParseClusterNameAndAdvertisedPortInSniPattern() {
    var gateway =
        cluster(load(sniConfig("orders", "broker-$(nodeId).$(virtualClusterName).ex:443", "")))
            .gateways()
            .getFirst();

    assertThat(gateway.bootstrapAddress()).hasToString("orders.ex:9443");
    assertThat(gateway.advertisedBrokerAddressPattern()).isEqualTo("broker-$(nodeId).orders.ex");
    assertThat(gateway.nodeRouting()).isEqualTo(new NodeRouting.BySniHost(443));
    assertThat(gateway.proxyProtocol()).isEqualTo(ProxyProtocol.DISABLED);
  }

  @Test
  void shouldRequireTlsForSniGateway() {
    assertThat(
            issues(
                sniConfig("orders", "b-$(nodeId).ex", "")
                    .replace("        " + KEY_PAIR + "\n", "")))
        .anyMatch(line -> line.contains("sniHostIdentifiesNode requires 'tls'"));
  }

  @Test
  void shouldAllowSharedPortWithDistinctHostNames() {
    assertThat(
            errors(
                sniConfig("orders", "b-$(nodeId).$(virtualClusterName).ex", "")
                    + sniCluster("payments", "b-$(nodeId).$(virtualClusterName).ex", "")))
        .isEmpty();
  }

  @Test
  void shouldNameBothOwnersOfConflictingHostName() {
    assertThat(
            errors(
                sniConfig("orders", "b-$(nodeId).ex", "")
                    + sniCluster("payments", "b-$(nodeId).EX", "")))
        .singleElement()
        .asString()
        .contains(
            "hostname 'b-0.ex' is used by both virtual cluster payments, gateway shared and virtual cluster orders, gateway shared on line");
  }

  @Test
  void shouldRejectPortSharedWithNonSniGateway() {
    assertThat(
            errors(
                sniConfig("orders", "b-$(nodeId).ex", "")
                    + """
                      - name: payments
                        targetCluster: { bootstrapServers: "kafka-0:9092" }
                        gateways:
                          - name: local
                            portIdentifiesNode: { bootstrapAddress: "localhost:9443" }
                    """))
        .singleElement()
        .asString()
        .contains("port 9443 is used by both virtual cluster payments", "virtual cluster orders");
  }

  @Test
  void shouldRequireSameProxyProtocolOnSharedPort() {
    assertThat(
            errors(
                sniConfig("orders", "b-$(nodeId).orders", "")
                    + sniCluster(
                        "payments",
                        "b-$(nodeId).payments",
                        "proxyProtocol: { mode: required, trustedSenders: [ 192.0.2.10 ] }")))
        .singleElement()
        .asString()
        .contains("must have the same bindAddress and proxyProtocol", "payments", "orders");
  }

  @Test
  void shouldNotRepeatKeyThatIsGivenInsteadOfPath() {
    var key = "\"-----BEGIN PRIVATE KEY-----\\n" + SECRET + "\\n-----END PRIVATE KEY-----\"";
    var tls = "        tls: { key: { certificateFile: a.crt, privateKeyFile: " + key + " } }\n";

    assertThat(issues(BASE_CONFIG.formatted("") + tls))
        .noneMatch(line -> line.contains(SECRET))
        .anyMatch(line -> line.contains("privateKeyFile: must be the path of a file"));
  }

  private static String sniConfig(String name, String pattern, String extraSettings) {
    return "virtualClusters:\n" + sniCluster(name, pattern, extraSettings);
  }

  private static String sniCluster(String name, String pattern, String extraSettings) {
    return """
        - name: %s
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways:
            - name: shared
              sniHostIdentifiesNode:
                bootstrapAddress: "$(virtualClusterName).ex:9443"
                advertisedBrokerAddressPattern: "%s"
              tls: { key: { certificateFile: a.crt, privateKeyFile: a.key } }
              %s
        """
        .formatted(name, pattern, extraSettings)
        .indent(2);
  }

  private TlsConfig gatewayTls(String tls) {
    var result = load(BASE_CONFIG.formatted("") + "        tls:\n" + tls.indent(10));
    assertThat(result.issues()).isEmpty();
    return cluster(result).gateways().getFirst().tls().orElseThrow();
  }

  private static VirtualClusterConfig cluster(Result result) {
    return ((Accepted) result).config().proxy().virtualClusters().getFirst();
  }

  private void createFiles(String... files) throws IOException {
    for (var file : files) {
      Files.writeString(directory.resolve(file), file);
    }
  }

  private FileReference file(String name) {
    return FileReference.read(directory.resolve(name));
  }

  private List<String> issues(String text) {
    return formatIssues(load(text));
  }

  private List<String> errors(String text) {
    return issues(text).stream().filter(line -> !line.contains("warning:")).toList();
  }

  private static List<String> formatIssues(Result result) {
    return result.issues().stream().map(issue -> issue.format("f")).toList();
  }

  private Result load(String text) {
    return new ProxyConfigLoader(
            ConfigSchema.loadProxy(), name -> Optional.ofNullable(Map.of("KEY", SECRET).get(name)))
        .load(text, directory);
  }
}
