// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.EdECKey;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Builds SSL contexts from a {@link TlsConfig}. Reads files, so it must not run on an event loop.
 *
 * <p>Each context has its own session cache and ticket keys, so a session cannot be resumed with
 * other settings than those that verified it.
 *
 * <p>Only {@link #forGateway}, {@link #forBrokers} and {@link #forLogin} use BoringSSL. Such a
 * context frees its native memory when it is garbage-collected, and a connection's engine when its
 * handler is removed.
 */
public final class SslContextLoader {

  private static final String KEY_PREFIX = "tls.key";

  private static final List<String> DEFAULT_PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

  private static final AttributeKey<JdkSslContext> JDK_CONTEXT =
      AttributeKey.valueOf(SslContextLoader.class, "jdkContext");

  private static final AttributeKey<X500Principal> CLIENT_SUBJECT =
      AttributeKey.valueOf(SslContextLoader.class, "clientSubject");

  private final TlsConfig config;
  private final SSLContext jdkDefault;
  private final SSLParameters supported;

  /** Null if the caller needs the JDK's engine. */
  private final @Nullable Consumer<String> onJdkRequired;

  private SslContextLoader(TlsConfig config, @Nullable Consumer<String> onJdkRequired) {
    this.config = config;
    this.onJdkRequired = onJdkRequired;
    try {
      this.jdkDefault = SSLContext.getDefault();
      this.supported = jdkDefault.getSupportedSSLParameters();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("The default TLS context is not available", e);
    }
  }

  /**
   * Builds a server context that uses BoringSSL if possible.
   *
   * @param config a configuration that has a key
   * @param onJdkRequired receives the reason if BoringSSL is available but cannot be used
   */
  public static ServerTlsContext forGateway(TlsConfig config, Consumer<String> onJdkRequired)
      throws TlsMaterialException {
    return new SslContextLoader(config, onJdkRequired).buildServerContext();
  }

  /** Like {@link #forGateway}, for the client context of broker connections. */
  public static SslContext forBrokers(TlsConfig config, Consumer<String> onJdkRequired)
      throws TlsMaterialException {
    return new SslContextLoader(config, onJdkRequired).buildClientContext();
  }

  /** Like {@link #forBrokers}, with another key than that of the configuration. */
  public static SslContext forLogin(TlsConfig config, KeyStore.PrivateKeyEntry key)
      throws TlsMaterialException {
    var chain = Arrays.stream(key.getCertificateChain()).map(X509Certificate.class::cast).toList();
    return new SslContextLoader(config, _ -> {})
        .buildClientContext(new KeyAndChain(key.getPrivateKey(), chain));
  }

  /** Returns the context with the same settings and the JDK's engine, which needs no release. */
  public static JdkSslContext jdkContextOf(SslContext context) {
    return context instanceof JdkSslContext jdk
        ? jdk
        : Objects.requireNonNull(context.attributes().attr(JDK_CONTEXT).get());
  }

  /** Returns whether only the JDK's engine supports the key that a session's peer has presented. */
  public static boolean needsJdkEngine(SSLSession session) {
    try {
      return !TlsEngineSelector.isSupported(session.getPeerCertificates()[0].getPublicKey());
    } catch (SSLPeerUnverifiedException _) {
      return false;
    }
  }

  /**
   * Builds a server context that uses the JDK's engine.
   *
   * @param config a configuration that has a key
   */
  public static ServerTlsContext forServer(TlsConfig config) throws TlsMaterialException {
    return new SslContextLoader(config, null).buildServerContext();
  }

  /** Builds a client context that uses the JDK's engine and verifies host names. */
  public static SslContext forClient(TlsConfig config) throws TlsMaterialException {
    return new SslContextLoader(config, null).buildClientContext();
  }

  /** Builds a JDK client context. The caller is responsible for host name verification. */
  public static SSLContext forJdkClient(TlsConfig config) throws TlsMaterialException {
    return jdkContextOf(forClient(config)).context();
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
        build(builder, keyAndChain.key(), config.clientAuth() != TrustConfig.ClientAuth.NONE),
        protocols(),
        config.clientAuth(),
        CertificateInfo.of(keyAndChain.chain().getFirst()),
        SubjectAltNames.of(keyAndChain.chain().getFirst()));
  }

  private SslContext buildClientContext() throws TlsMaterialException {
    return buildClientContext(
        config.key().isPresent() ? loadKeyAndChain(config.key().get()) : null);
  }

  private SslContext buildClientContext(@Nullable KeyAndChain keyAndChain)
      throws TlsMaterialException {
    var builder = SslContextBuilder.forClient();
    PrivateKey key = null;
    X500Principal subject = null;
    if (keyAndChain != null) {
      subject = keyAndChain.chain().getFirst().getSubjectX500Principal();
      key = keyAndChain.key();
      builder.keyManager(key, keyAndChain.chain());
    }
    builder.endpointIdentificationAlgorithm(config.verifiesPeer() ? "HTTPS" : null);
    var context = build(builder, key, config.verifiesPeer());
    context.attributes().attr(CLIENT_SUBJECT).set(subject);
    return context;
  }

  /** Returns the subject of the certificate that a client context presents, if any. */
  public static Optional<X500Principal> clientSubjectOf(SslContext context) {
    return Optional.ofNullable(context.attributes().attr(CLIENT_SUBJECT).get());
  }

  private SslContext build(
      SslContextBuilder builder, @Nullable PrivateKey key, boolean verifiesPeer)
      throws TlsMaterialException {
    builder.sslProvider(SslProvider.JDK).protocols(protocols());
    if (config.cipherSuites().equals(AllowDenyList.DEFAULT)) {
      builder.ciphers(null, (_, defaults, available) -> defaultCipherSuites(defaults, available));
    } else {
      builder.ciphers(cipherSuites(), IdentityCipherSuiteFilter.INSTANCE);
    }
    try {
      var trustManager =
          switch (config.trust()) {
            case TrustConfig.Platform() -> trustManager(verifiesPeer ? null : emptyKeyStore());
            case TrustConfig.Insecure() ->
                (X509ExtendedTrustManager)
                    InsecureTrustManagerFactory.INSTANCE.getTrustManagers()[0];
            case TrustConfig.Store store -> loadTrustManager(store);
          };
      builder.trustManager(trustManager);
      // The JDK provider always builds this type.
      var context = (JdkSslContext) builder.build();
      validateCipherSuites(context.isServer() ? key : null);
      var verifier =
          new PeerVerifier(
              config,
              context,
              protocols(),
              context.isClient() || config.clientAuth() == TrustConfig.ClientAuth.REQUIRED,
              verifiesPeer ? trustManager : null);
      context.attributes().attr(PeerVerifier.KEY).set(verifier);
      return maybeUseBoringSsl(builder, context, key, trustManager);
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw TlsMaterialException.of("tls", "Cannot create the TLS context: " + e.getMessage());
    }
  }

  /** Returns a BoringSSL context with the settings of the JDK's, or else the JDK's. */
  private SslContext maybeUseBoringSsl(
      SslContextBuilder builder,
      JdkSslContext jdk,
      @Nullable PrivateKey key,
      X509ExtendedTrustManager trustManager)
      throws TlsMaterialException {
    if (onJdkRequired == null || !TlsEngineSelector.isBoringSslAvailable()) {
      return jdk;
    }
    var protocols = protocols();

    var obstacle =
        TlsEngineSelector.findUnsupportedSetting(config, protocols, key, jdk.isServer())
            .or(() -> TlsEngineSelector.findJvmRestriction(jdkDefault, protocols));
    if (obstacle.isPresent()) {
      onJdkRequired.accept(obstacle.get());
      return jdk;
    }
    try {
      var context =
          builder
              .sslProvider(SslProvider.OPENSSL)
              .trustManager(new BoringSslTrustManager(trustManager))
              .ciphers(jdk.cipherSuites(), IdentityCipherSuiteFilter.INSTANCE)
              .build();
      context.attributes().attr(PeerVerifier.KEY).set(PeerVerifier.of(jdk));
      context.attributes().attr(JDK_CONTEXT).set(jdk);
      return context;
    } catch (SSLException | IllegalArgumentException e) {
      onJdkRequired.accept("BoringSSL rejected the settings: " + e.getMessage());
      return jdk;
    }
  }

  /** Netty's defaults lack one of the TLS 1.3 suites that BoringSSL always enables. */
  private static String[] defaultCipherSuites(List<String> defaults, Set<String> available) {
    return Stream.concat(defaults.stream(), TlsEngineSelector.TLS13_CIPHER_SUITES.stream())
        .distinct()
        .filter(available::contains)
        .toArray(String[]::new);
  }

  private static KeyStore emptyKeyStore() throws GeneralSecurityException, IOException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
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
    keyAndChain.validate();
    return keyAndChain;
  }

  private static KeyAndChain readPem(PemFile certificates, PemKeyReader keyReader)
      throws TlsMaterialException {
    var chain = certificates.certificates();
    return new KeyAndChain(keyReader.read(), chain);
  }

  private static X509ExtendedTrustManager loadTrustManager(TrustConfig.Store trust)
      throws TlsMaterialException, GeneralSecurityException, IOException {
    var material = TrustMaterial.read(trust);
    var certificates = material.certificates();
    var crls = material.crls();
    var store = emptyKeyStore();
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
    var defaults = Arrays.asList(jdkDefault.getDefaultSSLParameters().getCipherSuites());
    return select("tls.cipherSuites", config.cipherSuites(), available, defaults);
  }

  /**
   * Rejects a selection of cipher suites with which every handshake would fail.
   *
   * @param serverKey null for a client, whose key does not restrict the cipher suites
   */
  private void validateCipherSuites(@Nullable PrivateKey serverKey) throws TlsMaterialException {
    var protocols = protocols();
    if (cipherSuites().stream().noneMatch(suite -> isUsable(suite, protocols, serverKey))) {
      throw TlsMaterialException.of(
          "tls.cipherSuites",
          "None of the enabled cipher suites can be used with %s%s."
              .formatted(
                  String.join(" or ", protocols),
                  serverKey == null
                      ? ""
                      : " and the " + serverKey.getAlgorithm() + " key in tls.key"));
    }
  }

  /** Only the names of suites before TLS 1.3 contain the server's key type (RFC 8446, B.4). */
  private static boolean isUsable(
      String suite, List<String> protocols, @Nullable PrivateKey serverKey) {
    if (!suite.contains("_WITH_")) {
      return protocols.contains("TLSv1.3") && !suite.endsWith("_SCSV");
    }
    if (protocols.stream().allMatch("TLSv1.3"::equals)) {
      return false;
    }
    return switch (serverKey) {
      case null -> true;
      case RSAKey _ -> suite.contains("_RSA_");
      case ECKey _, EdECKey _ -> suite.contains("_ECDSA_");
      default -> true;
    };
  }

  private static List<String> select(
      String configKey, AllowDenyList selection, List<String> available, List<String> defaults)
      throws TlsMaterialException {
    for (var name : selection.allow()) {
      if (!available.contains(name)) {
        throw TlsMaterialException.of(
            configKey + ".allowed",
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
