// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.SecurityConfigs;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListenerClientAuthTest {
  private static final String KEY = "listener.name.client.ssl.client.auth";

  @ParameterizedTest
  @CsvSource({"SSL, false", "SASL_SSL, true"})
  void shouldFallBackToGeneralKeyOnlyWithoutSasl(String protocol, boolean weakened) {
    var after =
        Map.of(SecurityConfigs.PROTOCOLS, "CLIENT:" + protocol, "ssl.client.auth", "required");
    var before = new HashMap<>(after);
    before.put(KEY, "required");

    assertThat(SecurityConfigs.findWeakened(before, after).contains(KEY)).isEqualTo(weakened);
  }
}
