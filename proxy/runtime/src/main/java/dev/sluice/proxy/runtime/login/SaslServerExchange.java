// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The server's side of one SASL exchange with a client. Call it again only after a challenge. */
public interface SaslServerExchange {

  /**
   * The limit for a token of PLAIN or SCRAM. Kafka hashes the whole password in each of thousands
   * of iterations, and parses SCRAM with expressions that recurse for each character.
   */
  int MAX_PASSWORD_TOKEN_BYTES = 1024;

  /**
   * The result of a token. No reason contains anything secret, or unverified text of the client.
   */
  sealed interface Outcome {
    Outcome MALFORMED = new Rejected("the SASL token is malformed or too long");

    /** The client must answer this. */
    record Challenge(String token) implements Outcome {}

    /** The client has proved who it is, and gets this last token. */
    record Accepted(VerifiedClient client, String token) implements Outcome {}

    /** The credential is wrong. Clients do not retry after they have been told so. */
    record Rejected(String reason) implements Outcome {}

    /** The credential cannot be checked now. */
    record Unavailable(String reason) implements Outcome {}
  }

  /**
   * Evaluates the client's next token, without blocking.
   *
   * @param executor runs all parsing and cryptography
   */
  CompletableFuture<Outcome> evaluate(byte[] token, Executor executor);
}
