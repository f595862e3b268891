// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import static dev.sluice.proxy.runtime.net.NettyFutures.onTimeout;
import static dev.sluice.proxy.runtime.net.NettyFutures.runBlocking;

import dev.sluice.proxy.lifecycle.DurationFormat;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;

/** Resolves host names with the system resolver. Lookups block, so they run off the event loops. */
public final class HostResolver {

  /** The system resolver's own timeout can be several minutes. */
  static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

  private HostResolver() {}

  /**
   * Resolves all addresses of a host, in the system's order.
   *
   * @param executor completes the future; the result is discarded if it has shut down
   * @return a future for at least one address; fails with {@link UnknownHostException}, including
   *     on timeout
   */
  public static Future<List<InetAddress>> resolve(String host, EventExecutor executor) {
    var lookup =
        runBlocking("resolve-" + host, executor, () -> List.of(InetAddress.getAllByName(host)));
    onTimeout(lookup, executor, LOOKUP_TIMEOUT, () -> lookup.tryFailure(timeoutException(host)));
    return lookup;
  }

  private static UnknownHostException timeoutException(String host) {
    return new UnknownHostException(
        host + ": DNS lookup timed out after " + DurationFormat.format(LOOKUP_TIMEOUT));
  }
}
