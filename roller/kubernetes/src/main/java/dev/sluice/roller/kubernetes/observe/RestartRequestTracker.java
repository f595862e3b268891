// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import java.time.Clock;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;

/** Records when restart annotations without a timestamp were first observed. Thread-safe. */
final class RestartRequestTracker {

  private static final int MAX_REQUESTS = 1_000;

  private final Map<RequestKey, Instant> firstSeenTimes =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<RequestKey, Instant> eldest) {
          return size() > MAX_REQUESTS;
        }
      };

  private record RequestKey(String uid, String annotation, String value) {}

  synchronized Instant firstSeen(String uid, String annotation, String value, Clock clock) {
    return firstSeenTimes.computeIfAbsent(
        new RequestKey(uid, annotation, value), _ -> clock.instant());
  }
}
