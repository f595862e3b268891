package dev.sluice.roller.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.config.CurrentConfigEntry;
import dev.sluice.planner.config.CurrentConfigEntry.Source;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FetchBackoffProbeTest {

  @Test
  void shouldAdviseOnlyUntilOperatorHasChosenValue() {
    assertThat(FetchBackoffProbe.advise(backoff(Source.DEFAULT))).isPresent();
    assertThat(FetchBackoffProbe.advise(backoff(Source.STATIC))).isEmpty();
    assertThat(FetchBackoffProbe.advise(Map.of())).isEmpty();
  }

  private static Map<String, CurrentConfigEntry> backoff(Source source) {
    return Map.of("replica.fetch.backoff.ms", new CurrentConfigEntry("1000", source));
  }
}
