// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.proxy.runtime.config.ClientPrincipal;
import java.io.IOException;
import java.security.InvalidKeyException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;

/** Checks a PLAIN password (RFC 4616) against the user's strongest SCRAM verifier. */
final class PlainServerExchange implements SaslServerExchange {

  private final UsersFile users;
  private Outcome outcome = Outcome.MALFORMED;

  PlainServerExchange(UsersFile users) {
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
      new PlainSaslServer(this::checkPassword).evaluateResponse(token);
      return outcome;
    } catch (SaslAuthenticationException _) {
      return outcome instanceof Outcome.Accepted
          ? new Outcome.Rejected("the authorization ID differs from the user name")
          : outcome;
    }
  }

  private void checkPassword(Callback[] callbacks) throws IOException {
    var user = ((NameCallback) callbacks[0]).getDefaultName();
    var password = (PlainAuthenticateCallback) callbacks[1];
    var verifier = users.verifierOrDecoy(user, ScramVerifier.MECHANISMS);
    try {
      password.authenticated(verifier.accepts(new String(password.password())));
    } catch (InvalidKeyException e) {
      throw new IOException(e);
    }
    outcome =
        password.authenticated()
            ? new Outcome.Accepted(
                new VerifiedClient.ByPassword(ClientPrincipal.user(user), verifier), "")
            : new Outcome.Rejected(users.explainFailure(user, verifier));
  }
}
