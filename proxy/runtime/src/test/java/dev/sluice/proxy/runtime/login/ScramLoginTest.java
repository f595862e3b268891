// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.runtime.login.SaslServerExchange.Outcome;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ScramLoginTest {

  private static final String MECHANISM = "SCRAM-SHA-512";
  private static final String USER = "a=b,c";

  private final ScramLogin login = new ScramLogin(MECHANISM, USER, "secret", Runnable::run);

  @Test
  void shouldDeriveKeyOncePerSalt() {
    var first = login.saltedPassword(new byte[] {1}, 4096);

    assertThat(login.saltedPassword(new byte[] {1}, 4096)).isSameAs(first);
    assertThat(login.saltedPassword(new byte[] {2}, 4096).join()).isNotEqualTo(first.join());
  }

  @Test
  void shouldAcceptOnlyBrokerThatKnowsPassword() {
    var exchange = login.newExchange();
    var signature = prove(exchange);
    assertThat(exchange.respond(signature).join()).isEmpty();

    var replayed = login.newExchange();
    prove(replayed); // With a new salt.
    assertThatThrownBy(() -> replayed.respond(signature).join())
        .hasMessageContaining("has not proved");
  }

  /** Returns the server's last message. */
  private static byte[] prove(ScramLogin.Exchange client) {
    var users =
        UsersFile.empty()
            .withUsers(Map.of(USER, List.of(ScramVerifier.generate(MECHANISM, "secret"))));
    var server = new ScramServerExchange(MECHANISM, users);
    var challenge =
        (Outcome.Challenge)
            server.evaluate(client.respond(new byte[0]).join().orElseThrow(), Runnable::run).join();
    var proof = client.respond(challenge.token().getBytes(UTF_8)).join().orElseThrow();
    return ((Outcome.Accepted) server.evaluate(proof, Runnable::run).join())
        .token()
        .getBytes(UTF_8);
  }
}
