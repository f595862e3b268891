// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.sasl.OAuthAllowLists;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import javax.security.auth.Subject;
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
import org.apache.kafka.common.security.kerberos.KerberosLogin;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerRefreshingLogin;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslClientCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The JAAS subject of one properties file. Kafka's {@link Login} classes obtain and renew its OAuth
 * token or Kerberos ticket. Generations share it while the file is unchanged, so that a reload does
 * not depend on the identity provider.
 *
 * <p>Kafka's {@code LoginManager} is not used: it logs in under a JVM-wide lock, so one hung token
 * endpoint would block every virtual cluster.
 *
 * <p>Thread-safe, and does not block.
 */
public final class JaasLogin {

  private static final Executor BLOCKING =
      task -> Thread.ofVirtual().name("broker-login").start(task);

  /** The client's side of one SASL exchange (RFC 4422). Call it again only after its result. */
  public interface Conversation {
    /**
     * Answers the broker's challenge, which is empty at first.
     *
     * @return the token to send, or empty if the exchange has succeeded. A failure may quote a
     *     secret; see {@link BrokerLogin#describe}.
     */
    CompletableFuture<Optional<byte[]>> respond(byte[] challenge);
  }

  /** The login module could not get a token or a ticket. No broker is involved in that. */
  public static final class ProviderException extends IOException {

    private static final long serialVersionUID = 1L;

    ProviderException(Throwable cause) {
      super(cause);
    }
  }

  private record LoggedIn(
      Login login,
      AuthenticateCallbackHandler loginCallbacks,
      AuthenticateCallbackHandler clientCallbacks) {
    void close() {
      login.close();
      loginCallbacks.close();
      clientCallbacks.close();
    }
  }

  private final Map<String, Object> config;
  private final JaasContext jaas;
  private final String mechanism;
  private final Optional<ScramLogin> scram;
  private int references;
  private @Nullable CompletableFuture<LoggedIn> current;

  JaasLogin(ClientProperties properties) {
    config = properties.values();
    jaas = JaasContext.loadClientContext(config);
    mechanism = String.valueOf(config.get(SaslConfigs.SASL_MECHANISM));
    scram = findScramLogin();
  }

  /** A delegation token or a custom class needs Kafka's own SCRAM client. */
  private Optional<ScramLogin> findScramLogin() {
    var entry = jaas.configurationEntries().getFirst();
    boolean custom =
        Stream.of(
                SaslConfigs.SASL_LOGIN_CLASS,
                SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS,
                SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS)
            .anyMatch(key -> config.get(key) != null);
    if (ScramMechanism.isScram(mechanism)
        && !custom
        && entry.getLoginModuleName().equals(ScramLoginModule.class.getName())
        && entry.getOptions().get("password") instanceof String password) {
      return userName().map(user -> new ScramLogin(mechanism, user, password, BLOCKING));
    }
    return Optional.empty();
  }

  public String mechanism() {
    return mechanism;
  }

  /** Returns the user name, if the mechanism is one for which the file shows it. */
  Optional<String> userName() {
    var options = jaas.configurationEntries().getFirst().getOptions();
    if ((mechanism.equals("PLAIN") || ScramMechanism.isScram(mechanism))
        && !options.containsKey(ScramLoginModule.TOKEN_AUTH_CONFIG)
        && options.get("username") instanceof String name) {
      return Optional.of(name);
    }
    return Optional.empty();
  }

  public synchronized void retain() {
    references++;
  }

  /** Stops renewing the credentials when the last generation has released them. */
  public synchronized void release() {
    if (--references == 0) {
      logOut();
    }
  }

  /** Drops the token or ticket, so that the next exchange gets a new one. */
  public synchronized void logOut() {
    if (current != null) {
      current.thenAcceptAsync(LoggedIn::close, BLOCKING);
      current = null;
    }
  }

  /**
   * Starts an exchange.
   *
   * @param host the broker's host name, to which Kerberos and {@code AWS_MSK_IAM} bind their tokens
   */
  public Conversation start(String host) {
    if (scram.isPresent()) {
      return scram.get().newExchange()::respond;
    }
    return new Conversation() {
      private @Nullable SaslClient client;

      @Override
      public CompletableFuture<Optional<byte[]>> respond(byte[] challenge) {
        return loggedIn()
            .thenApplyAsync(
                it -> Subject.callAs(it.login().subject(), () -> evaluate(it, challenge)),
                BLOCKING);
      }

      private Optional<byte[]> evaluate(LoggedIn loggedIn, byte[] challenge) throws SaslException {
        if (client == null) {
          client = newClient(loggedIn, host);
          return Optional.of(
              client.hasInitialResponse() ? client.evaluateChallenge(challenge) : challenge);
        }
        var token = client.isComplete() ? null : client.evaluateChallenge(challenge);
        if (token != null) {
          return Optional.of(token);
        }
        if (!client.isComplete()) {
          throw new SaslException("the mechanism has no answer to the broker's challenge");
        }
        client.dispose();
        return Optional.empty();
      }
    };
  }

  private SaslClient newClient(LoggedIn loggedIn, String host) throws SaslException {
    var login = loggedIn.login();
    var principal =
        mechanism.equals(SaslConfigs.GSSAPI_MECHANISM)
            ? SaslClientAuthenticator.firstPrincipal(login.subject())
            : null;
    var client =
        Sasl.createSaslClient(
            new String[] {mechanism},
            principal,
            login.serviceName(),
            host,
            config,
            loggedIn.clientCallbacks());
    if (client == null) {
      throw new SaslException("the login module does not provide sasl.mechanism");
    }
    return client;
  }

  /** All connections wait for one attempt, so a hung identity provider costs one thread. */
  private synchronized CompletableFuture<LoggedIn> loggedIn() {
    if (references == 0) {
      return CompletableFuture.failedFuture(new IOException("the login is no longer configured"));
    }
    if (current == null || current.isCompletedExceptionally()) {
      current = CompletableFuture.supplyAsync(this::logIn, BLOCKING);
    }
    return current;
  }

  private LoggedIn logIn() {
    OAuthAllowLists.allow(config);
    var defaults =
        switch (mechanism) {
          case SaslConfigs.GSSAPI_MECHANISM ->
              new LoggedIn(
                  new KerberosLogin(),
                  new AbstractLogin.DefaultLoginCallbackHandler(),
                  new KerberosClientCallbackHandler());
          case OAuthBearerLoginModule.OAUTHBEARER_MECHANISM ->
              new LoggedIn(
                  new OAuthBearerRefreshingLogin(),
                  new OAuthBearerUnsecuredLoginCallbackHandler(),
                  new OAuthBearerSaslClientCallbackHandler());
          default ->
              new LoggedIn(
                  new DefaultLogin(),
                  new AbstractLogin.DefaultLoginCallbackHandler(),
                  new SaslClientCallbackHandler());
        };
    var result =
        new LoggedIn(
            configured(SaslConfigs.SASL_LOGIN_CLASS, Login.class, defaults.login()),
            configured(
                SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS,
                AuthenticateCallbackHandler.class,
                defaults.loginCallbacks()),
            configured(
                SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS,
                AuthenticateCallbackHandler.class,
                defaults.clientCallbacks()));
    try {
      result.clientCallbacks().configure(config, mechanism, jaas.configurationEntries());
      result.loginCallbacks().configure(config, mechanism, jaas.configurationEntries());
      result.login().configure(config, jaas.name(), jaas.configuration(), result.loginCallbacks());
      result.login().login();
      return result;
    } catch (LoginException | RuntimeException e) {
      Utils.closeQuietly(result::close, "failed login");
      throw new CompletionException(new ProviderException(e));
    }
  }

  private <T> T configured(String key, Class<T> type, T fallback) {
    return config.get(key) instanceof Class<?> named
        ? type.cast(Utils.newInstance(named))
        : fallback;
  }
}
