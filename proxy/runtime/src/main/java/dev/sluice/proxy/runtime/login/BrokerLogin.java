// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import io.netty.handler.ssl.SslContext;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;

/** The loaded credentials of one element of {@code logins}, or of discovery. Thread-safe. */
public final class BrokerLogin {

  private static final Duration TRIAL_INTERVAL = Duration.ofMinutes(5);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

  /**
   * What later generations reuse while the files are unchanged.
   *
   * @param files the files as they were when they were loaded
   * @param tls whether the target uses TLS, with which {@code security.protocol} must agree
   */
  private record Credentials(
      List<FileReference> files,
      boolean tls,
      ClientProperties properties,
      Optional<JaasLogin> sasl,
      Optional<KeyStore.PrivateKeyEntry> key) {}

  private final List<ClientPrincipal> clients;
  private final Credentials credentials;
  private final Optional<TlsConfig> upstreamTls;
  private final Optional<SslContext> tls;

  /** The latest failure or trial, at a time of {@link System#nanoTime}. */
  private record Attempt(long nanos, Optional<String> error) {}

  private volatile Optional<Attempt> lastAttempt = Optional.empty();

  private volatile boolean acceptedSinceAttempt;

  private BrokerLogin(
      List<ClientPrincipal> clients,
      Credentials credentials,
      Optional<TlsConfig> upstreamTls,
      Optional<SslContext> tls) {
    this.upstreamTls = upstreamTls;
    this.clients = clients;
    this.credentials = credentials;
    this.tls = tls;
  }

  /**
   * Loads a login without using it. Blocks on file I/O.
   *
   * @param serving the logins of the generation that is serving
   */
  static BrokerLogin load(
      LoginConfig config, Optional<TlsConfig> upstreamTls, List<BrokerLogin> serving)
      throws InitializationException {
    boolean tls = upstreamTls.isPresent();
    var unchanged =
        serving.stream()
            .filter(
                it -> it.credentials.files().equals(config.files()) && it.credentials.tls() == tls)
            .findFirst();
    Credentials credentials;
    if (unchanged.isPresent()) {
      credentials = unchanged.get().credentials;
    } else {
      credentials = read(config.files(), ClientProperties.loadLogin(config, tls), tls);
    }
    Optional<SslContext> context = Optional.empty();
    if (unchanged.isPresent() && unchanged.get().upstreamTls.equals(upstreamTls)) {
      context = unchanged.get().tls;
    } else if (tls) {
      context = loadTls(credentials, upstreamTls.get());
    }
    var login = new BrokerLogin(config.clients(), credentials, upstreamTls, context);
    login.lastAttempt = unchanged.flatMap(it -> it.lastAttempt);
    for (var earlier : serving) {
      // A key store is renewed without a reload, so it must not give clients another identity.
      if (earlier.credentials.files().getFirst().equals(config.propertiesFile())
          && earlier.credentials.tls() == tls
          && !earlier.principal().equals(login.principal())) {
        throw credentials
            .properties()
            .invalid(
                "names a key store that now identifies %s instead of %s. Put the certificate of another principal into a new key store."
                    .formatted(login.name(), earlier.name()));
      }
    }
    return login;
  }

  /** Loads the discovery credentials without using them. Blocks on file I/O. */
  public static BrokerLogin forDiscovery(
      ClientProperties properties, Optional<TlsConfig> upstreamTls) throws InitializationException {
    var credentials = read(List.of(), properties, upstreamTls.isPresent());
    Optional<SslContext> context = Optional.empty();
    if (credentials.key().isPresent()) {
      context = loadTls(credentials, upstreamTls.orElseThrow());
    }
    return new BrokerLogin(List.of(), credentials, upstreamTls, context);
  }

  private static Credentials read(
      List<FileReference> files, ClientProperties properties, boolean tls)
      throws InitializationException {
    var key = tls ? properties.loadKey() : Optional.<KeyStore.PrivateKeyEntry>empty();

    return new Credentials(
        files,
        tls,
        properties,
        properties.usesSasl() ? Optional.of(new JaasLogin(properties)) : Optional.empty(),
        key);
  }

  private static Optional<SslContext> loadTls(Credentials credentials, TlsConfig upstream)
      throws InitializationException {
    if (credentials.key().isEmpty()) {
      if (credentials.sasl().isEmpty() && upstream.key().isPresent()) {
        throw credentials
            .properties()
            .invalid(
                "has neither sasl.jaas.config nor ssl.keystore.*, so its clients would get the proxy's own certificate.");
      }
      return Optional.empty();
    }
    try {
      return Optional.of(SslContextLoader.forLogin(upstream, credentials.key().get()));
    } catch (TlsMaterialException e) {
      throw credentials.properties().invalid("cannot be used with targetCluster." + e.message());
    }
  }

  /** Returns the SASL credentials, unless the login is a certificate alone or nothing. */
  public Optional<JaasLogin> sasl() {
    return credentials.sasl();
  }

  /** Returns the context for broker connections if the login has its own certificate. */
  public Optional<SslContext> tls() {
    return tls;
  }

  public ClientProperties properties() {
    return credentials.properties();
  }

  public Path file() {
    return credentials.properties().file();
  }

  /** Returns the {@link LoginStatus#principal}, or else the path of the file. */
  public String name() {
    return principal().orElseGet(file()::toString);
  }

  private Optional<String> principal() {
    return sasl().isPresent()
        ? sasl().get().userName()
        : tls.flatMap(SslContextLoader::clientSubjectOf).map(X500Principal::getName);
  }

  /** Returns whether a broker connection that was opened with one login may serve the other. */
  public boolean hasSameCredentials(BrokerLogin other) {
    return credentials.files().equals(other.credentials.files());
  }

  /** Returns whether brokers are known to give both logins the same permissions. */
  public boolean hasSamePrincipal(BrokerLogin other) {
    return hasSameCredentials(other)
        || (principal().isPresent() && principal().equals(other.principal()));
  }

  /** See {@link ClientProperties#describe}. */
  public String describe(Throwable failure) {
    return credentials.properties().describe(failure);
  }

  /** Records a failure to log in, or the result of a trial. The text must contain no secret. */
  public void setError(Optional<String> latest) {
    lastAttempt = Optional.of(new Attempt(System.nanoTime(), latest));
    acceptedSinceAttempt = false;
  }

  /**
   * Records that one broker has accepted the login. Another may still reject it, so this clears no
   * error, but makes a trial on all brokers due.
   */
  public void onAccepted() {
    acceptedSinceAttempt = true;
  }

  /** Returns whether the login was never tried, or so long ago that the result may be outdated. */
  public boolean isDueForTrial() {
    var last = lastAttempt.orElse(null);
    if (last == null) {
      return true;
    }
    var age = Duration.ofNanos(System.nanoTime() - last.nanos());
    if (last.error().isPresent()) {
      return acceptedSinceAttempt || age.compareTo(RETRY_INTERVAL) >= 0;
    }
    // A token or ticket that is not renewed will soon expire.
    boolean mayExpire = sasl().isPresent() && sasl().get().isRenewalFailing();
    return age.compareTo(mayExpire ? RETRY_INTERVAL : TRIAL_INTERVAL) >= 0;
  }

  public LoginStatus status() {
    var mechanism =
        sasl().map(JaasLogin::mechanism).orElse(credentials.tls() ? "SSL" : "PLAINTEXT");
    return new LoginStatus(
        clients, file(), principal(), mechanism, lastAttempt.flatMap(Attempt::error));
  }
}
