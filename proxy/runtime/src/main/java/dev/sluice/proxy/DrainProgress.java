package dev.sluice.proxy;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import java.time.Instant;
import java.util.List;

/**
 * The progress of a drain or generation switch.
 *
 * @param way the switch mode; {@code DRAIN} for any drain, regardless of its purpose
 * @param deadline when the remaining connections are force-closed
 * @param waitsFor a sample of the remaining connections, longest wait first; initially empty
 * @param counted the results of the connections drained so far
 */
public record DrainProgress(
    Way way,
    Instant since,
    Instant deadline,
    int connectionsAtFirst,
    int connectionsLeft,
    List<RemainingConnection> waitsFor,
    QuiesceReport counted) {

  public DrainProgress {
    waitsFor = List.copyOf(waitsFor);
  }

  /** Returns the number of connections closed or switched so far. */
  public int connectionsGone() {
    return counted.outcomes().values().stream().mapToInt(Integer::intValue).sum();
  }
}
