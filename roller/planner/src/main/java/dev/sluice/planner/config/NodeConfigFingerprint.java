package dev.sluice.planner.config;

import java.time.Instant;
import java.util.Map;

/**
 * Identifies the values that one Kafka process loaded and does not report.
 *
 * @param digests a one-way hash of each value, by config name
 */
public record NodeConfigFingerprint(Instant processStartedAt, Map<String, String> digests) {

  public NodeConfigFingerprint {
    digests = Map.copyOf(digests);
  }
}
