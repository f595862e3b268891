// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static java.util.Objects.requireNonNull;

import dev.sluice.sasl.Credentials;
import dev.sluice.sasl.CredentialsSource;
import dev.sluice.sasl.CredentialsUnavailableException;
import dev.sluice.sasl.RenewingLogin;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.security.auth.Subject;
import javax.security.auth.login.Configuration;
import javax.security.auth.login.LoginContext;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.Login;
import org.apache.kafka.common.security.authenticator.AbstractLogin;
import org.jspecify.annotations.Nullable;

/**
 * Gives all Kafka clients with one config the OAuth token or Kerberos ticket of a {@link
 * RenewingLogin}. It logs in when it is first awaited. Thread-safe.
 */
public final class ClientLogin implements AutoCloseable {

  /**
   * Kafka shares a login among clients whose keys with this prefix have equal values
   * (LoginManager.LoginMetadata).
   */
  private static final String LOGIN_CONFIG = "sasl.sluice.login";

  /** Longer than the JDK takes by default to give up on two KDCs (Krb5.KDC_TIMEOUT). */
  private static final Duration FIRST_LOGIN_TIMEOUT = Duration.ofMinutes(4);

  private final String name;
  private final CredentialsSource source;
  private final RenewingLogin login;

  /** A client keeps the subject that it got first (SaslChannelBuilder.configure). */
  private final Subject subject = new Subject();

  private volatile @Nullable Credentials latest;

  private ClientLogin(String name, CredentialsSource source) {
    this.name = name;
    this.source = source;
    this.login = new RenewingLogin(source, this::adopt);
  }

  /**
   * Makes the clients with this config use a new login, if they need a token or ticket.
   *
   * @param name says whose login it is, such as "the canary's login"
   */
  public static Optional<ClientLogin> install(Map<String, Object> config, String name) {
    CredentialsSource source;
    try {
      var parsed = new AdminClientConfig(config);
      if (!usesSasl(parsed)) {
        return Optional.empty();
      }
      Map<String, Object> values = new HashMap<>(parsed.originals());
      values.putAll(parsed.values());
      source = new CredentialsSource(values);
    } catch (RuntimeException _) {
      return Optional.empty(); // Creating a client fails in the same way.
    }
    if (!source.needsRenewal()) {
      return Optional.empty();
    }
    var login = new ClientLogin(name, source);
    config.put(LOGIN_CONFIG, login);
    config.put(SaslConfigs.SASL_LOGIN_CLASS, Adapter.class);
    config.put(
        SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS,
        AbstractLogin.DefaultLoginCallbackHandler.class);
    return Optional.of(login);
  }

  /** Returns the login that is installed in a config. */
  public static Optional<ClientLogin> of(Map<String, ?> config) {
    return Optional.ofNullable((ClientLogin) config.get(LOGIN_CONFIG));
  }

  static boolean usesSasl(AdminClientConfig config) {
    String protocol = config.getString(AdminClientConfig.SECURITY_PROTOCOL_CONFIG);
    return protocol.toUpperCase(Locale.ROOT).startsWith("SASL");
  }

  private void adopt(Credentials credentials) {
    Subject from = credentials.subject();
    replace(subject.getPrincipals(), from.getPrincipals());
    replace(subject.getPublicCredentials(), from.getPublicCredentials());
    // The old service tickets must go too, because the JDK takes the first ticket in this set for
    // the ticket-granting ticket (Krb5Util.getInitialTicket).
    replace(subject.getPrivateCredentials(), from.getPrivateCredentials());
    latest = credentials;
  }

  /** Readers lock the same set, so they never see it empty. */
  private static <T> void replace(Set<T> target, Set<T> content) {
    synchronized (target) {
      target.clear();
      target.addAll(content);
    }
  }

  /** Like {@link #await(Duration)}, for as long as a first login can take. */
  public void await() {
    await(FIRST_LOGIN_TIMEOUT);
  }

  /**
   * Waits for credentials. Call it before creating a client.
   *
   * @throws CredentialsUnavailableException with a message that names this login
   */
  void await(Duration timeout) {
    try {
      var _ = login.credentials().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw failure(String.valueOf(requireNonNull(e.getCause()).getMessage()));
    } catch (TimeoutException _) {
      throw failure(login.findProblem().orElse("its identity provider has not responded yet"));
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }

  /** Logs in again, so that {@link #findProblem} shows whether the provider works now. */
  void renew() throws InterruptedException {
    try {
      var _ = login.renew().get(source.timeout().plusSeconds(1).toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException _) {
      // The login keeps the problem, and retries.
    }
  }

  void onRejected() {
    login.onRejected();
  }

  /** See {@link RenewingLogin#findProblem}. */
  Optional<String> findProblem() {
    return login.findProblem().map(this::describe);
  }

  /**
   * Asks for a node's Kerberos service ticket. If the KDC cannot be reached for one, Kafka's client
   * only closes the connection (SaslClientAuthenticator.createSaslToken).
   *
   * @throws CredentialsUnavailableException if the KDC issues none
   */
  void checkServiceTicket(String host) {
    Credentials current = latest;
    if (!source.isKerberos() || current == null) {
      return;
    }
    try {
      // Kafka uses this name, which for an IP address comes from DNS
      // (SaslChannelBuilder.buildChannel).
      String serviceHost = InetAddress.getByName(host).getHostName();
      var _ =
          Subject.callAs(
              subject,
              () ->
                  source.firstToken(source.newClient(current, serviceHost), current, serviceHost));
    } catch (UnknownHostException _) {
      // The connection has failed before it needed a ticket.
    } catch (CompletionException e) {
      if (e.getCause() instanceof CredentialsUnavailableException cause) {
        throw failure(String.valueOf(cause.getMessage()));
      }
    }
  }

  /** See {@link CredentialsSource#describeEndingTicket}. */
  Optional<String> describeEndingTicket() {
    return source.describeEndingTicket(subject, Instant.now());
  }

  private CredentialsUnavailableException failure(String reason) {
    return new CredentialsUnavailableException(describe(reason));
  }

  private String describe(String reason) {
    return name + " fails: " + reason;
  }

  @Override
  public void close() {
    login.close();
  }

  /** Hands the subject to a Kafka client. Public only because Kafka instantiates it. */
  public static final class Adapter implements Login {

    private @Nullable ClientLogin owner;

    @Override
    public void configure(
        Map<String, ?> config,
        String contextName,
        Configuration jaas,
        AuthenticateCallbackHandler callbacks) {
      owner = of(config).orElseThrow();
    }

    /** Does nothing, because Kafka calls it under a JVM-wide lock, and ignores its result. */
    @Override
    public @Nullable LoginContext login() {
      return null;
    }

    @Override
    public Subject subject() {
      return requireNonNull(owner).subject;
    }

    @Override
    public String serviceName() {
      return requireNonNull(requireNonNull(owner).latest).serviceName();
    }

    @Override
    public void close() {}
  }
}
