// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.LoginException;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.Login;
import org.apache.kafka.common.security.authenticator.AbstractLogin;
import org.apache.kafka.common.security.authenticator.DefaultLogin;
import org.apache.kafka.common.security.authenticator.SaslClientAuthenticator;
import org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler;
import org.apache.kafka.common.security.kerberos.KerberosClientCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslClientCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Runs the JAAS login of one Kafka client's settings, as often as it is asked to. Immutable. */
public final class CredentialsSource {

  /** Kafka's default is to wait for a token endpoint for ever (HttpJwtRetriever.handleInput). */
  private static final int DEFAULT_TIMEOUT_MS = 10_000;

  /** What an attempt may take beyond connecting and reading. */
  private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(5);

  private final Map<String, Object> config;
  private final JaasContext jaas;
  private final String mechanism;
  private final SecretFilter secrets;
  private final Optional<KerberosModule> kerberos;

  /**
   * Reads the JAAS configuration without logging in. Its exceptions can quote a secret.
   *
   * @param clientConfig the client's parsed settings with their defaults, including unknown keys
   */
  public CredentialsSource(Map<String, ?> clientConfig) {
    config = new HashMap<>(clientConfig);
    config.putIfAbsent(SaslConfigs.SASL_LOGIN_CONNECT_TIMEOUT_MS, DEFAULT_TIMEOUT_MS);
    config.putIfAbsent(SaslConfigs.SASL_LOGIN_READ_TIMEOUT_MS, DEFAULT_TIMEOUT_MS);
    jaas = JaasContext.loadClientContext(config);
    mechanism = String.valueOf(config.get(SaslConfigs.SASL_MECHANISM));
    secrets = new SecretFilter(config, jaas.configurationEntries());
    if (mechanism.equals(SaslConfigs.GSSAPI_MECHANISM)) {
      kerberos = Optional.of(new KerberosModule(config, loginModule().getOptions(), secrets));
    } else {
      kerberos = Optional.empty();
    }
  }

  public String mechanism() {
    return mechanism;
  }

  public AppConfigurationEntry loginModule() {
    return jaas.configurationEntries().getFirst();
  }

  /** Returns whether one login module gets a token or ticket that no custom class renews. */
  public boolean needsRenewal() {
    return (kerberos.isPresent() || isOAuth())
        && !hasCustomLogin()
        && jaas.configurationEntries().size() == 1;
  }

  private boolean isOAuth() {
    return mechanism.equals(OAuthBearerLoginModule.OAUTHBEARER_MECHANISM);
  }

  public boolean isKerberos() {
    return kerberos.isPresent();
  }

  private boolean hasCustomLogin() {
    return config.get(SaslConfigs.SASL_LOGIN_CLASS) != null;
  }

  /** Returns how long an attempt may take. */
  public Duration timeout() {
    // Kafka repeats a failed request within this time (Retry.execute).
    long retryMs = number(SaslConfigs.SASL_LOGIN_RETRY_BACKOFF_MAX_MS).longValue();
    return TIMEOUT_MARGIN
        .plusMillis(
            Math.max(retryMs, number(SaslConfigs.SASL_LOGIN_CONNECT_TIMEOUT_MS).longValue()))
        .plusMillis(number(SaslConfigs.SASL_LOGIN_READ_TIMEOUT_MS).longValue());
  }

  /** Returns the share of the credentials' remaining time after which to renew them. */
  double renewalFactor() {
    if (kerberos.isPresent()) {
      return number(SaslConfigs.SASL_KERBEROS_TICKET_RENEW_WINDOW_FACTOR).doubleValue();
    }
    return number(SaslConfigs.SASL_LOGIN_REFRESH_WINDOW_FACTOR).doubleValue();
  }

  private Number number(String key) {
    if (config.get(key) instanceof Number value) {
      return value;
    }
    throw new IllegalArgumentException(key + " has not been parsed");
  }

  /**
   * Logs in. Blocks, but holds no lock.
   *
   * @param previous the credentials to replace, whose Kerberos ticket may be renewable
   * @throws CredentialsUnavailableException if that fails
   */
  Credentials obtain(Optional<Credentials> previous) {
    OAuthAllowLists.allow(config);
    var opened = new Opened();
    try {
      return logIn(opened, previous);
    } catch (CredentialsUnavailableException e) {
      opened.close();
      throw e;
    } catch (LoginException | RuntimeException | LinkageError e) {
      opened.close();
      var reason = secrets.describe(e);
      throw new CredentialsUnavailableException(
          isOAuth() ? "cannot get an OAuth token: " + reason : reason);
    }
  }

  private Credentials logIn(Opened opened, Optional<Credentials> previous) throws LoginException {
    var clientCallbacks =
        create(
            SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS,
            AuthenticateCallbackHandler.class,
            this::defaultClientCallbacks);
    opened.add(clientCallbacks::close);
    clientCallbacks.configure(config, mechanism, jaas.configurationEntries());
    var loginCallbacks =
        create(
            SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS,
            AuthenticateCallbackHandler.class,
            this::defaultLoginCallbacks);
    opened.add(loginCallbacks::close);
    loginCallbacks.configure(config, mechanism, jaas.configurationEntries());
    var login = create(SaslConfigs.SASL_LOGIN_CLASS, Login.class, DefaultLogin::new);
    opened.add(login::close);

    if (hasCustomLogin()) {
      login.configure(config, jaas.name(), jaas.configuration(), loginCallbacks);
      login.login();
      return new Credentials(
          login.subject(), login.serviceName(), Optional.empty(), clientCallbacks, opened::close);
    }
    var recorder = new FailureRecorder(loginCallbacks);
    login.configure(config, jaas.name(), jaas.configuration(), recorder);
    if (kerberos.isPresent()) {
      var serviceName = kerberos.get().serviceName();
      var subject = kerberos.get().logIn(login, previous);
      return new Credentials(
          subject, serviceName, KerberosModule.findEnd(subject), clientCallbacks, opened::close);
    }
    try {
      login.login();
    } catch (LoginException e) {
      if (recorder.failure != null) {
        throw new IllegalStateException(recorder.failure);
      }
      throw e;
    }
    var expiry =
        login.subject().getPrivateCredentials(OAuthBearerToken.class).stream()
            .map(token -> Instant.ofEpochMilli(token.lifetimeMs()))
            .findFirst();
    return new Credentials(
        login.subject(), login.serviceName(), expiry, clientCallbacks, opened::close);
  }

  private AuthenticateCallbackHandler defaultClientCallbacks() {
    if (kerberos.isPresent()) {
      return new KerberosClientCallbackHandler();
    }
    return isOAuth() ? new OAuthBearerSaslClientCallbackHandler() : new SaslClientCallbackHandler();
  }

  private AuthenticateCallbackHandler defaultLoginCallbacks() {
    if (isOAuth()) {
      return new OAuthBearerUnsecuredLoginCallbackHandler();
    }
    return new AbstractLogin.DefaultLoginCallbackHandler();
  }

  private <T> T create(String key, Class<T> type, Supplier<T> fallback) {
    if (config.get(key) instanceof Class<?> named) {
      return type.cast(Utils.newInstance(named));
    }
    return fallback.get();
  }

  /**
   * Creates the client for one exchange with a broker. Call it as the credentials' subject.
   *
   * @param host the broker's host name, to which Kerberos and {@code AWS_MSK_IAM} bind their tokens
   */
  public SaslClient newClient(Credentials credentials, String host) throws SaslException {
    var principal =
        kerberos.isPresent() ? SaslClientAuthenticator.firstPrincipal(credentials.subject()) : null;
    var client =
        Sasl.createSaslClient(
            new String[] {mechanism},
            principal,
            credentials.serviceName(),
            host,
            config,
            credentials.callbacks());
    if (client == null) {
      throw new SaslException("the login module does not provide sasl.mechanism");
    }
    return client;
  }

  /**
   * Returns a new client's first token. Call it as the credentials' subject. With Kerberos, this
   * asks the KDC for a service ticket unless the subject has one, and so may block.
   *
   * @throws CredentialsUnavailableException if the KDC issues no service ticket
   */
  public byte[] firstToken(SaslClient client, Credentials credentials, String host)
      throws SaslException {
    byte[] empty = new byte[0];
    try {
      return client.hasInitialResponse() ? client.evaluateChallenge(empty) : empty;
    } catch (SaslException e) {
      if (kerberos.isPresent()) {
        var service = credentials.serviceName() + "/" + host;
        throw new CredentialsUnavailableException(kerberos.get().describeFailure(service, e));
      }
      throw e;
    }
  }

  /** Says when the ticket of a ticket cache ends, unless it can be renewed for another day. */
  public Optional<String> describeEndingTicket(Subject subject, Instant now) {
    return kerberos.flatMap(module -> module.describeEndingTicket(subject, now));
  }

  /** The handlers and the login of one attempt, which are closed in reverse order. */
  private static final class Opened {

    private final List<AutoCloseable> resources = new ArrayList<>();

    void add(AutoCloseable resource) {
      resources.addFirst(resource);
    }

    void close() {
      resources.forEach(resource -> Utils.closeQuietly(resource, "login"));
    }
  }

  /**
   * Keeps a handler's exception, which the login module replaces with a fixed text
   * (OAuthBearerLoginModule.identifyToken) or turns into a stack trace (LoginContext.invoke).
   */
  private static final class FailureRecorder implements AuthenticateCallbackHandler {

    private final AuthenticateCallbackHandler delegate;
    private @Nullable Exception failure;

    FailureRecorder(AuthenticateCallbackHandler delegate) {
      this.delegate = delegate;
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
      try {
        delegate.handle(callbacks);
      } catch (IOException | RuntimeException e) {
        failure = e;
        throw e;
      }
    }

    @Override
    public void configure(Map<String, ?> configs, String name, List<AppConfigurationEntry> jaas) {}

    @Override
    public void close() {}
  }
}
