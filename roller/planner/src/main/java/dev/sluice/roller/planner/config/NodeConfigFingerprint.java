// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.time.Instant;
import java.util.Collections;
import java.util.Map;

/**
 * Identifies the values that one Kafka process loaded and does not report.
 *
 * @param digests a one-way hash of each value, by config name. Secrets that were hashed together
 *     have the same hash.
 */
public record NodeConfigFingerprint(Instant processStartedAt, Map<String, String> digests) {

  public NodeConfigFingerprint {
    digests = Map.copyOf(digests);
  }

  /** Returns whether the key's hash also changes when another value is edited. */
  boolean sharesDigest(String key) {
    return Collections.frequency(digests.values(), digests.get(key)) > 1;
  }
}
