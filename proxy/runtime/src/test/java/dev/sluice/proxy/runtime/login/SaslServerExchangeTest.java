// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.runtime.login.SaslServerExchange.Outcome;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("integration")
class SaslServerExchangeTest {

  private static final String SCRAM = SaslTestClient.SCRAM;
  private static final UsersFile USERS =
      UsersFile.empty()
          .withUsers(
              Map.of(
                  "alice",
                  List.of(ScramVerifier.generate(SCRAM, "hunter2")),
                  "b,o=b x",
                  List.of(ScramVerifier.generate(SCRAM, "other"))));

  private StubTokenIssuer issuer;
  private SaslServerExchange oauth;

  @BeforeEach
  void startIssuer() throws Exception {
    issuer = new StubTokenIssuer();
    oauth =
        new OAuthServerExchange(
            issuer.config(),
            new SigningKeys(issuer.config().jwksUrl(), Optional.empty(), issuer.clock),
            issuer.clock);
  }

  @AfterEach
  void stopIssuer() {
    issuer.close();
  }

  @Test
  void shouldRejectTokenAfterProviderHasWithdrawnAllKeys() throws Exception {
    var token = issuer.token("reports");
    assertThat(evaluate(oauth, token)).isInstanceOf(Outcome.Accepted.class);

    issuer.withdrawn = true;
    issuer.clockOffset = Duration.ofMinutes(6);

    assertThat(evaluate(oauth, token)).isInstanceOf(Outcome.Rejected.class);
  }

  @Test
  void shouldGiveDecoysEveryNumberOfIterationsThatUsersHave() {
    var key = new byte[32];
    var mechanism = "SCRAM-SHA-256";
    var users =
        UsersFile.empty()
            .withUsers(
                Map.of(
                    "a",
                    List.of(ScramVerifier.of(mechanism, key, key, key, 4096)),
                    "b",
                    List.of(ScramVerifier.of(mechanism, key, key, key, 8192))));

    assertThat(
            IntStream.range(0, 100)
                .mapToObj(
                    i -> users.verifierOrDecoy("unknown" + i, List.of(mechanism)).iterations()))
        .containsOnly(4096, 8192);
  }

  @ParameterizedTest
  @CsvSource({
    "|alice|hunter2,true",
    "alice|alice|hunter2,true",
    "admin|alice|hunter2,false",
    "|alice|other,false",
    "|Alice|hunter2,false",
    "|alice|,false"
  })
  void shouldCheckPlainPassword(String token, boolean accepted) {
    assertThat(evaluate(new PlainServerExchange(USERS), token.replace('|', '\0').getBytes(UTF_8)))
        .isInstanceOf(accepted ? Outcome.Accepted.class : Outcome.Rejected.class);
  }

  @Test
  void shouldNotHashHugePassword() {
    assertThat(
            evaluate(
                new PlainServerExchange(USERS),
                ("\0alice\0" + "x".repeat(100_000)).getBytes(UTF_8)))
        .isEqualTo(Outcome.MALFORMED);
  }

  @Test
  void shouldRejectReplayedScramProof() throws Exception {
    var client = SaslTestClient.scramClient("b,o=b x", "other");
    var first = client.evaluateChallenge(new byte[0]);
    var original = new ScramServerExchange(SCRAM, USERS);
    var proof = client.evaluateChallenge(challenge(original, first).getBytes(UTF_8));
    assertThat(evaluate(original, proof)).isInstanceOf(Outcome.Accepted.class);

    var replay = new ScramServerExchange(SCRAM, USERS);
    challenge(replay, first);
    assertThat(evaluate(replay, proof)).isInstanceOf(Outcome.Rejected.class);
  }

  @Test
  void shouldShowUnknownUserSameSaltOnEveryInstance() {
    var edited = UsersFile.parse(USERS.withUsers(Map.of()).format());

    assertThat(salt(USERS, "nobody"))
        .isEqualTo(salt(edited, "nobody"))
        .isNotEqualTo(salt(USERS, "other"))
        .isNotEqualTo(salt(UsersFile.empty(), "nobody"));
  }

  @Test
  void shouldRejectUsersFileThatIsCutAnywhere() {
    var text = USERS.format().strip();
    assertThat(UsersFile.parse(text).users()).isEqualTo(USERS.users());
    for (int length = 0; length < text.length(); length++) {
      var cut = text.substring(0, length);
      assertThatThrownBy(() -> UsersFile.parse(cut)).isInstanceOf(IllegalArgumentException.class);
    }
    assertThatThrownBy(() -> UsersFile.parse(text.replace("salt=", "hunter2")))
        .hasMessage("in line 3, the verifier is malformed");
  }

  @Test
  void shouldRejectInvalidTokens() throws Exception {
    var valid = issuer.jwt("reports", _ -> {}).split("\\.", -1);
    var admin = issuer.jwt("admin", _ -> {}).split("\\.", -1);
    var none =
        Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString("{\"alg\":\"none\"}".getBytes(UTF_8));
    Map.of(
            issuer.jwt("reports", claims -> claims.setClaim("exp", 1_000)),
            "has expired",
            issuer.jwt("reports", claims -> claims.unsetClaim("exp")),
            "sub and exp",
            issuer.jwt("reports", claims -> claims.setAudience("other")),
            "audience",
            issuer.jwt("reports", claims -> claims.setIssuer("other")),
            "issuer",
            none + "." + valid[1] + ".",
            "signed",
            valid[0] + "." + admin[1] + "." + valid[2],
            "not signed with a key")
        .forEach(
            (jwt, reason) ->
                assertThat(evaluate(oauth, StubTokenIssuer.bearer(jwt)))
                    .isInstanceOf(Outcome.Rejected.class)
                    .asString()
                    .contains(reason));
  }

  @Test
  void shouldRejectUnknownKeyOnlyAfterFreshFetch() throws Exception {
    var old = issuer.token("reports");
    assertThat(evaluate(oauth, old)).isInstanceOf(Outcome.Accepted.class);
    issuer.rotateKey();

    issuer.down = true;
    assertThat(evaluate(oauth, issuer.token("reports"))).isInstanceOf(Outcome.Unavailable.class);
    assertThat(evaluate(oauth, old)).isInstanceOf(Outcome.Accepted.class);
    issuer.down = false;
    assertThat(evaluate(oauth, issuer.token("reports"))).isInstanceOf(Outcome.Accepted.class);
    assertThat(issuer.fetches).hasValue(3);
  }

  @Test
  void shouldForgetWithdrawnKey() throws Exception {
    var old = issuer.token("reports");
    assertThat(evaluate(oauth, old)).isInstanceOf(Outcome.Accepted.class);

    issuer.rotateKey();
    issuer.clockOffset = Duration.ofMinutes(5);

    assertThat(evaluate(oauth, old)).isInstanceOf(Outcome.Rejected.class);
  }

  /** Set {@code -Dfuzz.seconds} for a longer run. Each original is one detail short of a login. */
  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void shouldNeitherAcceptNorQuoteMutatedTokens() throws Exception {
    var bearer =
        StubTokenIssuer.bearer(issuer.jwt("swordfish", claims -> claims.setAudience("swordfish")));
    var first = "n,a=alice,n=alice,r=swordfish,tokenauth=false".getBytes(UTF_8);
    var checks = new ArrayList<CompletableFuture<?>>();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("fuzz.seconds", 2));
    for (long seed = Long.getLong("seed", 1); System.nanoTime() - end < 0; seed++) {
      var random = new SplittableRandom(seed);
      var name = "seed " + seed;
      Consumer<Outcome> refused =
          outcome ->
              assertThat(outcome)
                  .as(name)
                  .isInstanceOfAny(Outcome.Rejected.class, Outcome.Unavailable.class)
                  .asString()
                  .doesNotContain("swordfish", "eyJ");
      refused.accept(
          evaluate(
              new PlainServerExchange(USERS),
              mutate("alice\0alice\0swordfish".getBytes(UTF_8), random)));
      var scram = new ScramServerExchange(SCRAM, USERS);
      var outcome = evaluate(scram, mutate(first, random));
      if (outcome instanceof Outcome.Challenge(var token)) {
        var last =
            "c=biws,%s,p=%s=".formatted(token.substring(0, token.indexOf(',')), "A".repeat(43));
        outcome = evaluate(scram, mutate(last.getBytes(UTF_8), random));
      }
      refused.accept(outcome);
      checks.add(oauth.evaluate(mutate(bearer, random), Runnable::run).thenAccept(refused));
    }
    checks.forEach(CompletableFuture::join);
  }

  /** Makes up to two changes, each of which replaces, drops or repeats some bytes. */
  static byte[] mutate(byte[] original, SplittableRandom random) {
    var text = new StringBuilder(new String(original, StandardCharsets.ISO_8859_1));
    for (int i = random.nextInt(3); i > 0 && !text.isEmpty(); i--) {
      int from = random.nextInt(text.length());
      int to = Math.min(text.length(), from + random.nextInt(1, 9));
      switch (random.nextInt(4)) {
        case 0 -> text.setCharAt(from, (char) random.nextInt(256));
        case 1 -> text.setCharAt(from, "\0\1,=. ".charAt(random.nextInt(6)));
        case 2 -> text.delete(from, to);
        default -> text.insert(from, text.substring(from, to).repeat(1 << random.nextInt(13)));
      }
    }
    return text.toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  private static String salt(UsersFile users, String name) {
    var token =
        challenge(new ScramServerExchange(SCRAM, users), ("n,,n=" + name + ",r=a").getBytes(UTF_8));
    return token.substring(token.indexOf(",s="));
  }

  private static String challenge(SaslServerExchange exchange, byte[] token) {
    return ((Outcome.Challenge) evaluate(exchange, token)).token();
  }

  private static Outcome evaluate(SaslServerExchange exchange, byte[] token) {
    return exchange.evaluate(token, Runnable::run).join();
  }

  @Test
  void shouldIgnoreCommentAfterLastLine() {
    var text = UsersFile.empty().format();

    assertThat(UsersFile.parse(text + "\n# removed bob\n").format()).isEqualTo(text);
  }
}
