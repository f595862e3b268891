// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FetchBackoffProbeTest {

  @Test
  void shouldNameEveryBrokerThatStillHasDefault() {
    var configs =
        Map.of(1, backoff(Source.STATIC), 2, backoff(Source.DEFAULT), 3, backoff(Source.DEFAULT));

    assertThat(FetchBackoffProbe.advise(configs).orElseThrow()).endsWith(" of nodes 2, 3.");
  }

  @Test
  void shouldNotAdviseWhereValueIsChosenOrUnknown() {
    assertThat(FetchBackoffProbe.advise(Map.of(1, backoff(Source.STATIC), 2, Map.of()))).isEmpty();
  }

  private static Map<String, CurrentConfigEntry> backoff(Source source) {
    return Map.of(
        "replica.fetch.backoff.ms", new CurrentConfigEntry("1000", Map.of(source, "1000"), false));
  }
}
