// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.OAuthBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The proxy verifies a client's token, and logs in to the broker with a token of its own. */
@ExtendWith(OAuthBroker.Extension.class)
@Tag("acceptance")
class TokenLoginIT {

  /** The broker rejects this audience, so passing the client's token through would fail. */
  private static final String AUDIENCE = "gateway";

  private static final Duration LIFETIME = Duration.ofHours(1);

  @Test
  void shouldServeOnlyValidToken(OAuthBroker oauth, @TempDir Path directory) throws Exception {
    var topic = new JavaClients(oauth.kafka().bootstrapServers()).createTopic(1, 1);
    var valid = oauth.token("reports", AUDIENCE, LIFETIME);
    var expired = oauth.token("reports", AUDIENCE, Duration.ofMinutes(-10));
    var unsigned = OAuthBroker.unsignedToken("reports", AUDIENCE);
    var wrongAudience = oauth.token("reports", OAuthBroker.AUDIENCE, LIFETIME);
    try (var proxy = new LoginProxy(directory)) {
      proxy.configure(
          "{ oauth: { jwksUrl: '%s', issuer: %s, audience: %s } }"
              .formatted(oauth.url("/jwks"), OAuthBroker.ISSUER, AUDIENCE),
          "bootstrapServers: '%s'".formatted(oauth.bootstrapServers()),
          "{ tokenSubjects: [reports], propertiesFile: '%s' }"
              .formatted(oauth.writeProperties(directory, "/token")));
      proxy.start();

      produce(proxy, topic, valid);
      for (var token : List.of(expired, unsigned, wrongAudience)) {
        assertThatThrownBy(() -> produce(proxy, topic, token), "%s", token)
            .hasRootCauseInstanceOf(SaslAuthenticationException.class);
      }

      oauth.writeProperties(directory, "/forged");
      assertThat(proxy.dryRun()).contains("rejected the login", "invalid_token");
      proxy.assertNoSecretShown(
          OAuthBroker.SECRET, oauth.issuedToken(), valid, expired, unsigned, wrongAudience);
    }
  }

  private static void produce(LoginProxy proxy, String topic, String token) throws Exception {
    var config = proxy.clientConfig("unused");
    config.put("sasl.mechanism", "OAUTHBEARER");
    config.put("sasl.login.callback.handler.class", FixedTokenHandler.class.getName());
    config.put(
        "sasl.jaas.config",
        "%s required token=\"%s\";".formatted(OAuthBearerLoginModule.class.getName(), token));
    try (var producer =
        new JavaClients(proxy.bootstrap().toString()).producer(Map.copyOf(config))) {
      JavaClients.produce(producer, topic, 1);
    }
  }

  /** Presents a token without looking at it, so that only the proxy can reject it. */
  public static final class FixedTokenHandler implements AuthenticateCallbackHandler {
    private String token = "";

    @Override
    public void configure(
        Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
      token = String.valueOf(entries.getFirst().getOptions().get("token"));
    }

    @Override
    public void handle(Callback[] callbacks) {
      long nowMs = System.currentTimeMillis();
      for (var callback : callbacks) {
        if (callback instanceof OAuthBearerTokenCallback request) {
          request.token(
              new BasicOAuthBearerToken(
                  token, Set.of(), nowMs + LIFETIME.toMillis(), "reports", nowMs));
        }
      }
    }

    @Override
    public void close() {}
  }
}
