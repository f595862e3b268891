// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tracks running reloads and retains the most recent results. Thread-safe. */
final class ReloadHistory {

  private static final int MAX_RESULTS = 100;

  private final NavigableMap<Long, ReloadResult> results = new TreeMap<>();
  private final Set<Long> inProgress = new TreeSet<>();
  private @Nullable ReloadResult last;
  private Optional<ReloadResult> failedReload = Optional.empty();
  private Optional<ReloadResult> failedRenewal = Optional.empty();

  synchronized void recordStart(long number) {
    inProgress.add(number);
  }

  /**
   * Records the result of a reload or of a renewal of TLS and credential files. A successful reload
   * loads those files too, so it also clears the failure of an earlier renewal.
   */
  synchronized void recordResult(ReloadResult result, boolean renewal) {
    inProgress.remove(result.number());
    results.put(result.number(), result);
    if (results.size() > MAX_RESULTS) {
      results.pollFirstEntry();
    }
    last = result;
    var failure = result.succeeded() ? Optional.<ReloadResult>empty() : Optional.of(result);
    if (renewal || result.succeeded()) {
      failedRenewal = failure;
    }
    if (!renewal) {
      failedReload = failure;
    }
  }

  synchronized boolean hasReloadFailed() {
    return failedReload.isPresent();
  }

  synchronized boolean hasRenewalFailed() {
    return failedRenewal.isPresent();
  }

  /** Returns the last reload and the last renewal, each if it has failed. */
  synchronized List<ReloadResult> failures() {
    return Stream.concat(failedReload.stream(), failedRenewal.stream()).toList();
  }

  /** Returns the most recently completed reload. */
  synchronized Optional<ReloadResult> last() {
    return Optional.ofNullable(last);
  }

  /** Returns the result, or empty if the reload is running, unknown or no longer retained. */
  synchronized Optional<ReloadResult> find(long number) {
    return Optional.ofNullable(results.get(number));
  }

  synchronized boolean isInProgress(long number) {
    return inProgress.contains(number);
  }
}
