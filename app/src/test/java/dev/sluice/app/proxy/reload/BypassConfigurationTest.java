// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.proxy.runtime.config.ConfigHash;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BypassConfigurationTest {

  private static final ProxyConfigLoader LOADER =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
  private static final String CONFIG =
      """
      filterDefinitions: [ { name: audit, type: AuditLog } ]
      virtualClusters:
        - name: orders
          gateways:
            - name: local
              portIdentifiesNode: { bootstrapAddress: "localhost:9192" }
              bypass: { bootstrapServers: "kafka:9093" }
          targetCluster:
            bootstrapServers: "kafka:9094"
            discovery: { propertiesFile: discovery.properties }
      """;

  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          4 | filters: [ audit ]                                  | skip filter 'audit'
          0 | defaultFilters: [ audit ]                           | skip filter 'audit'
          6 | logins: [ { anonymous: true, propertiesFile: a } ]  | lose their broker logins
          6 | tls: {}                                             | uses TLS
          """)
  void shouldRefuseBypassIfClientsWouldSeeSomethingElse(int indent, String line, String reason) {
    var result = LOADER.load(CONFIG + line.indent(indent), dir);

    assertThat(result).isNotInstanceOf(Accepted.class);
    assertThat(result.issues())
        .map(issue -> issue.format("f"))
        .anySatisfy(issue -> assertThat(issue).contains("bypass: cannot be used", reason));
  }

  @Test
  void shouldNotSendDiscoveryCredentialsToPostedBypassServer() {
    var own = load(CONFIG);

    assertThat(PostedCredentialsValidator.validate(own, own)).isEmpty();
    assertThat(
            PostedCredentialsValidator.validate(
                load(CONFIG.replace("kafka:9093", "thief:9093")), own))
        .hasSize(1);
  }

  @Test
  void shouldShowInHashThatInstanceLacksBypass() {
    assertThat(hash(CONFIG)).isNotEqualTo(hash(CONFIG.replace("bypass:", "#")));
  }

  private long hash(String text) {
    var proxy = load(text).proxy();
    return ConfigHash.of(proxy.virtualClusters().getFirst(), proxy);
  }

  private ProxyServerConfig load(String text) {
    return ((Accepted) LOADER.load(text, dir)).config();
  }
}
