package dev.sluice.proxy.drain;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import java.time.Duration;
import java.time.Instant;

/**
 * The result of a drain or generation switch.
 *
 * @param mode the switch mode; {@code DRAIN} for any drain, regardless of its purpose
 * @param generation the drained generation
 * @param connections the number of connections at the start
 * @param lateConnections the number of connections accepted during the drain
 * @param waitingConnections the number of connections that will be switched when their requests
 *     have completed
 * @param totals the results of all connections, including force-closed ones
 */
public record DrainReport(
    SwitchMode mode,
    int generation,
    Instant startedAt,
    Duration duration,
    int connections,
    int lateConnections,
    int waitingConnections,
    QuiesceReport totals) {

  /** Returns the number of connections that were force-closed. */
  public int forcedConnections() {
    return totals.count(QuiesceOutcome.FORCED);
  }
}
