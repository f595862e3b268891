// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import static javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag.REQUIRED;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.config.types.Password;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecretFilterTest {

  private final SecretFilter filter =
      new SecretFilter(
          Map.of("sasl.key", new Password("a b&c"), "my.secret", "plain"),
          List.of(
              new AppConfigurationEntry(
                  "Module", REQUIRED, Map.of("pin", "4711", "principal", "alice@EXAMPLE"))));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "got a b&c, plain and 4711 | got [hidden], [hidden] and [hidden]",
        "got client_secret=a+b%26c | got client_secret=[hidden]",
        "alice@EXAMPLE is locked | alice@EXAMPLE is locked",
        "bad token eyJhbGc.eyJzdWI.c2ln here | bad token [hidden] here",
        "bad header Basic c2x1aWNlOnNlY3JldA== | bad header Basic [hidden]",
        "no JWT. Response: ({\"refresh_token\": \"x\"}) | no JWT.",
        "'failed\n\tat a.B.c(B.java)' | failed",
      })
  void shouldKeepReasonWithoutSecrets(String message, String expected) {
    assertThat(filter.describe(new IllegalStateException(new IOException(message))))
        .isEqualTo(expected);
  }
}
