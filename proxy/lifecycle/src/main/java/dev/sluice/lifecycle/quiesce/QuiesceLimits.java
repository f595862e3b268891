package dev.sluice.lifecycle.quiesce;

import java.time.Duration;

/** Timing defaults and limits for quiescing. */
public final class QuiesceLimits {

  /** The default time for which a client is throttled. */
  public static final Duration PAUSE = Duration.ofMillis(100);

  /** The minimum throttle time, which leaves room for the quiet period and the close margin. */
  public static final Duration MIN_PAUSE = Duration.ofMillis(50);

  /** The maximum throttle time, which limits the added client latency. */
  public static final Duration MAX_PAUSE = Duration.ofMillis(200);

  /** The default time to wait for a client to reconnect to a node. */
  public static final Duration RECONNECT_WAIT = Duration.ofMillis(150);

  /**
   * The time a reconnected client gets to register that the node is up. Some clients exit if they
   * consider all nodes down.
   */
  public static final Duration RETURN_SETTLES = Duration.ofMillis(50);

  /** The maximum reconnect wait. It applies once per node. */
  public static final Duration MAX_RECONNECT_WAIT = Duration.ofSeconds(2);

  /** The time without reads required before a throttled connection is half-closed. */
  public static final Duration SILENCE = Duration.ofMillis(10);

  /** The throttle time that must remain when the connection is half-closed. */
  public static final Duration CLOSE_MARGIN = Duration.ofMillis(20);

  /** The maximum time between the end of the grace period and the drain deadline. */
  public static final Duration MAX_LAST_PART = Duration.ofSeconds(2);

  /**
   * The number of throttle periods to wait for a response that supports throttling. A client that
   * sends nothing for this long is idle.
   */
  public static final int PATIENCE_IN_PAUSES = 5;

  /** The maximum time to wait for a fetch response while reads are suspended. */
  public static final Duration IN_PLACE_BUDGET = Duration.ofMillis(50);

  /** The idle timeout for a quiescing connection that is still in its handshake. */
  public static final Duration HANDSHAKE_PATIENCE = Duration.ofSeconds(1);

  /** The time a half-closed connection waits for the client's EOF. */
  public static final Duration LINGER = Duration.ofSeconds(5);

  private QuiesceLimits() {}
}
