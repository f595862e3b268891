package dev.sluice.app.proxy.reload;

import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Tracks running reloads and retains the most recent results. Thread-safe. */
final class ReloadHistory {

  private static final int MAX_RESULTS = 100;

  private final NavigableMap<Long, ReloadResult> results = new TreeMap<>();
  private final Set<Long> inProgress = new TreeSet<>();
  private @Nullable ReloadResult last;
  private @Nullable ReloadResult lastOfFile;

  synchronized void recordStart(long number) {
    inProgress.add(number);
  }

  /** Records a result. A successful renewal does not hide that the file is not applied. */
  synchronized void recordResult(ReloadResult result, boolean renewal) {
    inProgress.remove(result.number());
    results.put(result.number(), result);
    if (results.size() > MAX_RESULTS) {
      results.pollFirstEntry();
    }
    if (!renewal) {
      lastOfFile = result;
    }
    last = result.succeeded() && !isFileApplied() ? lastOfFile : result;
  }

  /** Returns whether the last reload of the configuration file, if any, has succeeded. */
  synchronized boolean isFileApplied() {
    return lastOfFile == null || lastOfFile.succeeded();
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
