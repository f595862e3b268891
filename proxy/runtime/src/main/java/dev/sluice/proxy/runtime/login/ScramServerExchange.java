// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.proxy.runtime.config.ClientPrincipal;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.jspecify.annotations.Nullable;

/**
 * Checks a SCRAM login (RFC 5802), with Kafka's parsers and cryptography.
 *
 * <p>Kafka's {@code ScramSaslServer} is not used, because since 4.0 it rejects librdkafka before
 * 2.6.1, which repeats its own nonce. Applications that work with Kafka 3 would get a fatal error.
 */
final class ScramServerExchange implements SaslServerExchange {

  private record FirstRound(
      String user, ScramVerifier verifier, ClientFirstMessage client, ServerFirstMessage server) {}

  private final String mechanism;
  private final UsersFile users;
  private @Nullable FirstRound firstRound;

  ScramServerExchange(String mechanism, UsersFile users) {
    this.mechanism = mechanism;
    this.users = users;
  }

  @Override
  public CompletableFuture<Outcome> evaluate(byte[] token, Executor executor) {
    return CompletableFuture.supplyAsync(() -> check(token), executor);
  }

  private Outcome check(byte[] token) {
    if (token.length > MAX_PASSWORD_TOKEN_BYTES) {
      return Outcome.MALFORMED;
    }
    try {
      return firstRound == null
          ? challenge(new ClientFirstMessage(token))
          : checkProof(firstRound, new ClientFinalMessage(token));
    } catch (SaslException
        | InvalidKeyException
        | IllegalArgumentException
        | StackOverflowError _) {
      return Outcome.MALFORMED;
    }
  }

  private Outcome challenge(ClientFirstMessage client) {
    if (client.extensions().tokenAuthenticated()) {
      return new Outcome.Rejected("only a broker can check a delegation token");
    }
    var user = ScramFormatter.username(client.saslName());
    if (!client.authorizationId().isEmpty() && !client.authorizationId().equals(user)) {
      return new Outcome.Rejected("the authorization ID differs from the user name");
    }
    var verifier = users.verifierOrDecoy(user, List.of(mechanism));
    var nonce = ScramVerifier.formatter(mechanism).secureRandomString();
    var server =
        new ServerFirstMessage(client.nonce(), nonce, verifier.salt(), verifier.iterations());
    firstRound = new FirstRound(user, verifier, client, server);
    return new Outcome.Challenge(new String(server.toBytes(), UTF_8));
  }

  private Outcome checkProof(FirstRound first, ClientFinalMessage last) throws InvalidKeyException {
    var nonce = first.server().nonce();
    if (!last.nonce().equals(nonce) && !last.nonce().equals(first.client().nonce() + nonce)) {
      return new Outcome.Rejected("the SCRAM nonce is not that of this exchange");
    }
    var formatter = ScramVerifier.formatter(mechanism);
    var stored = first.verifier().credential();
    var signature =
        formatter.clientSignature(stored.storedKey(), first.client(), first.server(), last);
    if (!MessageDigest.isEqual(formatter.storedKey(signature, last.proof()), stored.storedKey())) {
      return new Outcome.Rejected(users.explainFailure(first.user(), first.verifier()));
    }
    var proof = formatter.serverSignature(stored.serverKey(), first.client(), first.server(), last);
    return new Outcome.Accepted(
        new VerifiedClient.ByPassword(ClientPrincipal.user(first.user()), first.verifier()),
        new String(new ServerFinalMessage(null, proof).toBytes(), UTF_8));
  }
}
