// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.protocol.RequestHeaderParser;

/**
 * Lets a close or a switch act on a connection's traffic. Called on the connection's event loop.
 */
public interface TrafficInterceptor {

  /** Forwards everything. A connection uses this unless it is being closed or switched. */
  TrafficInterceptor NONE = new TrafficInterceptor() {};

  /** Returns whether requests that have not started must stay unread. */
  default boolean defersRequests() {
    return false;
  }

  /** Returns whether to forward a request that starts now. Otherwise it is read and discarded. */
  default boolean onRequest(RequestHeaderParser header) {
    return true;
  }

  /**
   * Returns the throttle time to set in a response that starts now, in milliseconds, or 0.
   *
   * @param position the position of its request in {@link InFlightRequests}
   */
  default int onResponse(long position) {
    return 0;
  }

  /** Called after any traffic, possibly in the middle of handling it. */
  default void onProgress() {}
}
