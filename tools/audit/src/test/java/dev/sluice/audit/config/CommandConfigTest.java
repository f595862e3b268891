// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommandConfigTest {
  private static final String SASL_SSL =
      """
      security.protocol=SASL_SSL
      ssl.truststore.type=PEM
      ssl.truststore.location=/ca.crt
      sasl.mechanism=SCRAM-SHA-512
      sasl.jaas.config=Module required username="alice" password="canary";
      """;

  @TempDir private Path directory;

  @Test
  void shouldReadFileInEncodingOfItsByteOrderMark() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("marked"), "\ufeff" + SASL_SSL, StandardCharsets.UTF_16LE);

    assertThat(
            AuditConfig.of("proxy:1").withCommandConfig(CommandConfig.read(file)).clientConfigs())
        .containsEntry("security.protocol", "SASL_SSL");
  }

  @Test
  void shouldGiveOnlySecuritySettingsToAllClientsAndBothAddresses() throws IOException {
    var file = read("acks=0");
    var config =
        AuditConfig.of("proxy:1").withDirectBootstrapServers("kafka:1").withCommandConfig(file);

    assertThat(file.findJavaOnlySetting()).isEmpty();
    assertThat(config.clientConfigs())
        .hasSize(5)
        .doesNotContainKey("acks")
        .isEqualTo(config.directClientConfigs());
    assertThat(config.security())
        .hasValue(
            new ExternalClientCredentials(
                Path.of("/ca.crt"), null, null, "SCRAM-SHA-512", "alice", "canary"));
  }

  @ParameterizedTest
  @CsvSource({
    "ssl.truststore.type=JKS, trust store",
    "ssl.keystore.location=client.jks, key store",
    "sasl.mechanism=OAUTHBEARER, sasl.mechanism",
    "sasl.jaas.config=Module required username=a password=canary tokenauth=true;, sasl.jaas.config",
    "ssl.key.password=canary, ssl.key.password",
  })
  void shouldNameSettingThatOnlyJavaClientsCanUse(String setting, String expected)
      throws IOException {
    assertThat(read(setting).findJavaOnlySetting().orElseThrow())
        .contains(expected)
        .doesNotContain("canary");
  }

  @Test
  void shouldNotQuoteMalformedLogin() {
    assertThatThrownBy(() -> read("sasl.jaas.config=Module required password=a canary;"))
        .hasMessageContaining("no valid sasl.jaas.config")
        .hasMessageNotContaining("canary")
        .hasNoCause();
  }

  private CommandConfig read(String override) throws IOException {
    return CommandConfig.read(
        Files.writeString(directory.resolve("client.properties"), SASL_SSL + override));
  }
}
