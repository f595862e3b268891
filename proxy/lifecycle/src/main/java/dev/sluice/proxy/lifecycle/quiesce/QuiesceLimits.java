// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

import java.time.Duration;

/** The timing and limits for closing or switching a connection. */
public final class QuiesceLimits {

  /** The time for which a client is throttled, unless it is far away. */
  public static final Duration THROTTLE_TIME = Duration.ofMillis(100);

  /** The maximum throttle time, which limits the added client latency. */
  public static final Duration MAX_THROTTLE_TIME = Duration.ofMillis(200);

  /** The default time to wait for a client to reconnect to a node. */
  public static final Duration DEFAULT_RECONNECT_WAIT = Duration.ofMillis(150);

  /**
   * The time a reconnected client gets to register that the node is up. Some clients exit if they
   * consider all nodes down.
   */
  public static final Duration RECONNECT_SETTLE_TIME = Duration.ofMillis(50);

  /**
   * The number of in-flight requests at which a closing connection stops reading. Such a client is
   * sending faster than the broker responds, and a throttle does not stop the requests that it has
   * already sent.
   */
  public static final int MAX_IN_FLIGHT_WHILE_CLOSING = 32;

  /** The time without traffic required before a throttled connection is half-closed. */
  public static final Duration QUIET_PERIOD = Duration.ofMillis(10);

  /** The throttle time that must remain when the connection is half-closed. */
  public static final Duration CLOSE_MARGIN = Duration.ofMillis(20);

  /** The maximum time between the end of the grace period and the drain deadline. */
  public static final Duration MAX_FINAL_PERIOD = Duration.ofSeconds(2);

  /**
   * The number of throttle periods to wait for a response that supports throttling. A client that
   * sends nothing for this long is idle.
   */
  public static final int IDLE_THROTTLE_PERIODS = 5;

  /**
   * Added to the idle timeout, so that it is not a round number. Applications often send at round
   * intervals, and their next request would otherwise be in transit just as the connection closes.
   */
  public static final Duration IDLE_TIMEOUT_OFFSET = Duration.ofMillis(70);

  /** The maximum time to wait for a fetch response while reads are suspended. */
  public static final Duration SUSPENDED_FETCH_TIMEOUT = Duration.ofMillis(50);

  /**
   * The time after which the proxy answers a fetch that has a longer maximum wait. It equals the
   * default {@code fetch.max.wait.ms} of the Java client.
   */
  public static final Duration LONG_FETCH_TIMEOUT = Duration.ofMillis(500);

  /**
   * The time a client gets to reconnect before its next offset commit. The proxy waits for the
   * commit if closing the connection at its idle timeout would leave less.
   */
  public static final Duration COMMIT_RECONNECT_MARGIN = Duration.ofMillis(500);

  /** How long after its expected time the proxy waits for an OffsetCommit request. */
  public static final Duration COMMIT_WAIT = Duration.ofSeconds(1);

  /** The idle timeout for a quiescing connection that is still in its handshake. */
  public static final Duration HANDSHAKE_IDLE_TIMEOUT = Duration.ofSeconds(1);

  /** The age up to which an operation waits for a client to log in. */
  public static final Duration LOGIN_TIME = Duration.ofSeconds(3);

  /**
   * How long a half-closed connection must be silent before it is closed without the client's EOF.
   * Some clients, such as franz-go, do not read from a connection until they use it again.
   */
  public static final Duration HALF_CLOSE_TIMEOUT = Duration.ofMillis(500);

  /** Replaces {@link #HALF_CLOSE_TIMEOUT} once a connection has carried {@code acks=0} requests. */
  public static final Duration ACKS_ZERO_HALF_CLOSE_TIMEOUT = Duration.ofSeconds(1);

  /**
   * The maximum time that a new connection waits for its client's earlier {@code acks=0} requests.
   */
  public static final Duration MAX_BACKLOG_WAIT = Duration.ofSeconds(5);

  private QuiesceLimits() {}
}
