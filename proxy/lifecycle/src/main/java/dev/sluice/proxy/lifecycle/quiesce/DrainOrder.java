// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides when each connection of one client starts to close. It closes them node by node, so that
 * the client always has a broker available.
 *
 * <p>The next node follows when the client has reconnected to the previous one, or has failed to.
 * Each node gets at most an equal share of the remaining time.
 *
 * <p>Times are in nanoseconds and are passed in. Not thread-safe.
 *
 * @param <C> identifies a connection
 */
public final class DrainOrder<C> {

  /** The node ID of a bootstrap connection, which clients are not expected to reopen. */
  public static final int BOOTSTRAP = -1;

  private static final long SPREAD_PER_CLIENT_NANOS = Duration.ofMillis(1).toNanos();
  private static final long MAX_SPREAD_NANOS = Duration.ofSeconds(1).toNanos();

  private final long reconnectWaitNanos;
  private final SortedMap<Integer, Set<C>> waitingByNode = new TreeMap<>();

  /** The connections to {@link #currentNode} that have started to close and are still open. */
  private final Set<C> closing = new HashSet<>();

  private int currentNode = BOOTSTRAP;
  private boolean reconnected;
  private boolean started;
  private long nextStartAt;

  /**
   * Creates an order without connections.
   *
   * @param reconnectWait how long the client gets to reconnect to a node and receive a response
   */
  public DrainOrder(long startAt, Duration reconnectWait) {
    this.nextStartAt = startAt;
    this.reconnectWaitNanos = reconnectWait.toNanos();
  }

  /** Returns when one of several clients starts, so that they do not all reconnect at once. */
  public static long startTime(long now, DrainDeadline deadline, int index, int clients) {
    long maxSpread = Math.clamp((deadline.lastStart() - now) / 10, 0, MAX_SPREAD_NANOS);
    return now + index * Math.min(SPREAD_PER_CLIENT_NANOS, maxSpread / clients);
  }

  /**
   * Adds a connection. If all earlier connections have already started to close, this one waits
   * until the client has had time to reconnect.
   */
  public void add(C connection, int nodeId, long now) {
    if (started && waitingByNode.isEmpty()) {
      closing.clear();
      currentNode = BOOTSTRAP;
      nextStartAt = now + reconnectWaitNanos;
    }
    waitingByNode.computeIfAbsent(nodeId, _ -> new LinkedHashSet<>()).add(connection);
  }

  /** Records that a connection has closed, or that the proxy has sent EOF on it. Idempotent. */
  public void onClosed(C connection, long now) {
    // The connection may have closed before its turn. A node without connections needs no turn.
    waitingByNode.values().forEach(waiting -> waiting.remove(connection));
    waitingByNode.values().removeIf(Set::isEmpty);

    boolean lastOfCurrentNode = closing.remove(connection) && closing.isEmpty();
    if (lastOfCurrentNode) {
      nextStartAt = Alarm.earliest(nextStartAt, now + waitBeforeNextNodeNanos());
    }
  }

  private long waitBeforeNextNodeNanos() {
    if (currentNode == BOOTSTRAP) {
      return 0;
    }
    return reconnected ? QuiesceLimits.RECONNECT_SETTLE_TIME.toNanos() : reconnectWaitNanos;
  }

  /** Records that a new connection of the client has received a response from a node. */
  public void onReconnected(int nodeId, long now) {
    if (nodeId == currentNode && nodeId != BOOTSTRAP && !reconnected) {
      reconnected = true;
      if (closing.isEmpty()) {
        nextStartAt = now + QuiesceLimits.RECONNECT_SETTLE_TIME.toNanos();
      }
    }
  }

  /** Returns when {@link #takeDue} has a result, or empty if no connection is waiting. */
  public OptionalLong nextStartAt(DrainDeadline deadline) {
    if (waitingByNode.isEmpty()) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(Alarm.earliest(nextStartAt, deadline.lastStart()));
  }

  /** Returns the connections that must start to close now. Each is returned once. */
  public List<C> takeDue(long now, DrainDeadline deadline) {
    long remainingNanos = deadline.lastStart() - now;
    boolean outOfTime = remainingNanos <= 0;
    boolean nextNodeDue = outOfTime || now - nextStartAt >= 0;
    if (waitingByNode.isEmpty() || !nextNodeDue) {
      return List.of();
    }
    int dueNodes = outOfTime ? waitingByNode.size() : 1;
    var due = new ArrayList<C>();
    for (int i = 0; i < dueNodes; i++) {
      // A client's connections close one broker at a time. Divide the remaining time evenly among
      // the brokers, so that a slow connection cannot use up the time of the others.
      nextStartAt = now + remainingNanos / waitingByNode.size();
      currentNode = waitingByNode.firstKey();
      due.addAll(waitingByNode.pollFirstEntry().getValue());
    }
    started = true;
    reconnected = false;
    closing.clear();
    closing.addAll(due);
    return due;
  }
}
