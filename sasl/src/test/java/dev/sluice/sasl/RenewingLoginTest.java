// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.junit.jupiter.api.Test;

class RenewingLoginTest {

  private static final Duration HANG_LIMIT = Duration.ofMinutes(1);

  /** Answers each request with the next queued token or exception, and hangs without one. */
  private static final class Provider {
    final BlockingQueue<Object> answers = new LinkedBlockingQueue<>();
    final AtomicInteger requests = new AtomicInteger();

    Provider issue(String value, Duration lifetime) {
      long nowMs = System.currentTimeMillis();
      answers.add(new BasicOAuthBearerToken(value, Set.of(), nowMs + lifetime.toMillis(), "a", 0L));
      return this;
    }

    RenewingLogin newLogin(int timeoutMs) {
      var settings =
          Map.of(
              "sasl.mechanism",
              "OAUTHBEARER",
              "sasl.jaas.config",
              OAuthBearerLoginModule.class.getName() + " required clientSecret=\"s3cret\";",
              "sasl.login.callback.handler.class",
              Handler.class,
              "sasl.login.connect.timeout.ms",
              timeoutMs,
              "sasl.login.retry.backoff.max.ms",
              timeoutMs,
              "sasl.login.read.timeout.ms",
              timeoutMs);
      var parsed = new AbstractConfig(new ConfigDef().withClientSaslSupport(), settings, false);
      Map<String, Object> config = new HashMap<>(parsed.values());
      config.put("provider", this);
      return new RenewingLogin(new CredentialsSource(config), _ -> {});
    }
  }

  public static final class Handler implements AuthenticateCallbackHandler {
    private Provider provider = new Provider();

    @Override
    public void configure(Map<String, ?> config, String name, List<AppConfigurationEntry> jaas) {
      provider = (Provider) Objects.requireNonNull(config.get("provider"));
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException {
      if (callbacks[0] instanceof OAuthBearerTokenCallback request) {
        provider.requests.incrementAndGet();
        try {
          var answer = provider.answers.take();
          if (answer instanceof IOException failure) {
            throw failure;
          }
          request.token((OAuthBearerToken) answer);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new IOException(e);
        }
      }
    }

    @Override
    public void close() {}
  }

  private final Provider provider = new Provider();

  @Test
  void shouldKeepTokenAndReportReasonIfRenewalFails() throws Exception {
    provider.issue("first", Duration.ofDays(1)).answers.add(new IOException("s3cret is locked"));
    try (var login = provider.newLogin(60_000)) {
      assertThat(token(login)).isEqualTo("first");

      assertThatThrownBy(login.renew()::get).cause().hasNoCause();

      assertThat(login.findProblem()).contains("cannot get an OAuth token: [hidden] is locked");
      assertThat(token(login)).isEqualTo("first");
    }
  }

  @Test
  void shouldRenewBeforeExpiryWithoutBeingAsked() throws Exception {
    provider.issue("first", Duration.ofSeconds(1)).issue("second", Duration.ofDays(1));
    try (var login = provider.newLogin(60_000)) {
      login.renew().get();

      await().atMost(HANG_LIMIT).until(provider.answers::isEmpty);

      await().atMost(HANG_LIMIT).until(() -> token(login).equals("second"));
    }
  }

  @Test
  void shouldAskOnceForManyRejections() throws Exception {
    provider.issue("first", Duration.ofDays(1)).issue("second", Duration.ofDays(1));
    try (var login = provider.newLogin(60_000)) {
      assertThat(token(login)).isEqualTo("first");

      for (int i = 0; i < 100; i++) {
        login.onRejected();
      }

      await().atMost(HANG_LIMIT).until(() -> token(login).equals("second"));
      assertThat(provider.requests).hasValue(2);
    }
  }

  @Test
  void shouldEndAttemptThatIgnoresTimeoutsAndRecover() throws Exception {
    try (var login = provider.newLogin(1);
        var other = new Provider().issue("other", Duration.ofDays(1)).newLogin(60_000)) {
      var hanging = login.credentials();
      assertThat(token(other)).isEqualTo("other");

      assertThatThrownBy(hanging::get).hasMessageContaining("provider has not responded within");

      provider.issue("first", Duration.ofDays(1));
      await().atMost(HANG_LIMIT).ignoreExceptions().until(() -> token(login).equals("first"));
      assertThat(login.findProblem()).isEmpty();
    }
  }

  private static String token(RenewingLogin login) throws Exception {
    var subject = login.credentials().get().subject();
    return subject.getPrivateCredentials(OAuthBearerToken.class).iterator().next().value();
  }
}
