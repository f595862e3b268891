// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationFormatTest {

  @ParameterizedTest
  @CsvSource({"PT0.0001S, 0s", "PT0.3S, 300ms", "PT90S, 1m30s", "PT25H, 25h", "PT-15S, -15s"})
  void shouldUseConfigurationSyntax(Duration duration, String expected) {
    assertThat(DurationFormat.format(duration)).isEqualTo(expected);
  }
}
