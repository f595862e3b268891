// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static dev.sluice.proxy.runtime.config.ClientPrincipal.user;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a proxy that authenticates its clients and logs in for them, at the level of sockets. */
@Tag("integration")
class MappedLoginsTest {

  private static final String PASSWORD = "secret-of-client";
  private static final List<ScramVerifier> VERIFIERS =
      List.of(ScramVerifier.generate(SaslTestClient.SCRAM, PASSWORD));

  private final PlainStubBroker broker = new PlainStubBroker();
  private final List<SaslTestClient> clients = new ArrayList<>();
  private final Map<ClientPrincipal, String> mapping = new LinkedHashMap<>();
  private VirtualClusterConfig base =
      ProxyFixture.clusterConfig(
          ProxyFixture.NAME,
          broker.stub.endpoint(),
          FreePorts.allocateRange(ProxyFixture.NODES + 1));
  private Optional<AuthenticationConfig.OAuth> oauth = Optional.empty();
  private Optional<FileReference> jwksCaFile = Optional.empty();
  private Clock clock = Clock.systemUTC();
  private String usersFile = "users";

  @SuppressWarnings("NullAway.Init") // Each test starts it with its own configuration.
  private ProxyFixture proxy;

  @TempDir private Path dir;

  @BeforeEach
  void writeFiles() throws IOException {
    writeUsers("alice", "bob", "carol");
    writeLogin("a", "svc-a", "secret-a");
    writeLogin("b", "svc-b", "secret-b");
    mapping.put(user("alice"), "a");
    mapping.put(user("bob"), "b");
  }

  @AfterEach
  void stopAndCheckInvariants() throws IOException {
    try (broker;
        var _ = proxy) {
      for (var client : clients) {
        client.close();
      }
    }
    assertThat(broker.beforeLogin).isEmpty();
    assertThat(broker.tokens).allMatch(token -> token.startsWith("\0svc-"));
    assertThat(proxy.log().atLeast(Level.INFO)).noneMatch(line -> line.contains("secret-"));
  }

  @Test
  void shouldServeEachClientWithItsOwnLogin() throws Exception {
    start();
    assertThat(logIn("alice").brokerUser()).isEqualTo("svc-a");
    assertThat(proxy.onlyConnection().identity().principal()).contains("alice");
    assertThat(proxy.onlyConnection().identity().brokerLogin()).contains("svc-a");

    var withoutApiVersions = connect();
    withoutApiVersions.scram("bob", PASSWORD);
    assertThat(withoutApiVersions.brokerUser()).isEqualTo("svc-b");
  }

  @Test
  void shouldReportOnlyWrongCredentialAsOne() throws Exception {
    start();
    var wrong = connect();
    assertThat(wrong.scram("alice", "secret-wrong")).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
    assertDisconnects(wrong::brokerUser);
    assertThat(connect().scram("secret-as-name", PASSWORD))
        .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);

    assertThat(connect().scram("carol", PASSWORD)).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
    broker.passwords.remove("svc-b");
    assertDisconnects(() -> logIn("bob"));
    assertThat(proxy.log().connectionWarnings())
        .anyMatch(line -> line.contains("rejected the login in " + dir.resolve("b")));
  }

  @Test
  void shouldNotAdmitClientBecauseBrokerWould() throws Exception {
    try (var open = StubBroker.echo()) {
      base = ConfigOverrides.withUpstream(base, List.of(open.endpoint()), Optional.empty());
      Files.writeString(dir.resolve("a"), "security.protocol=PLAINTEXT");
      mapping.remove(user("bob"));
      start();

      assertDisconnects(connect()::brokerUser);
      var midway = connect();
      midway.handshake(SaslTestClient.SCRAM);
      midway.send("n,,n=alice,r=abc".getBytes(UTF_8));
      assertDisconnects(midway::brokerUser);
      var alice = connect();
      alice.scram("alice", PASSWORD);
      assertThat(alice.brokerUser()).contains("a-client");
    }
  }

  @Test
  void shouldLimitRequestsAndTimeBeforeLogin() throws Exception {
    proxy =
        ProxyFixture.start(
            TestLimits.network(Map.of(LimitType.AUTHENTICATION_TIMEOUT, Duration.ofMillis(1))),
            VirtualClusterFailurePolicy.DEFAULT,
            List.of(config()));
    proxy.awaitServing(ProxyFixture.NAME);
    try (var idle = proxy.connect()) {
      assertThat(idle.readToEnd()).isEmpty();
    }
    proxy.close();

    start();
    var huge =
        ByteBuffer.wrap(SaslTestClient.handshakeRequest("PLAIN")).putInt(128 * 1024 + 1).array();
    assertThat(connect().socket().write(huge).readToEnd()).isEmpty();
  }

  @Test
  void shouldAcceptPlainOnlyOverTls() throws Exception {
    start();
    try (var plaintext = connect()) {
      assertThat(plaintext.handshake("PLAIN")).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM);
    }
    var tls = new ProxyTlsFixture(dir);
    useTls(tls.serverConfig(tls.issue("gateway")));
    reload(Outcome.APPLIED);

    var client = add(new TestSocket(tls.connect(proxy.bootstrap())));
    client.handshake("PLAIN");
    client.send(("\0bob\0" + PASSWORD).getBytes(UTF_8));
    assertThat(client.brokerUser()).isEqualTo("svc-b");
  }

  @Test
  void shouldGiveCertificateGatewayNoOtherKindOfIdentity() throws Exception {
    var tls = new ProxyTlsFixture(dir);
    useTls(tls.mutualTlsServerConfig(tls.issue("gateway"), TrustConfig.ClientAuth.REQUIRED));
    mapping.put(ClientPrincipal.certificate("cn=billing"), "b");
    start();

    var billing = connect(tls, "billing");
    assertThat(billing.brokerUser()).isEqualTo("svc-b");
    assertThat(billing.handshake(SaslTestClient.SCRAM)).isEqualTo(Errors.ILLEGAL_SASL_STATE);
    assertDisconnects(() -> connect(tls, "alice").scram("alice", PASSWORD));
    assertDisconnects(connect(tls, "alice")::brokerUser);
  }

  @Test
  void shouldDisconnectAnonymousClientWhenAuthenticationIsAdded() throws Exception {
    start(
        ConfigOverrides.withLogins(
            base,
            Optional.empty(),
            List.of(LoginConfig.read(List.of(ClientPrincipal.ANONYMOUS), dir.resolve("a")))));
    var client = connect();
    assertThat(client.brokerUser()).isEqualTo("svc-a");

    reload(Outcome.APPLIED);

    assertDisconnects(client::brokerUser);
  }

  @Test
  void shouldCloseConnectionWhoseLoginHadPassedThrough() throws Exception {
    start(base);
    var client = connect();
    client.handshake("PLAIN");
    client.send("\0svc-c\0secret-c".getBytes(UTF_8));
    assertThat(client.brokerUser()).isEqualTo("svc-c");

    var _ = proxy.proxy().reload(List.of(config()));

    assertThat(client.socket().readToEnd()).isEmpty();
  }

  @Test
  void shouldReauthenticateOnlyAsSameClient() throws Exception {
    start();
    var alice = logIn("alice");
    assertThat(alice.scram("alice", PASSWORD)).isEqualTo(Errors.NONE);
    assertThat(alice.brokerUser()).isEqualTo("svc-a");

    assertThat(alice.scram("bob", PASSWORD)).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
    assertDisconnects(alice::brokerUser);
  }

  @Test
  void shouldEnforceExpiryAndKeepSubjectsApartFromUsers() throws Exception {
    try (var issuer = new StubTokenIssuer()) {
      oauth = Optional.of(issuer.config());
      clock = issuer.clock;
      mapping.put(ClientPrincipal.tokenSubject("reports"), "b");
      start();
      var impostor = connect();
      impostor.handshake("OAUTHBEARER");
      assertThat(impostor.send(issuer.token("alice")).errorMessage())
          .contains("token subject alice is not listed");
      var renewing = connect();
      var expiring = connect();
      for (var client : List.of(renewing, expiring)) {
        client.handshake("OAUTHBEARER");
        assertThat(client.send(issuer.token("reports")).sessionLifetimeMs())
            .isBetween(1L, StubTokenIssuer.LIFETIME.toMillis());
        assertThat(client.brokerUser()).isEqualTo("svc-b");
      }

      issuer.clockOffset = StubTokenIssuer.LIFETIME;
      renewing.handshake("OAUTHBEARER");
      renewing.send(issuer.token("reports"));
      assertThat(renewing.brokerUser()).isEqualTo("svc-b");
      assertDisconnects(expiring::brokerUser);

      oauth =
          Optional.of(new AuthenticationConfig.OAuth(issuer.config().jwksUrl(), "issuer", "other"));
      issuer.down = true;
      assertThat(reload(Outcome.FAILED)).contains("cannot get the signing keys");
      issuer.down = false;
      reload(Outcome.APPLIED);
      assertDisconnects(renewing::brokerUser);
    }
  }

  @Test
  void shouldFetchSigningKeysBehindPrivateCa() throws Exception {
    var tls = new ProxyTlsFixture(dir);
    var https = HttpsServer.create();
    https.setHttpsConfigurator(new HttpsConfigurator(tls.sslContext(tls.issue("provider"))));
    try (var issuer = new StubTokenIssuer(https)) {
      start();
      oauth = Optional.of(issuer.config());
      mapping.put(ClientPrincipal.tokenSubject("reports"), "b");
      assertThat(reload(Outcome.FAILED)).contains("cannot get the signing keys");

      jwksCaFile =
          Optional.of(
              FileReference.read(
                  tls.authority().root().writeCertificateChain(dir.resolve("provider-ca.pem"))));
      reload(Outcome.APPLIED);

      var client = connect();
      client.handshake("OAUTHBEARER");
      client.send(issuer.token("reports"));
      assertThat(client.brokerUser()).isEqualTo("svc-b");
    }
  }

  @Test
  void shouldWithholdApisThatYieldCredentials() throws Exception {
    start();
    var alice = logIn("alice");

    assertThat(alice.apiVersions()).containsExactly(ApiKeys.HEARTBEAT);
    assertDisconnects(
        alice
                .socket()
                .write(
                    KafkaFrames.request(
                        ApiKeys.CREATE_DELEGATION_TOKEN,
                        1,
                        5,
                        new CreateDelegationTokenRequestData()))
            ::readFrame);
  }

  @Test
  void shouldShowLoginToFiltersWithoutTrustingThem() throws Exception {
    var forger =
        new ScriptedFilter(
                ApiSelector.NONE
                    .withRequests(ApiKeys.SASL_AUTHENTICATE)
                    .withResponses(ApiKeys.SASL_AUTHENTICATE))
            .onResponse(
                (_, body) ->
                    ResponseFilterResult.forward(
                        ((SaslAuthenticateResponseData) body).setErrorCode(Errors.NONE.code())));
    base = ScriptedFilter.addTo(base, forger);
    start();
    assertThat(logIn("alice").brokerUser()).isEqualTo("svc-a");

    var client = connect();
    client.handshake(SaslTestClient.SCRAM);
    assertThat(client.send(new byte[1]).errorCode()).isZero();
    assertDisconnects(client::brokerUser);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldRenewSessionWithoutLosingOrReorderingRequests(boolean refused) throws Exception {
    broker.lifetimeMs = 200;
    broker.refusesRenewal = refused;
    start();
    var alice = logIn("alice");

    produceUntil(alice, () -> broker.renewals.get() >= 3);

    assertThat(alice.brokerUser()).isEqualTo("svc-a");
  }

  @Test
  void shouldRotateOnlyChangedLoginUnderOpenConnections() throws Exception {
    start();
    var alice = logIn("alice");
    var bob = logIn("bob");
    broker.passwords.remove("svc-b"); // Neither the reload nor bob may need a new login.
    writeLogin("a", "svc-c", "secret-c");

    var reload = proxy.proxy().reload(List.of(config())).toCompletableFuture();
    produceUntil(alice, reload::isDone);

    assertThat(reload.join().outcome()).isEqualTo(Outcome.APPLIED);
    assertThat(alice.brokerUser()).isEqualTo("svc-c");
    assertThat(bob.brokerUser()).isEqualTo("svc-b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNameLostPermissionsAndFailIfNoneRemain(boolean drained) throws Exception {
    broker.readableTopics.put("svc-a", List.of("orders", "refunds"));
    start();
    if (drained) {
      ProxyOperations.awaitResult(
          proxy.proxy().runToCompletion(ProxyFixture.NAME, proxy.proxy()::drain).orElseThrow());
    }
    writeLogin("a", "svc-c", "secret-c");
    assertThat(reload(Outcome.FAILED))
        .contains("READ on TOPIC orders, TOPIC refunds", "has no permission on any");

    broker.readableTopics.put("svc-c", List.of("orders"));
    var plan = ProxyOperations.awaitResult(proxy.proxy().planReload(List.of(config())));
    var report = ProxyOperations.awaitResult(proxy.proxy().reload(List.of(config())));

    assertThat(report.outcome()).isEqualTo(Outcome.APPLIED);
    assertThat(report.warnings())
        .isEqualTo(plan.warnings())
        .singleElement()
        .asString()
        .contains("user alice", "of svc-a: READ on TOPIC refunds.");
  }

  @Test
  void shouldNotReportResourceThatIsDeletedDuringComparison() throws Exception {
    broker.readableTopics.put("svc-a", List.of("orders", "refunds"));
    broker.readableTopics.put("svc-c", List.of("orders", "refunds"));
    start();
    broker.deletedAfterListing.add("refunds");
    writeLogin("a", "svc-c", "secret-c");

    var report = ProxyOperations.awaitResult(proxy.proxy().reload(List.of(config())));

    assertThat(report.outcome()).isEqualTo(Outcome.APPLIED);
    assertThat(report.warnings()).isEmpty();
  }

  @Test
  void shouldKeepConnectionWhoseNewLoginIsLate() throws Exception {
    base =
        ProxyFixture.clusterConfig(
            ProxyFixture.NAME,
            base.bootstrapServers(),
            base.gateways().getFirst().bootstrapAddress().port(),
            base.limits(),
            Duration.ofMillis(100));
    start();
    var alice = logIn("alice");
    broker.clientLogins = new CompletableFuture<>();
    writeLogin("a", "svc-c", "secret-c");

    reload(Outcome.APPLIED);
    alice.socket().write(KafkaFrames.heartbeat(1));
    proxy.awaitPendingTasks();
    broker.clientLogins.complete(true);

    assertThat(new String(alice.socket().readFrame(), UTF_8)).endsWith("svc-c");
  }

  @Test
  void shouldFailReloadUnlessEveryBrokerAcceptsLogin() throws Exception {
    try (var second = new PlainStubBroker()) {
      List.of(broker, second)
          .forEach(it -> it.peers.addAll(List.of(broker.stub.endpoint(), second.stub.endpoint())));
      second.passwords.remove("svc-c");
      start();
      var alice = logIn("alice");
      writeLogin("a", "svc-c", "secret-c");

      assertThat(reload(Outcome.FAILED))
          .contains(second.stub.endpoint() + " rejected the login in " + dir.resolve("a"));
      second.stub.stopAccepting();
      assertThat(reload(Outcome.FAILED)).contains("cannot verify the login");
      assertThat(alice.brokerUser()).isEqualTo("svc-a");
      assertThat(logIn("alice").brokerUser()).isEqualTo("svc-a");
    }
  }

  @Test
  void shouldStartAndReportLoginThatBrokerRejects() throws Exception {
    writeLogin("b", "svc-b", "secret-wrong");
    start();

    await().until(() -> proxy.status().logins().getLast().error().isPresent());
    assertThat(proxy.status().logins().toString()).doesNotContain("secret-");
    assertThat(ProxyOperations.awaitResult(proxy.proxy().reload(List.of(config()))).warnings())
        .singleElement()
        .asString()
        .contains("rejected the login");
    assertThat(logIn("alice").brokerUser()).isEqualTo("svc-a");
  }

  @Test
  void shouldReportEachKindOfProblemWithoutAnyClient() throws Exception {
    try (var issuer = new StubTokenIssuer()) {
      oauth = Optional.of(issuer.config());
      clock = issuer.clock;
      issuer.down = true;
      mapping.put(ClientPrincipal.tokenSubject("reports"), "a");
      mapping.put(user("dave"), "a");
      writeOAuthLogin("b", FreePorts.allocate());

      start();

      await().until(() -> proxy.status().loginProblems().size() == 3);
      assertThat(proxy.status().loginProblems().toString())
          .contains(
              "user bob: the identity provider has issued no token",
              "token subject reports: cannot get the signing keys",
              "user dave: " + dir.resolve("users") + " has no password");
      await().ignoreExceptions().until(() -> proxy.metricValue("sluice.login.problems") == 3);

      issuer.down = false;
      issuer.clockOffset = Duration.ofMinutes(1);
      await().until(() -> proxy.metricValue("sluice.login.problems") == 2);
    }
  }

  @Test
  void shouldKeepReportingLoginThatOnlyOneBrokerRejects() throws Exception {
    try (var second = new PlainStubBroker()) {
      List.of(broker, second)
          .forEach(it -> it.peers.addAll(List.of(broker.stub.endpoint(), second.stub.endpoint())));
      second.passwords.remove("svc-a");
      start();
      await().until(() -> !proxy.status().loginProblems().isEmpty());

      assertThat(logIn("alice").brokerUser()).isEqualTo("svc-a");

      assertThat(proxy.status().loginProblems()).hasSize(1);
    }
  }

  @Test
  void shouldRenameDespiteUnchangedLoginThatBrokerRejects() throws Exception {
    start();
    broker.passwords.remove("svc-b");
    base = ProxyFixture.clusterConfig("renamed", broker.stub.endpoint(), proxy.bootstrap().port());

    reload(Outcome.APPLIED);
  }

  @Test
  void shouldServeOthersWhileTokenEndpointHangs() throws Exception {
    try (var endpoint = new ServerSocket(0)) {
      writeOAuthLogin("b", endpoint.getLocalPort());
      start();
      try (var _ = endpoint.accept()) {
        writeLogin("a", "svc-c", "secret-c");
        reload(Outcome.APPLIED);
        assertThat(logIn("alice").brokerUser()).isEqualTo("svc-c");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {ProxyFixture.NAME, "renamed"})
  void shouldNameClientsThatFailedReloadStillAdmits(String name) throws Exception {
    start();
    var bob = logIn("bob");
    mapping.remove(user("bob"));
    usersFile = "moved";
    writeUsers("alice");
    writeLogin("a", "svc-a", "secret-wrong");
    base = ProxyFixture.clusterConfig(name, broker.stub.endpoint(), proxy.bootstrap().port());

    var report = ProxyOperations.awaitResult(proxy.proxy().reload(List.of(config())));

    assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
    assertThat(report.warnings())
        .anyMatch(
            it ->
                it.contains("still admits: user bob, the users of its previous")
                    && it.contains(dir.resolve("users").toString())
                    && !it.contains("CRL"));
    assertThat(bob.brokerUser()).isEqualTo("svc-b");
  }

  @Test
  void shouldRefuseUserWhoIsRemovedDuringLogin() throws Exception {
    start();
    var alice = logIn("alice");
    var bob = logIn("bob");
    var midway = connect();
    midway.handshake(SaslTestClient.SCRAM);
    var scram = SaslTestClient.scramClient("bob", PASSWORD);
    var proof =
        scram.evaluateChallenge(midway.send(scram.evaluateChallenge(new byte[0])).authBytes());

    writeUsers("alice");
    ProxyOperations.awaitResult(proxy.proxy().applyRevocations());

    assertDisconnects(bob.socket()::readFrame);
    assertDisconnects(() -> midway.send(proof));
    assertThat(alice.brokerUser()).isEqualTo("svc-a");
  }

  /**
   * Set {@code -Dfuzz.seconds} for a longer run. No input has a valid proof, so none may be served.
   */
  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void shouldServeNoRandomSequenceOfLoginRequests() throws Exception {
    var firstToken = "n,,n=alice,r=abc".getBytes(UTF_8);
    var frames =
        List.of(
            SaslTestClient.apiVersionsRequest(),
            KafkaFrames.futureApiVersions(1),
            SaslTestClient.handshakeRequest(SaslTestClient.SCRAM),
            KafkaFrames.concat(
                SaslTestClient.handshakeRequest(SaslTestClient.SCRAM),
                SaslTestClient.tokenRequest(firstToken)),
            KafkaFrames.request(
                ApiKeys.SASL_HANDSHAKE,
                0,
                1,
                new SaslHandshakeRequestData().setMechanism(SaslTestClient.SCRAM)),
            ByteBuffer.allocate(4 + firstToken.length)
                .putInt(firstToken.length)
                .put(firstToken)
                .array(),
            SaslTestClient.tokenRequest("c=biws,r=abc,p=AAAA".getBytes(UTF_8)));
    start();
    var alice = logIn("alice");
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("fuzz.seconds", 3));
    for (long seed = Long.getLong("seed", 1); System.nanoTime() - end < 0; seed++) {
      var random = new SplittableRandom(seed);
      var input =
          KafkaFrames.concat(
              random
                  .ints(random.nextInt(1, 5), 0, frames.size())
                  .mapToObj(frames::get)
                  .toArray(byte[][]::new));
      input =
          KafkaFrames.concat(
              SaslServerExchangeTest.mutate(input, random), KafkaFrames.produce(1, 0, 0));
      try (var client = proxy.connect()) {
        client.write(input).halfClose().readToEnd();
      } catch (SocketException _) {
        // A reset is a refusal too.
      }
      assertThat(broker.produced).as("seed %d", seed).isEmpty();
      assertThat(broker.beforeLogin).as("seed %d", seed).isEmpty();
    }
    assertThat(alice.brokerUser()).isEqualTo("svc-a");
  }

  /** Sends {@code acks=0} requests, and checks that the broker gets each once and in order. */
  private void produceUntil(SaslTestClient client, BooleanSupplier done) throws IOException {
    var sent = new ArrayList<Integer>();
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(
            () -> {
              client.socket().write(KafkaFrames.produce(sent.size(), 0, 0));
              sent.add(sent.size());
              return done.getAsBoolean();
            });
    client.brokerUser();
    assertThat(List.copyOf(broker.produced)).isEqualTo(sent);
  }

  private static void assertDisconnects(Callable<?> action) {
    assertThatThrownBy(action::call)
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(SocketTimeoutException.class);
  }

  private void writeUsers(String... names) throws IOException {
    var users = Stream.of(names).collect(Collectors.toMap(name -> name, _ -> VERIFIERS));
    Files.writeString(dir.resolve(usersFile), UsersFile.empty().withUsers(users).format());
  }

  private void writeLogin(String file, String user, String password) throws IOException {
    Files.writeString(
        dir.resolve(file),
        "sasl.mechanism=PLAIN\nsasl.jaas.config=%s required username=\"%s\" password=\"%s\";"
            .formatted(PlainLoginModule.class.getName(), user, password));
  }

  private void writeOAuthLogin(String file, int tokenPort) throws IOException {
    Files.writeString(
        dir.resolve(file),
        """
        sasl.mechanism=OAUTHBEARER
        sasl.jaas.config=%1$sLoginModule required;
        sasl.login.callback.handler.class=%1$sLoginCallbackHandler
        sasl.login.retry.backoff.max.ms=200
        sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:%2$d
        sasl.oauthbearer.client.credentials.client.id=sluice
        sasl.oauthbearer.client.credentials.client.secret=secret-b
        """
            .formatted("org.apache.kafka.common.security.oauthbearer.OAuthBearer", tokenPort));
  }

  private void useTls(TlsConfig tls) {
    base = base.withGateways(List.of(base.gateways().getFirst().withTls(Optional.of(tls))));
  }

  private VirtualClusterConfig config() {
    return ConfigOverrides.withLogins(
        base,
        Optional.of(
            new AuthenticationConfig(
                Optional.of(FileReference.read(dir.resolve(usersFile))), oauth, jwksCaFile)),
        mapping.entrySet().stream()
            .map(entry -> LoginConfig.read(List.of(entry.getKey()), dir.resolve(entry.getValue())))
            .toList());
  }

  private void start() {
    start(config());
  }

  private void start(VirtualClusterConfig config) {
    proxy = ProxyFixture.start(config, clock);
    proxy.awaitServing(ProxyFixture.NAME);
  }

  private String reload(Outcome expected) {
    var report = ProxyOperations.awaitResult(proxy.proxy().reload(List.of(config())));
    assertThat(report.outcome()).as("%s", report).isEqualTo(expected);
    return report.clusters().getFirst().message();
  }

  private SaslTestClient add(TestSocket socket) {
    clients.add(new SaslTestClient(socket));
    return clients.getLast();
  }

  private SaslTestClient connect() throws IOException {
    return add(proxy.connect());
  }

  private SaslTestClient connect(ProxyTlsFixture tls, String name) throws IOException {
    return add(
        TestSocket.connect(
            proxy.bootstrap(), tls.sslContext(tls.issue(name)).getSocketFactory().createSocket()));
  }

  private SaslTestClient logIn(String user) throws Exception {
    var client = connect();
    client.apiVersions();
    assertThat(client.scram(user, PASSWORD)).isEqualTo(Errors.NONE);
    return client;
  }
}
