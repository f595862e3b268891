// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.lifecycle.Readiness;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ManagementConfigTest {

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, http://127.0.0.1:9190",
    "0.0.0.0, http://localhost:9190",
    "::, http://localhost:9190",
    "::1, http://[::1]:9190"
  })
  void shouldFormatLocalUrl(String bindAddress, String expected) {
    var config =
        new ManagementConfig(
            bindAddress, 0, Optional.empty(), Optional.empty(), Readiness.Policy.ALL, true);
    assertThat(config.localUrl(9190)).isEqualTo(expected);
  }
}
