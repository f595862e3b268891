package dev.sluice.proxy.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.security.NoSuchAlgorithmException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * Builds SSL contexts from a {@link TlsConfig}. Reads files, so it must not run on an event loop.
 */
public final class SslContextLoader {

  private static final String KEY = "tls.key";
  private static final String TRUST = "tls.trust";
  private static final List<String> USUAL_PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

  private final TlsConfig spec;
  private final SSLParameters supported;

  private SslContextLoader(TlsConfig spec) {
    this.spec = spec;
    try {
      this.supported = SSLContext.getDefault().getSupportedSSLParameters();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("expected this JDK to speak TLS", e);
    }
  }

  /**
   * Builds a server context.
   *
   * @param spec a configuration that has a key
   */
  public static ServerTlsContext towardsClients(TlsConfig spec) throws TlsMaterialException {
    return new SslContextLoader(spec).server();
  }

  /** Builds a client context for broker connections. */
  public static SslContext towardsBrokers(TlsConfig spec) throws TlsMaterialException {
    return new SslContextLoader(spec).client();
  }

  /** Builds a JDK client context. The caller is responsible for host name verification. */
  public static SSLContext ofCaller(TlsConfig spec) throws TlsMaterialException {
    return new SslContextLoader(spec).client().context();
  }

  /** Checks that {@link #towardsClients} succeeds for the configuration. */
  public static void checkTowardsClients(TlsConfig spec) throws TlsMaterialException {
    var _ = towardsClients(spec);
  }

  /** Checks that {@link #towardsBrokers} succeeds for the configuration. */
  public static void checkTowardsBrokers(TlsConfig spec) throws TlsMaterialException {
    var _ = towardsBrokers(spec);
  }

  private ServerTlsContext server() throws TlsMaterialException {
    var shown = shown(spec.key().orElseThrow());
    var builder =
        SslContextBuilder.forServer(shown.key(), shown.chain())
            .clientAuth(
                switch (spec.clientAuth()) {
                  case NONE -> ClientAuth.NONE;
                  case REQUESTED -> ClientAuth.OPTIONAL;
                  case REQUIRED -> ClientAuth.REQUIRE;
                });
    return new ServerTlsContext(
        build(builder),
        protocols(),
        spec.clientAuth(),
        CertificateInfo.of(shown.chain().getFirst()));
  }

  private JdkSslContext client() throws TlsMaterialException {
    var builder = SslContextBuilder.forClient();
    if (spec.key().isPresent()) {
      var shown = shown(spec.key().get());
      builder.keyManager(shown.key(), shown.chain());
    }
    builder.endpointIdentificationAlgorithm(spec.verifies() ? "HTTPS" : null);
    return build(builder);
  }

  private JdkSslContext build(SslContextBuilder builder) throws TlsMaterialException {
    switch (spec.trust()) {
      case TrustConfig.Platform() -> {}
      case TrustConfig.Insecure() -> builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
      case TrustConfig.Stored(var store, _) -> builder.trustManager(trusted(store));
    }
    builder.sslProvider(SslProvider.JDK).protocols(protocols());
    if (!spec.cipherSuites().equals(AllowDenyList.USUAL)) {
      builder.ciphers(cipherSuites(), IdentityCipherSuiteFilter.INSTANCE);
    }
    try {
      // The JDK provider always builds this type.
      return (JdkSslContext) builder.build();
    } catch (SSLException | IllegalArgumentException e) {
      throw new TlsMaterialException(
          "expected tls to make a TLS context, found: " + e.getMessage() + "; correct it");
    }
  }

  private static KeyAndChain shown(KeyConfig key) throws TlsMaterialException {
    var pairing =
        switch (key) {
          case KeyConfig.Pair(var certificates, var privateKey, var password) ->
              pairing(
                  PemFile.read(KEY + ".certificateFile", certificates.path()),
                  new PemKey(PemFile.read(KEY + ".privateKeyFile", privateKey.path()), password));
          case KeyConfig.Stored(var store, var password)
              when store.type() == StoreConfig.Type.PEM -> {
            var file = PemFile.read(KEY + ".storeFile", store.file().path());
            yield pairing(file, new PemKey(file, password.or(store::password)));
          }
          case KeyConfig.Stored(var store, var password) ->
              LoadedKeyStore.open(KEY, store).pairing(password);
        };
    if (!pairing.matches()) {
      throw new TlsMaterialException(
          "expected tls.key to have the private key of its first certificate, which is for '"
              + pairing.chain().getFirst().getSubjectX500Principal().getName()
              + "', found another key; see that both files are of one pair");
    }
    return pairing;
  }

  private static KeyAndChain pairing(PemFile certificates, PemKey key) throws TlsMaterialException {
    var chain = certificates.certificates();
    return new KeyAndChain(key.read(), chain);
  }

  private static List<X509Certificate> trusted(StoreConfig store) throws TlsMaterialException {
    return store.type() == StoreConfig.Type.PEM
        ? PemFile.read(TRUST + ".storeFile", store.file().path()).certificates()
        : LoadedKeyStore.open(TRUST, store).trusted();
  }

  private List<String> protocols() throws TlsMaterialException {
    var known = Arrays.asList(supported.getProtocols());
    var usual = USUAL_PROTOCOLS.stream().filter(known::contains).toList();
    return chosen("tls.protocols", spec.protocols(), known, usual);
  }

  private List<String> cipherSuites() throws TlsMaterialException {
    var known = Arrays.asList(supported.getCipherSuites());
    try {
      var usual =
          Arrays.asList(SSLContext.getDefault().getDefaultSSLParameters().getCipherSuites());
      return chosen("tls.cipherSuites", spec.cipherSuites(), known, usual);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("expected this JDK to speak TLS", e);
    }
  }

  private static List<String> chosen(
      String key, AllowDenyList choice, List<String> known, List<String> usual)
      throws TlsMaterialException {
    for (var one : choice.allow()) {
      if (!known.contains(one)) {
        throw TlsMaterialException.of(
            key + ".allow", "names that this JDK knows", "'" + one + "'", "choose among " + known);
      }
    }
    var chosen = choice.among(usual);
    if (chosen.isEmpty()) {
      throw TlsMaterialException.of(
          key, "something that is left to choose from", "that deny leaves nothing", "allow more");
    }
    return chosen;
  }
}
