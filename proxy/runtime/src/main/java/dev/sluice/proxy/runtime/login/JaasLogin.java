// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.sasl.Credentials;
import dev.sluice.sasl.CredentialsSource;
import dev.sluice.sasl.CredentialsUnavailableException;
import dev.sluice.sasl.RenewingLogin;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import javax.security.auth.Subject;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

/**
 * The SASL client of one properties file. Generations share it while the file is unchanged, so that
 * a reload does not depend on the identity provider.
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
     * @return the token to send, or empty if the exchange has succeeded. A failure other than a
     *     {@link CredentialsUnavailableException} may quote a secret; see {@link
     *     BrokerLogin#describe}.
     */
    CompletableFuture<Optional<byte[]>> respond(byte[] challenge);
  }

  private final CredentialsSource source;
  private final Optional<ScramLogin> scram;
  private int references;

  /** Exists while a generation holds a reference. */
  private @Nullable RenewingLogin login;

  JaasLogin(ClientProperties properties) {
    var config = properties.values();
    source = new CredentialsSource(config);
    scram = findScramLogin(config);
  }

  /** A delegation token or a custom class needs Kafka's own SCRAM client. */
  private Optional<ScramLogin> findScramLogin(Map<String, Object> config) {
    var entry = source.loginModule();
    boolean custom =
        Stream.of(
                SaslConfigs.SASL_LOGIN_CLASS,
                SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS,
                SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS)
            .anyMatch(key -> config.get(key) != null);
    if (ScramMechanism.isScram(mechanism())
        && !custom
        && entry.getLoginModuleName().equals(ScramLoginModule.class.getName())
        && entry.getOptions().get("password") instanceof String password) {
      return userName().map(user -> new ScramLogin(mechanism(), user, password, BLOCKING));
    }
    return Optional.empty();
  }

  public String mechanism() {
    return source.mechanism();
  }

  /** Returns whether an exchange can need a KDC or a token endpoint. */
  public boolean usesProvider() {
    return !mechanism().equals("PLAIN") && !ScramMechanism.isScram(mechanism());
  }

  /** Returns the user name, if the mechanism is one for which the file shows it. */
  Optional<String> userName() {
    var options = source.loginModule().getOptions();
    if (!usesProvider()
        && !options.containsKey(ScramLoginModule.TOKEN_AUTH_CONFIG)
        && options.get("username") instanceof String name) {
      return Optional.of(name);
    }
    return Optional.empty();
  }

  public synchronized void retain() {
    if (references++ == 0) {
      login = new RenewingLogin(source, _ -> {});
    }
  }

  /** Stops renewing the credentials when the last generation has released them. */
  public synchronized void release() {
    if (--references == 0 && login != null) {
      login.close();
      login = null;
    }
  }

  /** Returns whether the latest attempt to get a token or ticket has failed. */
  synchronized boolean isRenewalFailing() {
    return login != null && login.findProblem().isPresent();
  }

  /** See {@link RenewingLogin#onRejected}. */
  public synchronized void onRejected() {
    if (login != null) {
      login.onRejected();
    }
  }

  /**
   * Starts an exchange.
   *
   * @param host the broker's host name
   */
  public Conversation start(String host) {
    if (scram.isPresent()) {
      return scram.get().newExchange()::respond;
    }
    var credentials = credentials();
    return new Conversation() {
      private @Nullable SaslClient client;

      @Override
      public CompletableFuture<Optional<byte[]>> respond(byte[] challenge) {
        return credentials.thenApplyAsync(
            it -> Subject.callAs(it.subject(), () -> evaluate(it, challenge)), BLOCKING);
      }

      private Optional<byte[]> evaluate(Credentials current, byte[] challenge)
          throws SaslException {
        if (client == null) {
          client = source.newClient(current, host);
          return Optional.of(source.firstToken(client, current, host));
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

  private synchronized CompletableFuture<Credentials> credentials() {
    if (login == null) {
      return CompletableFuture.failedFuture(new IOException("the login is no longer configured"));
    }
    return login.credentials();
  }
}
