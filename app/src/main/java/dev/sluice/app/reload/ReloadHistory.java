package dev.sluice.app.reload;

import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Tracks running reloads and retains the most recent results. Thread-safe. */
final class ReloadHistory {

  private static final int MOST_KEPT = 100;

  private final NavigableMap<Long, ReloadResult> kept = new TreeMap<>();
  private final Set<Long> underWay = new TreeSet<>();
  private @Nullable ReloadResult last;

  synchronized void began(long number) {
    underWay.add(number);
  }

  synchronized void ended(ReloadResult result) {
    underWay.remove(result.number());
    kept.put(result.number(), result);
    if (kept.size() > MOST_KEPT) {
      kept.pollFirstEntry();
    }
    last = result;
  }

  /** Returns the most recently completed reload. */
  synchronized Optional<ReloadResult> last() {
    return Optional.ofNullable(last);
  }

  /** Returns the result, or empty if the reload is running, unknown or no longer retained. */
  synchronized Optional<ReloadResult> of(long number) {
    return Optional.ofNullable(kept.get(number));
  }

  synchronized boolean isUnderWay(long number) {
    return underWay.contains(number);
  }
}
