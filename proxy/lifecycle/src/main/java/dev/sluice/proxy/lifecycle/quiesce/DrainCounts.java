// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

/**
 * What a drain, restart or reload did to connections.
 *
 * @param kept the connections that stayed open
 * @param closed the connections that were closed without a deadline interrupting them, by the
 *     proxy, the client or the broker
 * @param forceClosed the connections that the deadline interrupted
 * @param lostRequests the requests that the proxy accepted but did not complete. Kafka may or may
 *     not have processed them.
 */
public record DrainCounts(int kept, int closed, int forceClosed, int lostRequests) {
  public static final DrainCounts NONE = new DrainCounts(0, 0, 0, 0);

  public static DrainCounts ofKept(int connections) {
    return new DrainCounts(connections, 0, 0, 0);
  }

  /** Returns the counts for one connection that has closed. */
  public static DrainCounts ofClosed(boolean forced, int lostRequests) {
    return new DrainCounts(0, forced ? 0 : 1, forced ? 1 : 0, lostRequests);
  }

  public DrainCounts plus(DrainCounts other) {
    return new DrainCounts(
        kept + other.kept,
        closed + other.closed,
        forceClosed + other.forceClosed,
        lostRequests + other.lostRequests);
  }

  /** Returns whether no connection was force-closed and no request may have been lost. */
  public boolean hasCompletedEverything() {
    return forceClosed == 0 && lostRequests == 0;
  }

  /** Returns the number of connections. */
  public int total() {
    return kept + closed + forceClosed;
  }
}
