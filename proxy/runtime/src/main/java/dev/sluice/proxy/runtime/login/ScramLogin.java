// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.jspecify.annotations.Nullable;

/**
 * Logs in to brokers with SCRAM (RFC 5802), with Kafka's parsers and cryptography.
 *
 * <p>Kafka's {@code ScramSaslClient} is not used, because it derives the salted password again for
 * every connection, which takes thousands of hashes. This class does so once for each salt.
 *
 * <p>Thread-safe, and does not block.
 */
final class ScramLogin {

  private record SaltedPassword(String salt, int iterations, CompletableFuture<byte[]> value) {}

  /** A step of the exchange. */
  private interface Step<T> {
    T run() throws SaslException, InvalidKeyException;
  }

  private final String mechanism;
  private final String user;
  private final String password;
  private final Executor executor;

  /** All brokers of a cluster have the same salt for a user. */
  private @Nullable SaltedPassword latest;

  /**
   * Creates a login.
   *
   * @param executor runs the cheap steps
   */
  ScramLogin(String mechanism, String user, String password, Executor executor) {
    this.mechanism = mechanism;
    this.user = user;
    this.password = password;
    this.executor = executor;
  }

  /**
   * Derives the key in the common pool, which has a fixed size. On virtual threads, many
   * derivations would occupy every carrier thread, and DNS lookups would time out behind them.
   */
  synchronized CompletableFuture<byte[]> saltedPassword(byte[] salt, int iterations) {
    var encoded = Base64.getEncoder().encodeToString(salt);
    if (latest == null || !latest.salt().equals(encoded) || latest.iterations() != iterations) {
      latest =
          new SaltedPassword(
              encoded,
              iterations,
              CompletableFuture.supplyAsync(
                  () ->
                      run(
                          () ->
                              ScramVerifier.formatter(mechanism)
                                  .saltedPassword(password, salt, iterations))));
    }
    return latest.value();
  }

  private static <T> T run(Step<T> step) {
    try {
      return step.run();
    } catch (SaslException | InvalidKeyException e) {
      throw new CompletionException(e);
    }
  }

  Exchange newExchange() {
    return new Exchange();
  }

  /** One exchange, whose messages follow each other in this order. */
  final class Exchange {

    private @Nullable ClientFirstMessage first;
    private byte @Nullable [] serverSignature;

    /** Returns the answer to a challenge, or empty when the exchange has succeeded. */
    CompletableFuture<Optional<byte[]>> respond(byte[] challenge) {
      return CompletableFuture.completedFuture(challenge)
          .thenComposeAsync(_ -> run(() -> evaluate(challenge)), executor);
    }

    private CompletableFuture<Optional<byte[]>> evaluate(byte[] challenge) throws SaslException {
      var formatter = ScramVerifier.formatter(mechanism);
      var client = first;
      if (client == null) {
        first =
            new ClientFirstMessage(
                ScramFormatter.saslName(user), formatter.secureRandomString(), Map.of());
        return CompletableFuture.completedFuture(Optional.of(first.toBytes()));
      }
      if (serverSignature != null) {
        if (!MessageDigest.isEqual(
            serverSignature, new ServerFinalMessage(challenge).serverSignature())) {
          throw new SaslException("the broker has not proved that it knows the password");
        }
        return CompletableFuture.completedFuture(Optional.empty());
      }
      var server = new ServerFirstMessage(challenge);
      if (!server.nonce().startsWith(client.nonce())
          || server.iterations() < ScramVerifier.DEFAULT_ITERATIONS) {
        throw new SaslException(
            "the broker's SCRAM challenge has a wrong nonce or too few iterations");
      }
      return saltedPassword(server.salt(), server.iterations())
          .thenApplyAsync(
              salted -> run(() -> Optional.of(prove(formatter, salted, client, server))), executor);
    }

    private byte[] prove(
        ScramFormatter formatter,
        byte[] salted,
        ClientFirstMessage client,
        ServerFirstMessage server)
        throws InvalidKeyException {
      var last = new ClientFinalMessage("n,,".getBytes(UTF_8), server.nonce());
      last.proof(formatter.clientProof(salted, client, server, last));
      serverSignature =
          formatter.serverSignature(formatter.serverKey(salted), client, server, last);
      return last.toBytes();
    }
  }
}
