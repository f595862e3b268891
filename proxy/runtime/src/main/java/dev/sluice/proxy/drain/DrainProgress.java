package dev.sluice.proxy.drain;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.proxy.connection.UndrainedConnectionInfo;
import java.time.Instant;
import java.util.List;

/**
 * The progress of a drain or generation switch.
 *
 * @param mode the switch mode; {@code DRAIN} for any drain, regardless of its purpose
 * @param deadline when the remaining connections are force-closed
 * @param lateConnections the number of connections accepted during the drain
 * @param blockedBy a sample of the remaining connections, longest wait first; initially empty
 * @param totals the results of the connections drained so far
 */
public record DrainProgress(
    SwitchMode mode,
    Instant startedAt,
    Instant deadline,
    int initialConnections,
    int lateConnections,
    int remainingConnections,
    List<UndrainedConnectionInfo> blockedBy,
    QuiesceReport totals) {

  public DrainProgress {
    blockedBy = List.copyOf(blockedBy);
  }

  /** Returns the number of connections closed or switched so far. */
  public int drainedConnections() {
    return totals.outcomes().values().stream().mapToInt(Integer::intValue).sum();
  }
}
