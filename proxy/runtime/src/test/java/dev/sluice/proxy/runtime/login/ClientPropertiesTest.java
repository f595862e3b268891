// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.LoginConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientPropertiesTest {

  private static final String JAAS =
      "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required"
          + " username=\"app\" password=\"hunter2\";\n";

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sasl.jaas.config=Module required password=a hunter2;    | has no valid sasl.jaas.config
          sasl.jaas.config=Module hunter2 password="a";           | has no valid sasl.jaas.config
          sasl.jaas.config=hunter2 required;                      | that is not installed
          sasl.login.class=hunter2                                | invalid value for sasl.login.class
          sasl.login.read.timeout.ms=hunter2                      | invalid value for sasl.login.read.timeout.ms
          security.protocol=hunter2                               | must set security.protocol to SASL_SSL
          security.protocol=SASL_PLAINTEXT                        | because targetCluster.tls is set
          ssl.keystore.location=missing.p12                       | key store password is not specified
          ssl.keystore.key=hunter2                                | has unusable ssl.* settings
          password=hunter2\\u12                                   | malformed Unicode escape
          """)
  void shouldRejectInvalidFileWithoutQuotingIt(String line, String problem) throws Exception {
    var file = write(JAAS + line);

    assertThatThrownBy(() -> ClientProperties.load(file, true).loadKey())
        .isInstanceOf(InitializationException.class)
        .hasMessageContaining(file.toString())
        .hasMessageContaining(problem)
        .hasMessageNotContaining("hunter2")
        .hasNoCause();
  }

  @Test
  void shouldRejectFileWithoutCredentials() throws Exception {
    var file = write("");

    assertThatThrownBy(() -> ClientProperties.load(file, false))
        .hasMessageContainingAll("has no sasl.jaas.config", "JAVA_OPTS");
  }

  @Test
  void shouldRejectLoginThatWouldNotUseItsOwnCredentials() throws Exception {
    var fixture = new ProxyTlsFixture(directory);
    var tls = Optional.of(fixture.serverConfig(fixture.issue("proxy")));
    var problems =
        Map.of(
            "sasl.mechanism=PLAIN",
            "has no sasl.jaas.config",
            "security.protocol=SSL",
            "the proxy's own certificate",
            JAAS + "security.protocol=SSL",
            "does not use SASL");
    for (var problem : problems.entrySet()) {
      var config = LoginConfig.read(List.of(), write(problem.getKey()));
      assertThatThrownBy(() -> BrokerLogin.load(config, tls, List.of()))
          .hasMessageContaining(problem.getValue());
    }
  }

  @Test
  @Tag("integration")
  void shouldRenewKeyStoreOfLoginOnlyForSameSubject() throws Exception {
    var fixture = new ProxyTlsFixture(directory);
    var tls = Optional.of(fixture.clientConfig());
    var store = fixture.issue("app").writeKeyStore(directory.resolve("store"), "PKCS12", "hunter2");
    var file =
        write(
            "security.protocol=SSL\nssl.keystore.password=hunter2\nssl.keystore.location=" + store);
    var old = BrokerLogin.load(LoginConfig.read(List.of(), file), tls, List.of());

    fixture.issue("admin").writeKeyStore(store, "PKCS12", "hunter2");
    assertThatThrownBy(() -> BrokerLogin.load(LoginConfig.read(List.of(), file), tls, List.of(old)))
        .hasMessageContaining("CN=admin instead of CN=app");

    fixture.issue("app").writeKeyStore(store, "PKCS12", "hunter2");
    var renewed = BrokerLogin.load(LoginConfig.read(List.of(), file), tls, List.of(old));

    assertThat(renewed.name()).isEqualTo("CN=app");
    assertThat(renewed.hasSameCredentials(old)).isFalse();
  }

  @Test
  void shouldIgnoreLoginThatIsNewerThanItsConfiguration() throws Exception {
    var text = JAAS + "sasl.mechanism=PLAIN";
    var config = LoginConfig.read(List.of(), write(text));
    write(text.replace("\"app\"", "\"admin\""));

    assertThat(BrokerLogin.load(config, Optional.empty(), List.of()).name()).isEqualTo("app");
  }

  @Test
  void shouldHideSecretsInKafkaErrors() throws Exception {
    var credentials = ClientProperties.load(write(JAAS + "ssl.key.password=swordfish"), false);

    assertThat(
            credentials.describe(
                new IOException("hunter2 and swordfish happen at https://a:b@idp.example")))
        .isEqualTo("[hidden] and [hidden] happen at https://[hidden]@idp.example");
  }

  private Path write(String content) throws IOException {
    return Files.writeString(directory.resolve("discovery.properties"), content);
  }
}
