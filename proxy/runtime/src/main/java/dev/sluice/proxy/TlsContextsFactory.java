package dev.sluice.proxy;

import dev.sluice.proxy.tls.ServerTlsContext;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsMaterialException;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.util.HashMap;
import org.jspecify.annotations.Nullable;

/** Loads a generation's keys and certificates on a separate thread, because file access blocks. */
final class TlsContextsFactory {

  /** A stable identifier for alerts. */
  static final String CODE = "tls-unusable";

  private TlsContextsFactory() {}

  /**
   * Starts loading.
   *
   * @return a future on the control thread that may fail with {@link InitializationException}
   */
  static Future<TlsContexts> of(VirtualClusterConfig spec, EventExecutor control) {
    boolean plain =
        spec.upstreamTls().isEmpty()
            && spec.gateways().stream().allMatch(gateway -> gateway.tls().isEmpty());
    if (plain) {
      return control.newSucceededFuture(TlsContexts.NONE);
    }
    Promise<TlsContexts> made = control.newPromise();
    Thread.ofVirtual().name("tls-set-up").start(() -> make(spec, made));
    return made;
  }

  private static void make(VirtualClusterConfig spec, Promise<TlsContexts> made) {
    var where = "targetCluster";
    try {
      @Nullable SslContext brokers = null;
      if (spec.upstreamTls().isPresent()) {
        brokers = SslContextLoader.towardsBrokers(spec.upstreamTls().get());
      }
      var clients = new HashMap<String, ServerTlsContext>();
      for (var gateway : spec.gateways()) {
        where = "gateway " + gateway.name();
        if (gateway.tls().isPresent()) {
          clients.put(gateway.name(), SslContextLoader.towardsClients(gateway.tls().get()));
        }
      }
      made.setSuccess(new TlsContexts(clients, brokers));
    } catch (TlsMaterialException e) {
      made.setFailure(new InitializationException(CODE, where + ": " + e.sentence()));
    } catch (RuntimeException e) {
      made.setFailure(e);
    }
  }
}
