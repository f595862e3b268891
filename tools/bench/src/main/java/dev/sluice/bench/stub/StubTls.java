package dev.sluice.bench.stub;

import dev.sluice.bench.model.BenchSettings;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import javax.net.ssl.SSLException;

/**
 * The TLS settings of the stub broker and its clients. They use BoringSSL, because they share one
 * CPU and must together be faster than the variant.
 */
public final class StubTls {

  private StubTls() {}

  /** Completes a client or server context. All variants get the same key exchange. */
  public static SslContext build(SslContextBuilder builder) throws SSLException {
    return builder
        .sslProvider(SslProvider.OPENSSL_REFCNT)
        .protocols(BenchSettings.TLS_PROTOCOL)
        .option(OpenSslContextOption.GROUPS, new String[] {"x25519"})
        .build();
  }
}
