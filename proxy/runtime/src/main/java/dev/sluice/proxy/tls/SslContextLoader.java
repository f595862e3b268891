package dev.sluice.proxy.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Builds SSL contexts from a {@link TlsConfig}. Reads files, so it must not run on an event loop.
 *
 * <p>Each context has its own session cache and ticket keys, so a session cannot be resumed with
 * other settings than those that verified it.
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
        build(builder, config.clientAuth() != TrustConfig.ClientAuth.NONE),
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
    return build(builder, config.verifiesPeer());
  }

  private JdkSslContext build(SslContextBuilder builder, boolean verifiesPeer)
      throws TlsMaterialException {
    builder.sslProvider(SslProvider.JDK).protocols(protocols());
    if (!config.cipherSuites().equals(AllowDenyList.DEFAULT)) {
      builder.ciphers(cipherSuites(), IdentityCipherSuiteFilter.INSTANCE);
    }
    try {
      var trustManager =
          switch (config.trust()) {
            case TrustConfig.Platform() -> verifiesPeer ? trustManager(null) : null;
            case TrustConfig.Insecure() ->
                InsecureTrustManagerFactory.INSTANCE.getTrustManagers()[0];
            case TrustConfig.Store store -> loadTrustManager(store);
          };
      if (trustManager != null) {
        builder.trustManager(trustManager);
      }
      // The JDK provider always builds this type.
      var context = (JdkSslContext) builder.build();
      var verifier =
          new PeerVerifier(
              context,
              protocols(),
              context.isClient() || config.clientAuth() == TrustConfig.ClientAuth.REQUIRED,
              verifiesPeer ? (X509TrustManager) trustManager : null);
      context.attributes().attr(PeerVerifier.KEY).set(verifier);
      return context;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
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

  private static X509ExtendedTrustManager loadTrustManager(TrustConfig.Store trust)
      throws TlsMaterialException, GeneralSecurityException, IOException {
    var certificates = new ArrayList<X509Certificate>();
    var crls = new ArrayList<X509CRL>();
    if (trust.store().type() == KeyStoreConfig.Type.PEM) {
      for (var path : FileReference.expand(trust.store().file().path())) {
        var file = PemFile.read(TRUST_PREFIX + ".storeFile", path);
        certificates.addAll(file.certificates());
        crls.addAll(file.crls());
      }
    } else {
      certificates.addAll(LoadedKeyStore.load(TRUST_PREFIX, trust.store()).trustedCertificates());
    }
    if (trust.crlFile().isPresent()) {
      crls.addAll(RevocationLists.read(trust.crlFile().get().path()));
    }
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (int i = 0; i < certificates.size(); i++) {
      store.setCertificateEntry(Integer.toString(i), certificates.get(i));
    }
    return crls.isEmpty()
        ? trustManager(store)
        : new CrlTrustManager(
            trustManager(store), RevocationLists.validate(crls, certificates, Instant.now()));
  }

  /** Returns the JDK's trust manager for a store, or for the platform's if it is null. */
  private static X509ExtendedTrustManager trustManager(@Nullable KeyStore store)
      throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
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
