package dev.sluice.proxy.cluster;

import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.TlsContexts;
import dev.sluice.proxy.tls.ServerTlsContext;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsMaterialException;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.time.Instant;
import java.util.HashMap;
import org.jspecify.annotations.Nullable;

/** Loads a generation's keys and certificates on a separate thread, because file access blocks. */
final class TlsContextsFactory {

  /** A stable identifier for alerts. */
  static final String ERROR_CODE = "tls_unusable";

  private TlsContextsFactory() {}

  /**
   * Starts loading.
   *
   * @param rejectExpired whether an expired gateway certificate is an error
   * @return a future on the control thread that may fail with {@link InitializationException}
   */
  static Future<TlsContexts> create(
      VirtualClusterConfig config, boolean rejectExpired, EventExecutor controlExecutor) {
    boolean plaintext =
        config.upstreamTls().isEmpty()
            && config.gateways().stream().allMatch(gateway -> gateway.tls().isEmpty());
    if (plaintext) {
      return controlExecutor.newSucceededFuture(TlsContexts.PLAINTEXT);
    }
    Promise<TlsContexts> promise = controlExecutor.newPromise();
    Thread.ofVirtual().name("tls-loader").start(() -> load(config, rejectExpired, promise));
    return promise;
  }

  private static void load(
      VirtualClusterConfig config, boolean rejectExpired, Promise<TlsContexts> promise) {
    var location = "targetCluster";
    try {
      @Nullable SslContext upstreamContext = null;
      if (config.upstreamTls().isPresent()) {
        upstreamContext = SslContextLoader.forClient(config.upstreamTls().get());
      }
      var gatewayContexts = new HashMap<String, ServerTlsContext>();
      for (var gateway : config.gateways()) {
        location = "gateway " + gateway.name();
        if (gateway.tls().isPresent()) {
          var context = SslContextLoader.forServer(gateway.tls().get());
          var expiry = context.certificate().notAfter();
          if (rejectExpired && expiry.isBefore(Instant.now())) {
            promise.setFailure(
                new InitializationException(
                    ERROR_CODE, location + ": the certificate expired at " + expiry));
            return;
          }
          gatewayContexts.put(gateway.name(), context);
        }
      }
      promise.setSuccess(new TlsContexts(gatewayContexts, upstreamContext));
    } catch (TlsMaterialException e) {
      promise.setFailure(new InitializationException(ERROR_CODE, location + ": " + e.message()));
    } catch (RuntimeException e) {
      promise.setFailure(e);
    }
  }
}
