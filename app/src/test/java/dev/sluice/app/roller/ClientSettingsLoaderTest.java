// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.config.RollConfig.AdminConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientSettingsLoaderTest {

  private static final String SASL =
      "sasl: {mechanism: PLAIN, username: a, password: {password: b}}";

  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tls: {}|SSL",
        SASL + "|SASL_PLAINTEXT",
        SASL + ", tls: {}|SASL_SSL",
        SASL + ", propertiesFile: ssl|SASL_SSL",
        "tls: {}, propertiesFile: SASL_PLAINTEXT|SASL_SSL"
      })
  void shouldDeriveSecurityProtocolWithoutWeakeningIt(String yaml, String protocol)
      throws Exception {
    for (var name : List.of("ssl", "SASL_PLAINTEXT")) {
      Files.writeString(dir.resolve(name), "security.protocol=" + name);
    }

    assertThat(new ClientSettingsLoader(parse(yaml).brokers()).load().properties())
        .containsEntry("security.protocol", protocol);
  }

  @Test
  void shouldNotGiveBrokerLoginToControllersWithOwnSettings() throws Exception {
    Files.writeString(dir.resolve("ssl"), "security.protocol=SSL");
    var controllers = parse(SASL + ", controllerPropertiesFile: ssl").controllers();

    assertThat(new ClientSettingsLoader(controllers).load().properties())
        .containsOnlyKeys("security.protocol")
        .containsValue("SSL");
  }

  @Test
  void shouldRebuildSslContextOnlyWhenCertificatesInDirectoryChange() throws Exception {
    var secret = Files.createDirectory(dir.resolve("ca"));
    TestCertificateAuthority.create("a").root().writeCertificateChain(secret.resolve("ca.crt"));
    var loader = new ClientSettingsLoader(parse("tls: {trust: {storeFile: ca}}").controllers());
    var first = loader.load();

    Files.writeString(secret.resolve("ca.password"), "unrelated");
    assertThat(loader.load()).isEqualTo(first);

    TestCertificateAuthority.create("b").root().writeCertificateChain(secret.resolve("old.crt"));
    assertThat(loader.load()).isNotEqualTo(first);

    Files.writeString(secret.resolve("old.crt"), "");
    assertThatThrownBy(loader::load)
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("kafka.tls.trust.storeFile", "old.crt");
  }

  @Test
  void shouldRejectEmptyPasswordFile() throws Exception {
    Files.writeString(dir.resolve("password"), "");
    var config = parse(SASL.replace("password: b", "passwordFile: password")).brokers();

    assertThatThrownBy(new ClientSettingsLoader(config)::load)
        .hasMessage("kafka.sasl.password: The password is empty.");
  }

  private AdminConfig parse(String yaml) {
    var result =
        new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty())
            .load("kafka: {bootstrapServers: 'a:1', " + yaml + "}", dir);
    assertThat(result.issues()).isEmpty();
    return ((RollConfigLoader.Result.Accepted) result).config().kafka();
  }
}
