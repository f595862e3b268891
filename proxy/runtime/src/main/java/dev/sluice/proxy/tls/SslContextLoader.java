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

  private static final String KEY_PREFIX = "tls.key";
  private static final String TRUST_PREFIX = "tls.trust";
  private static final List<String> DEFAULT_PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

  private final TlsConfig config;
  private final SSLParameters supported;

  private SslContextLoader(TlsConfig config) {
    this.config = config;
    try {
      this.supported = SSLContext.getDefault().getSupportedSSLParameters();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("The default TLS context is not available", e);
    }
  }

  /**
   * Builds a server context.
   *
   * @param config a configuration that has a key
   */
  public static ServerTlsContext forServer(TlsConfig config) throws TlsMaterialException {
    return new SslContextLoader(config).buildServerContext();
  }

  /** Builds a client context for broker connections. */
  public static SslContext forClient(TlsConfig config) throws TlsMaterialException {
    return new SslContextLoader(config).buildClientContext();
  }

  /** Builds a JDK client context. The caller is responsible for host name verification. */
  public static SSLContext forJdkClient(TlsConfig config) throws TlsMaterialException {
    return new SslContextLoader(config).buildClientContext().context();
  }

  /** Loads the certificate that belongs to a private key. */
  public static X509Certificate loadCertificate(PrivateKeyConfig key) throws TlsMaterialException {
    return loadKeyAndChain(key).chain().getFirst();
  }

  /** Checks that {@link #forServer} succeeds for the configuration. */
  public static void validateServer(TlsConfig config) throws TlsMaterialException {
    var _ = forServer(config);
  }

  private ServerTlsContext buildServerContext() throws TlsMaterialException {
    var keyAndChain = loadKeyAndChain(config.key().orElseThrow());
    var builder =
        SslContextBuilder.forServer(keyAndChain.key(), keyAndChain.chain())
            .clientAuth(
                switch (config.clientAuth()) {
                  case NONE -> ClientAuth.NONE;
                  case REQUESTED -> ClientAuth.OPTIONAL;
                  case REQUIRED -> ClientAuth.REQUIRE;
                });
    return new ServerTlsContext(
        build(builder),
        protocols(),
        config.clientAuth(),
        CertificateInfo.of(keyAndChain.chain().getFirst()));
  }

  private JdkSslContext buildClientContext() throws TlsMaterialException {
    var builder = SslContextBuilder.forClient();
    if (config.key().isPresent()) {
      var keyAndChain = loadKeyAndChain(config.key().get());
      builder.keyManager(keyAndChain.key(), keyAndChain.chain());
    }
    builder.endpointIdentificationAlgorithm(config.verifiesPeer() ? "HTTPS" : null);
    return build(builder);
  }

  private JdkSslContext build(SslContextBuilder builder) throws TlsMaterialException {
    switch (config.trust()) {
      case TrustConfig.Platform() -> {}
      case TrustConfig.Insecure() -> builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
      case TrustConfig.Store(var store, _) -> builder.trustManager(loadTrustedCertificates(store));
    }
    builder.sslProvider(SslProvider.JDK).protocols(protocols());
    if (!config.cipherSuites().equals(AllowDenyList.DEFAULT)) {
      builder.ciphers(cipherSuites(), IdentityCipherSuiteFilter.INSTANCE);
    }
    try {
      // The JDK provider always builds this type.
      return (JdkSslContext) builder.build();
    } catch (SSLException | IllegalArgumentException e) {
      throw new TlsMaterialException("tls: Cannot create the TLS context: " + e.getMessage());
    }
  }

  private static KeyAndChain loadKeyAndChain(PrivateKeyConfig keyConfig)
      throws TlsMaterialException {
    var keyAndChain =
        switch (keyConfig) {
          case PrivateKeyConfig.PemFiles(var certificates, var privateKey, var password) ->
              readPem(
                  PemFile.read(KEY_PREFIX + ".certificateFile", certificates.path()),
                  new PemKeyReader(
                      PemFile.read(KEY_PREFIX + ".privateKeyFile", privateKey.path()), password));
          case PrivateKeyConfig.Store(var store, var password)
              when store.type() == KeyStoreConfig.Type.PEM -> {
            var file = PemFile.read(KEY_PREFIX + ".storeFile", store.file().path());
            yield readPem(file, new PemKeyReader(file, password.or(store::password)));
          }
          case PrivateKeyConfig.Store(var store, var password) ->
              LoadedKeyStore.load(KEY_PREFIX, store).keyAndChain(password);
        };
    if (!keyAndChain.keyMatchesCertificate()) {
      throw new TlsMaterialException(
          "tls.key: The private key does not match the first certificate ('"
              + keyAndChain.chain().getFirst().getSubjectX500Principal().getName()
              + "'). Check that both belong to the same key pair.");
    }
    return keyAndChain;
  }

  private static KeyAndChain readPem(PemFile certificates, PemKeyReader keyReader)
      throws TlsMaterialException {
    var chain = certificates.certificates();
    return new KeyAndChain(keyReader.read(), chain);
  }

  private static List<X509Certificate> loadTrustedCertificates(KeyStoreConfig store)
      throws TlsMaterialException {
    return store.type() == KeyStoreConfig.Type.PEM
        ? PemFile.read(TRUST_PREFIX + ".storeFile", store.file().path()).certificates()
        : LoadedKeyStore.load(TRUST_PREFIX, store).trustedCertificates();
  }

  private List<String> protocols() throws TlsMaterialException {
    var available = Arrays.asList(supported.getProtocols());
    var defaults = DEFAULT_PROTOCOLS.stream().filter(available::contains).toList();
    return select("tls.protocols", config.protocols(), available, defaults);
  }

  private List<String> cipherSuites() throws TlsMaterialException {
    var available = Arrays.asList(supported.getCipherSuites());
    try {
      var defaults =
          Arrays.asList(SSLContext.getDefault().getDefaultSSLParameters().getCipherSuites());
      return select("tls.cipherSuites", config.cipherSuites(), available, defaults);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("The default TLS context is not available", e);
    }
  }

  private static List<String> select(
      String configKey, AllowDenyList selection, List<String> available, List<String> defaults)
      throws TlsMaterialException {
    for (var name : selection.allow()) {
      if (!available.contains(name)) {
        throw TlsMaterialException.of(
            configKey + ".allow",
            "This JDK does not support '" + name + "'. Supported values: " + available);
      }
    }
    var selected = selection.resolve(defaults);
    if (selected.isEmpty()) {
      throw TlsMaterialException.of(configKey, "The deny list excludes every allowed value.");
    }
    return selected;
  }
}
