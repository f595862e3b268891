package dev.sluice.proxy.net;

import dev.sluice.lifecycle.DurationFormat;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Resolves host names with the system resolver. Lookups block, so they run off the event loops. */
public final class HostResolver {

  private static final Logger LOG = LoggerFactory.getLogger(HostResolver.class);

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
    Promise<List<InetAddress>> promise = executor.newPromise();
    Thread.ofVirtual().name("resolve-" + host).start(() -> lookUp(host, executor, promise));
    var timer =
        executor.schedule(
            () -> promise.tryFailure(timeoutException(host)),
            LOOKUP_TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS);
    promise.addListener(_ -> timer.cancel(false));
    return promise;
  }

  private static UnknownHostException timeoutException(String host) {
    return new UnknownHostException(
        host + ": DNS lookup timed out after " + DurationFormat.format(LOOKUP_TIMEOUT));
  }

  private static void lookUp(
      String host, EventExecutor executor, Promise<List<InetAddress>> promise) {
    try {
      var completion = resolveBlocking(host, promise);
      executor.execute(completion);
    } catch (RejectedExecutionException e) {
      LOG.atDebug()
          .addKeyValue("host", host)
          .log("Discarding DNS result because the executor has shut down");
    }
  }

  private static Runnable resolveBlocking(String host, Promise<List<InetAddress>> promise) {
    try {
      var addresses = List.of(InetAddress.getAllByName(host));
      return () -> promise.trySuccess(addresses);
    } catch (UnknownHostException | RuntimeException e) {
      return () -> promise.tryFailure(e);
    }
  }
}
