// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.config.TlsConfigValidator;
import dev.sluice.proxy.runtime.login.UsersFile;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoginsConfigurationTest {

  private static final ConfigSchema SCHEMA = ConfigSchema.loadProxy();
  private static final String CONFIG =
      """
      virtualClusters:
        - name: orders
          gateways:
            - { name: sasl, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } }
            - { name: mtls, portIdentifiesNode: { bootstrapAddress: "localhost:9392" }, tls: { key: { storeFile: k.p12 }, trust: { storeFile: ca.p12 } } }
          authentication: { usersFile: users.txt, oauth: { jwksUrl: "https://idp/keys", issuer: idp, audience: kafka } }
          targetCluster:
            bootstrapServers: kafka:9092
            tls: {}
            discovery: { propertiesFile: discovery.properties }
            logins:
              - { users: [alice], tokenSubjects: [reports], propertiesFile: a.properties }
              - { certificates: ["cn=billing, o=Shop"], propertiesFile: b.properties }
              - { users: [bob], propertiesFile: c.properties }
      """;
  private static final String SIDECAR =
      """
      clusterDefinitions:
        - { name: kafka, bootstrapServers: "kafka:9092", logins: [{ anonymous: true, propertiesFile: a.properties }] }
      virtualClusters:
        - name: orders
          target: { cluster: kafka }
          gateways: [{ name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } }]
      """;

  private final Path dir;

  LoginsConfigurationTest(@TempDir Path dir) throws IOException {
    this.dir = dir;
    for (var name : List.of("a", "b", "c", "discovery")) {
      Files.createFile(dir.resolve(name + ".properties"));
    }
    Files.createSymbolicLink(dir.resolve("link.properties"), Path.of("discovery.properties"));
  }

  @Test
  void shouldBindLoginsAndWatchTheirFiles() throws IOException {
    Files.writeString(dir.resolve("b.properties"), "ssl.keystore.location=/keys/b.p12");

    var config = accept(CONFIG.replace("/keys", "/keys?key=hunter2"));

    var cluster = config.proxy().virtualClusters().getFirst();
    assertThat(cluster.mappedClients().map(Object::toString))
        .containsExactly(
            "user alice", "token subject reports", "certificate CN=billing,O=Shop", "user bob");
    assertThat(config.referencedFiles())
        .containsKeys(dir.resolve("users.txt"), Path.of("/keys/b.p12"));
    assertThat(cluster.loginFiles()).map(FileReference::path).contains(dir.resolve("c.properties"));
    assertThat(cluster.source().sections().toString()).contains("alice").doesNotContain("hunter2");
    assertThat(load(SIDECAR, "").issues()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          (?s)logins:.*          | logins: []              | ERROR   | at least one login
          bob                    | ''                      | ERROR   | lists no client
          authentication: .*     | authentication: {}      | ERROR   | usersFile, oauth or both
          bob                    | bob, bob                | ERROR   | user bob is listed more than once
          users: .alice.         | certificates: ["CN=billing,O=Shop"] | ERROR | more than once
          cn=billing             | billing                 | ERROR   | subject, such as
          usersFile: users.txt,  | ''                      | ERROR   | requires authentication.usersFile
          , oauth: .*            | }                       | ERROR   | requires authentication.oauth
          ca.p12                 | ca.p12, trustOptions: { clientAuth: REQUESTED } | ERROR | clientAuth REQUIRED
          authentication: .*     | ''                      | ERROR   | cannot identify its clients
          users: .alice.         | anonymous: true         | ERROR   | combined with other clients
          (?s)users: .alice.*bob. | anonymous: true        | ERROR   | combined with authentication
          (?s)logins:.*          | ''                      | ERROR   | requires logins in the target
          a.properties           | link.properties         | ERROR   | must not be discovery
          https://               | file://                 | ERROR   | http or https
          https://               | https://me:hunter2@     | ERROR   | without a user name
          https://               | https://me:hunter2 @    | ERROR   | without a user name
          https://               | http://                 | WARNING | forge tokens
          .*alice.*(\\n.*)\\n.*    | $1                      | WARNING | refuses every client
          .*name: sasl.*         | ''                      | WARNING | authentication is not used
          """)
  void shouldReportMistake(String pattern, String replacement, Severity severity, String message) {
    var result = load(CONFIG.replaceFirst(pattern, replacement), "");

    assertThat(load(CONFIG, "").issues().toString()).doesNotContain(message);
    assertThat(result.issues())
        .anyMatch(it -> it.severity() == severity && it.message().contains(message));
    assertThat(result instanceof Accepted).isEqualTo(severity == Severity.WARNING);
    assertThat(result.issues().toString()).doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource({"ca.p12, true", "partners.p12, false"})
  void shouldRequireOneTrustStoreForCertificateSubjects(String store, boolean accepted) {
    var text =
        CONFIG.replace(
            "9192\" }",
            "9192\" }, tls: { key: { storeFile: k.p12 }, trust: { storeFile: " + store + " } }");

    assertThat(load(text, "") instanceof Accepted).isEqualTo(accepted);
  }

  @Test
  void shouldWarnAboutAnonymousLoginOffLoopback() {
    assertThat(load(SIDECAR.replace("localhost", "proxy.example"), "").issues().toString())
        .contains("everyone who can reach it");
  }

  @ParameterizedTest
  @CsvSource({
    "kafka:9092, 'kafka:9092,evil:9092', logins",
    "a.properties, other.properties, logins",
    "tls: {}, '', logins",
    "'kafka:9092', 'kafka:9092\\n      addressMappings: [{ advertised: b:1, connectTo: evil:1 }]', logins",
    "tls: {}, tls: { trust: { insecure: true } }, logins",
    "discovery.properties, other.properties, discovery",
    "users.txt, other.txt, usersFile",
    "idp/keys, internal/keys, jwksUrl"
  })
  void shouldNotLetPostedConfigurationRedirectCredentials(String from, String to, String key) {
    var own = accept(CONFIG);

    assertThat(PostedCredentialsValidator.validate(accept(CONFIG.replace("alice", "eve")), own))
        .isEmpty();
    assertThat(
            PostedCredentialsValidator.validate(
                accept(CONFIG.replace(from, to.translateEscapes())), own))
        .anyMatch(issue -> issue.message().contains(key));
  }

  @Test
  void shouldValidateFilesOfEachLogin() throws IOException {
    var text = CONFIG.replaceAll(".*(tls|discovery|certificates).*", "");
    assertThat(TlsConfigValidator.validate(accept(text)).toString())
        .contains("users.txt does not exist");

    var login =
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=hunter2";
    Files.writeString(dir.resolve("users.txt"), UsersFile.empty().format());
    Files.writeString(dir.resolve("a.properties"), login + ";");
    Files.writeString(dir.resolve("c.properties"), login);

    assertThat(TlsConfigValidator.validate(accept(text)))
        .singleElement()
        .asString()
        .contains("c.properties")
        .doesNotContain("hunter2");
  }

  private ProxyConfigLoader.Result load(String text, String variable) {
    return new ProxyConfigLoader(SCHEMA, _ -> Optional.of(variable)).load(text, dir);
  }

  private ProxyServerConfig accept(String text) {
    var result = load(text, "");
    assertThat(result).isInstanceOf(Accepted.class);
    return ((Accepted) result).config();
  }
}
