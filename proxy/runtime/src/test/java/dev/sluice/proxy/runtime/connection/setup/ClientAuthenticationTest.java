// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the proxy learns from SASL, and what a client can do before it has authenticated. */
class ClientAuthenticationTest {

  private static final byte[] API_VERSIONS =
      KafkaFrames.request(
          ApiKeys.API_VERSIONS,
          3,
          1,
          new ApiVersionsRequestData()
              .setClientSoftwareName("lib")
              .setClientSoftwareVersion("1.2"));

  /** The start of a request that announces 128 KiB. */
  private static final byte[] UNFINISHED =
      ByteBuffer.wrap(API_VERSIONS.clone()).putInt(128 * 1024).array();

  private static final byte[] HEARTBEAT = KafkaFrames.heartbeat(4);
  private static final byte[] ALICE = KafkaFrames.concat(handshake("PLAIN"), token("\0alice\0ok"));

  private final Queue<ApiKeys> received = new ConcurrentLinkedQueue<>();
  private final Queue<ClientIdentity> identities = new ConcurrentLinkedQueue<>();
  private final StubBroker broker = new StubBroker(this::serveWithSasl, _ -> {});
  private final ScriptedFilter recorder =
      new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT))
          .onRequest(
              (context, request) -> {
                identities.add(context.clientIdentity());
                return RequestFilterResult.forward(request);
              });

  @AfterEach
  void closeBroker() throws IOException {
    broker.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1000})
  void shouldIdentifyRequestsPipelinedBehindLoginAndReauthentication(int bytesPerWrite)
      throws Exception {
    var bytes =
        KafkaFrames.concat(
            API_VERSIONS, ALICE, HEARTBEAT, handshake("PLAIN"), token("\0bob\0ok"), HEARTBEAT);
    try (var proxy = ProxyFixture.serving(broker, recorder);
        var client = proxy.connect()) {
      for (int from = 0; from < bytes.length; from += bytesPerWrite) {
        client.write(bytes, from, Math.min(bytes.length, from + bytesPerWrite));
      }
      readFrames(client, 7);

      assertThat(identities).map(id -> id.principal().orElse("")).containsExactly("alice", "bob");
      assertThat(identities.element().softwareName()).contains("lib");
      assertThat(identities.element().softwareVersion()).contains("1.2");
      assertThat(received).as("checks of the cluster ID").containsOnlyOnce(ApiKeys.METADATA);
    }
  }

  @Test
  void shouldIdentifyClientThatSendsTokenWithoutHeader() throws Exception {
    var handshake =
        KafkaFrames.request(
            ApiKeys.SASL_HANDSHAKE, 0, 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
    var token = ByteBuffer.allocate(13).putInt(9).put("\0alice\0ok".getBytes(UTF_8)).array();
    try (var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      readFrames(client.write(KafkaFrames.concat(handshake, token, HEARTBEAT)), 3);
      assertThat(proxy.onlyConnection().identity().principal()).contains("alice");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "PLAIN, SASL_AUTHENTICATION_FAILED, true",
    "PLAIN, SASL_AUTHENTICATION_FAILED, false",
    "UNSUPPORTED, UNSUPPORTED_SASL_MECHANISM, true"
  })
  void shouldReportRejectedLoginWhicheverSideCloses(
      String mechanism, String error, boolean brokerCloses) throws Exception {
    try (var proxy = ProxyFixture.serving(broker)) {
      try (var client = proxy.connect()) {
        client.write(handshake(mechanism)).readFrame();
        if (mechanism.equals("PLAIN")) {
          client.write(token("\0alice\0wrong")).readFrame();
        }
        if (brokerCloses) {
          broker.close();
          client.readToEnd();
        }
      }
      await().until(() -> proxy.disconnects() > 0);
      assertThat(proxy.registry().get("sluice.disconnects").counters())
          .filteredOn(counter -> counter.count() > 0)
          .map(counter -> counter.getId().getTag("cause"))
          .containsExactly("authentication_failed");
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains(error)
          .doesNotContain("alice", "wrong");
    }
  }

  @Test
  void shouldNotFilterRequestPipelinedBehindRejectedLogin() throws Exception {
    var rejected = KafkaFrames.concat(handshake("PLAIN"), token("\0admin\0wrong"), HEARTBEAT);
    try (var proxy = ProxyFixture.serving(broker, recorder)) {
      for (var bytes : new byte[][] {rejected, KafkaFrames.concat(ALICE, rejected)}) {
        try (var client = proxy.connect()) {
          assertThat(client.write(bytes).readToEnd()).isNotEmpty();
        }
      }
      assertThat(identities).isEmpty();
      assertThat(received).doesNotContain(ApiKeys.HEARTBEAT);
      assertThat(proxy.log().connectionWarnings())
          .noneMatch(line -> line.contains("admin") || line.contains("wrong"));
    }
  }

  @Test
  void shouldForgetPrincipalAfterFailedReauthentication() throws Exception {
    try (var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      readFrames(client.write(ALICE).write(handshake("PLAIN")).write(token("\0alice\0wrong")), 4);
      assertThat(proxy.onlyConnection().identity().isAuthenticated()).isFalse();
    }
  }

  @Test
  void shouldNotBufferOrFilterOtherRequestsBeforeAuthentication() throws Exception {
    var hugeFrameStart = ByteBuffer.wrap(HEARTBEAT.clone()).putInt(90 << 20).array();
    var midExchange =
        KafkaFrames.concat(handshake("SCRAM-SHA-256"), token("n,,n=admin,r=x"), HEARTBEAT);
    try (var proxy = ProxyFixture.serving(broker, recorder)) {
      for (var bytes : new byte[][] {HEARTBEAT, hugeFrameStart, midExchange}) {
        try (var client = proxy.connect()) {
          client.write(bytes).readToEnd();
        }
      }
      proxy.awaitNoConnections();
      assertThat(proxy.disconnects(DisconnectCause.UNAUTHENTICATED)).isEqualTo(3);
      assertThat(identities).isEmpty();
      assertThat(received).doesNotContain(ApiKeys.HEARTBEAT);
    }
  }

  @Test
  void shouldAcceptLargestKerberosTicketButNoHugeRequest() throws Exception {
    try (var proxy = ProxyFixture.serving(broker)) {
      for (var request : new byte[][] {API_VERSIONS, handshake("PLAIN"), token("x")}) {
        try (var client = proxy.connect()) {
          var start = ByteBuffer.wrap(request.clone()).putInt(128 * 1024 + 1).array();
          assertThat(client.write(start).readToEnd()).isEmpty();
        }
      }
      assertThat(received).isEmpty();
      try (var client = proxy.connect()) {
        readFrames(client.write(handshake("GSSAPI")).write(token("x".repeat(65_535))), 2);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldChargeAnonymousClientsOnlyForWhatTheyHaveSent(boolean filtered) throws Exception {
    var limits = new LimitsConfig(1 << 20, 100, 100, 100, OptionalLong.of(8 << 20));
    var cluster =
        ProxyFixture.clusterConfig(
            ProxyFixture.NAME, broker.endpoint(), FreePorts.allocateRange(3));
    var filter =
        new ScriptedFilter(
            filtered
                ? ApiSelector.NONE
                    .withRequests(ApiKeys.API_VERSIONS)
                    .withRequests(ApiKeys.SASL_AUTHENTICATE)
                : ApiSelector.NONE);
    var anonymous = new ArrayList<TestSocket>();
    try (var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK,
            VirtualClusterFailurePolicy.DEFAULT,
            List.of(ScriptedFilter.addTo(ConfigOverrides.withLimits(cluster, limits), filter)))) {
      proxy.awaitServing(ProxyFixture.NAME);
      try (var user = proxy.connect()) {
        for (int i = 0; i < 20; i++) {
          anonymous.add(proxy.connect().write(UNFINISHED));
        }
        await()
            .until(
                () ->
                    proxy.limitReachedCount(LimitType.MAX_MEMORY) > 0
                        || proxy.status().requestsInFlight() == 20);

        assertThat(proxy.metricValue("sluice.memory.used")).isZero();
        readFrames(
            user.write(handshake("PLAIN")).write(token("\0alice\0" + "x".repeat(12_000) + "ok")),
            2);
      } finally {
        closeAll(anonymous);
      }
    }
  }

  /** The side that sends the first FIN keeps the port for a minute, in state TIME_WAIT. */
  @ParameterizedTest
  @ValueSource(strings = {"reset", "half-close", "unfinished", "reset at once"})
  void shouldKeepNoPortForAnonymousClientThatHasLeft(String exit) throws Exception {
    // With a second server, each connection also causes a probe.
    var servers = List.of(broker.endpoint(), new Endpoint("127.0.0.1", FreePorts.allocate()));
    var before = socketsToBroker();
    try (var proxy = ProxyFixture.serving(servers, ProxyFixture.Options.DEFAULT)) {
      for (int i = 0; i < 10; i++) {
        try (var client = proxy.connect()) {
          switch (exit) {
            case "reset" -> client.write(API_VERSIONS).readFrame();
            case "half-close" ->
                assertThat(client.write(API_VERSIONS).halfClose().readToEnd()).isNotEmpty();
            case "unfinished" -> client.write(UNFINISHED).halfClose().readToEnd();
            default -> client.write(API_VERSIONS);
          }
          client.reset();
        }
      }
      proxy.awaitNoConnections();

      assertThat(socketsToBroker().stream().filter(socket -> !before.contains(socket)))
          .noneMatch(socket -> socket.matches(".* (04|05|06)")); // FIN_WAIT1, FIN_WAIT2, TIME_WAIT
    }
  }

  @Test
  void shouldEvictAnonymousClientsThatHoldTooManyBrokerConnections() throws Exception {
    try (var proxy = ProxyFixture.serving(broker, TestLimits.loginPorts(2));
        var user = proxy.connect();
        var oldest = proxy.connect();
        var newest = proxy.connect();
        var nextUser = proxy.connect()) {
      readFrames(user.write(ALICE), 2);
      readFrames(oldest.write(API_VERSIONS), 1);
      readFrames(newest.write(API_VERSIONS), 1);

      readFrames(nextUser.write(ALICE), 2);

      assertThat(oldest.awaitData()).isFalse();
      readFrames(user.write(HEARTBEAT), 1);
      readFrames(newest.write(ALICE), 2);
    }
  }

  /** Returns the local address and the state of each socket whose peer is the broker. */
  private List<String> socketsToBroker() throws IOException {
    var sockets = new ArrayList<String>();
    for (var table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      for (var line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
        var fields = line.strip().split(" +", -1);
        if (fields[2].endsWith(":%04X".formatted(broker.endpoint().port()))) {
          sockets.add(fields[1] + " " + fields[3]);
        }
      }
    }
    assumeTrue(Files.exists(Path.of("/proc/net/tcp")), "only Linux lists its sockets");
    return sockets;
  }

  /** The drain timeout never expires, so any client that could hold the operation would hang it. */
  @ParameterizedTest
  @ValueSource(strings = {"drain", "close connections", "keep connections"})
  @Tag("integration")
  void shouldNotLetAnonymousClientsHoldOperation(String operation) throws Exception {
    var anonymous = new ArrayList<TestSocket>();
    try (var proxy = ProxyFixture.serving(broker)) {
      try {
        anonymous.add(proxy.connect());
        anonymous.add(proxy.connect().write(UNFINISHED, 0, 5));
        anonymous.add(proxy.connect().write(UNFINISHED));
        if (!operation.equals("keep connections")) {
          anonymous.add(proxy.connect().write(handshake("SILENT")));
        }
        proxy.awaitRequestsInFlight(anonymous.size() - 2);
        var mode =
            operation.equals("keep connections")
                ? RestartMode.KEEP_CONNECTIONS
                : RestartMode.CLOSE_CONNECTIONS;

        var outcome =
            ProxyOperations.awaitResult(
                proxy
                    .proxy()
                    .runToCompletion(
                        ProxyFixture.NAME,
                        name ->
                            operation.equals("drain")
                                ? proxy.proxy().drain(name)
                                : proxy.proxy().restart(name, mode)));

        var counts = outcome.drain().orElseThrow().counts();
        assertThat(counts.total()).isEqualTo(anonymous.size());
        assertThat(counts.forceClosed()).isZero();
        assertThat(counts.lostRequests()).isZero();
      } finally {
        closeAll(anonymous);
      }
    }
  }

  private static void closeAll(List<TestSocket> clients) throws IOException {
    for (var client : clients) {
      client.close();
    }
  }

  @Test
  void shouldIntroduceClientToItsNewBrokerConnection() throws Exception {
    var names = new ConcurrentLinkedQueue<String>();
    StubBroker.Script script =
        peer -> {
          var name = "unknown";
          for (var frame = peer.tryReadFrame(); frame.isPresent(); frame = peer.tryReadFrame()) {
            var buffer = ByteBuffer.wrap(frame.get()).position(Integer.BYTES);
            var header = RequestHeader.parse(buffer);
            if (header.apiKey() == ApiKeys.API_VERSIONS) {
              var request =
                  new ApiVersionsRequestData(new ByteBufferAccessor(buffer), header.apiVersion());
              name =
                  header.clientId()
                      + " "
                      + request.clientSoftwareName()
                      + " "
                      + request.clientSoftwareVersion();
              respond(peer, header, new ApiVersionsResponseData());
            } else {
              names.add(name);
              peer.write(KafkaFrames.echoResponse(frame.get()));
            }
          }
        };
    try (var plaintext = new StubBroker(script);
        var proxy = ProxyFixture.serving(plaintext);
        var client = proxy.connect()) {
      readFrames(client.write(API_VERSIONS), 1);
      ProxyOperations.awaitResult(
          proxy
              .proxy()
              .runToCompletion(
                  ProxyFixture.NAME,
                  name -> proxy.proxy().restart(name, RestartMode.KEEP_CONNECTIONS)));

      readFrames(client.write(HEARTBEAT), 1);

      assertThat(plaintext.connectionCount()).isEqualTo(2);
      assertThat(names).containsExactly("a-client lib 1.2");
    }
  }

  @Test
  void shouldRejectTokenWithTrailingBytesThatBrokerWouldIgnore() throws Exception {
    var token = token("\0alice\0ok");
    var padded = ByteBuffer.wrap(Arrays.copyOf(token, token.length + 1)).putInt(token.length - 3);
    try (var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(handshake("PLAIN")).readFrame();
      assertThat(client.write(padded.array()).readToEnd()).isEmpty();
      assertThat(received).containsExactly(ApiKeys.SASL_HANDSHAKE);
    }
  }

  @Test
  void shouldAuthenticateUnknownMechanismWithoutName() throws Exception {
    try (var proxy = ProxyFixture.serving(broker, recorder);
        var client = proxy.connect()) {
      readFrames(client.write(handshake("CUSTOM")).write(token("\0admin\0ok")).write(HEARTBEAT), 3);
      assertThat(identities.element().sasl())
          .contains(new ClientIdentity.SaslLogin("CUSTOM", Optional.empty(), Optional.empty()));
    }
  }

  @Test
  void shouldIgnoreSaslOnListenerWithoutSasl() throws Exception {
    try (var plaintext = new StubBroker(ClientAuthenticationTest::serveWithoutSasl);
        var proxy = ProxyFixture.serving(plaintext, recorder);
        var client = proxy.connect()) {
      readFrames(client.write(HEARTBEAT), 1);
      readFrames(client.write(ALICE).write(HEARTBEAT), 3);
      assertThat(identities).hasSize(2).noneMatch(ClientIdentity::isAuthenticated);
    }
  }

  @Test
  void shouldServeClientOfListenerWithoutSaslWhenDiscoveryHasFailed() throws Exception {
    try (var plaintext = new StubBroker(ClientAuthenticationTest::serveWithoutSasl, _ -> {});
        var proxy = ProxyFixture.serving(plaintext, recorder);
        var client = proxy.connect()) {
      readFrames(client.write(API_VERSIONS).write(HEARTBEAT), 2);
      assertThat(identities).hasSize(1).noneMatch(ClientIdentity::isAuthenticated);
    }
  }

  @Test
  void shouldUseNameThatBrokerReceivedFromFilter() throws Exception {
    var rewriter =
        new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.SASL_AUTHENTICATE))
            .onRequest(
                (_, _) ->
                    RequestFilterResult.forward(
                        new SaslAuthenticateRequestData()
                            .setAuthBytes("\0service\0ok".getBytes(UTF_8))));
    try (var proxy = ProxyFixture.serving(broker, rewriter);
        var client = proxy.connect()) {
      readFrames(client.write(ALICE), 2);
      assertThat(proxy.onlyConnection().identity().principal()).contains("service");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldNotTrustSuccessThatComesFromFilter(boolean shortCircuit) throws Exception {
    var api = ApiKeys.SASL_AUTHENTICATE;
    var forger =
        new ScriptedFilter(ApiSelector.NONE.withRequests(api).withResponses(api))
            .onRequest(
                (_, request) ->
                    shortCircuit
                        ? RequestFilterResult.shortCircuit(new SaslAuthenticateResponseData())
                        : RequestFilterResult.forward(request))
            .onResponse((_, _) -> ResponseFilterResult.forward(new SaslAuthenticateResponseData()));
    try (var proxy = ProxyFixture.serving(broker, forger, recorder);
        var client = proxy.connect()) {
      readFrames(client.write(handshake("PLAIN")).write(token("\0admin\0wrong")), 2);
      assertThat(proxy.onlyConnection().identity().isAuthenticated()).isFalse();
      assertThat(client.write(HEARTBEAT).readToEnd()).isEmpty();
      assertThat(identities).isEmpty();
    }
  }

  @Test
  void shouldKeepIdentityAcrossGenerationSwitch() throws Exception {
    try (var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      readFrames(client.write(ALICE), 2);
      ProxyOperations.switchTo(
          proxy, ScriptedFilter.addTo(proxy.status().config(), recorder), SwitchMode.IN_PLACE);
      ProxyOperations.awaitReloadComplete(proxy);
      readFrames(client.write(HEARTBEAT), 1);
      assertThat(identities.element().principal()).contains("alice");
    }
  }

  @Test
  void shouldCloseAtDeadlineAlthoughClientKeepsSendingRequests() throws Exception {
    var options = TestLimits.idleTimeouts(TestLimits.NEVER, Duration.ofMillis(500));
    try (var proxy = ProxyFixture.serving(broker, options);
        var user = logInBeforeDeadline(proxy)) {
      proxy.awaitPendingTasks();
      int earlierWarnings = proxy.log().connectionWarnings().size();
      try (var waiting = proxy.connect();
          var busy = proxy.connect()) {
        waiting.write(handshake("SILENT"));
        await().until(() -> busy.write(API_VERSIONS).tryReadFrame().isEmpty());
        assertThat(waiting.readToEnd()).isEmpty();
      }
      readFrames(user.write(HEARTBEAT), 1);
      assertThat(proxy.log().connectionWarnings())
          .hasSize(earlierWarnings + 2)
          .allMatch(line -> line.contains("did not authenticate within"));
    }
  }

  /** Retries, because the deadline can pass first on an overloaded machine. */
  private static TestSocket logInBeforeDeadline(ProxyFixture proxy) throws IOException {
    while (true) {
      var client = proxy.connect();
      try {
        readFrames(client.write(ALICE).write(HEARTBEAT), 3);
        return client;
      } catch (IOException _) {
        client.close();
      }
    }
  }

  @Test
  void shouldCompleteLoginWhileAnonymousClientsFillLimitAndReconnect() throws Exception {
    var anonymous = new ArrayList<TestSocket>();
    try (var proxy = ProxyFixture.serving(broker, TestLimits.limits(1 << 20, 20, 10))) {
      try {
        for (int i = 0; i < 20; i++) {
          anonymous.add(proxy.connect());
          anonymous.getLast().write(API_VERSIONS).readFrame();
        }
        try (var user = proxy.connect()) {
          user.write(handshake("PLAIN")).readFrame();
          for (int i = 0; i < 40; i++) {
            anonymous.removeFirst().close();
            anonymous.add(proxy.connect());
            anonymous.getLast().write(API_VERSIONS).readFrame();
          }
          readFrames(user.write(token("\0alice\0ok")).write(HEARTBEAT), 2);
        }
      } finally {
        closeAll(anonymous);
      }
    }
  }

  @Test
  void shouldEvictOldestAnonymousConnectionButNoUser() throws Exception {
    var anonymous = new ArrayList<TestSocket>();
    try (var proxy = ProxyFixture.serving(broker, TestLimits.limits(1 << 20, 2, 10));
        var user = proxy.connect()) {
      readFrames(user.write(ALICE), 2);
      try (var oldest = proxy.connect()) {
        oldest.write(API_VERSIONS).readFrame();
        for (int i = 0; i <= ConnectionLimiter.UNAUTHENTICATED_HEADROOM; i++) {
          anonymous.add(proxy.connect());
        }
        assertThat(oldest.readToEnd()).isEmpty();
        readFrames(user.write(HEARTBEAT), 1);
        readFrames(anonymous.getLast().write(ALICE), 2);
        // Authenticated clients have now filled the limit.
        anonymous.getFirst().write(handshake("PLAIN")).readFrame();
        assertThat(anonymous.getFirst().write(token("\0bob\0ok")).readToEnd()).isEmpty();
      } finally {
        closeAll(anonymous);
      }
    }
  }

  private static void readFrames(TestSocket client, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      client.readFrame();
    }
  }

  private static byte[] handshake(String mechanism) {
    return KafkaFrames.request(
        ApiKeys.SASL_HANDSHAKE, 1, 2, new SaslHandshakeRequestData().setMechanism(mechanism));
  }

  private static byte[] token(String text) {
    return KafkaFrames.request(
        ApiKeys.SASL_AUTHENTICATE,
        2,
        3,
        new SaslAuthenticateRequestData().setAuthBytes(text.getBytes(UTF_8)));
  }

  /**
   * Accepts tokens that end in "ok", and challenges others unless they end in "wrong". Unlike
   * Kafka, it stays connected after a failure, so that the tests depend only on the proxy.
   */
  private void serveWithSasl(TestSocket client) throws IOException {
    boolean started = false;
    boolean authenticated = false;
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      var buffer = ByteBuffer.wrap(frame.get()).position(Integer.BYTES);
      var header = RequestHeader.parse(buffer);
      var in = new ByteBufferAccessor(buffer);
      received.add(header.apiKey());
      switch (header.apiKey()) {
        case API_VERSIONS -> respond(client, header, new ApiVersionsResponseData());
        case SASL_HANDSHAKE -> {
          started = true;
          var mechanism = new SaslHandshakeRequestData(in, header.apiVersion()).mechanism();
          if (mechanism.equals("UNSUPPORTED")) {
            short error = Errors.UNSUPPORTED_SASL_MECHANISM.code();
            respond(client, header, new SaslHandshakeResponseData().setErrorCode(error));
          } else if (!mechanism.equals("SILENT")) {
            respond(client, header, new SaslHandshakeResponseData());
          }
        }
        case SASL_AUTHENTICATE -> {
          var token =
              new String(
                  new SaslAuthenticateRequestData(in, header.apiVersion()).authBytes(), UTF_8);
          authenticated = token.endsWith("ok");
          var error = token.endsWith("wrong") ? Errors.SASL_AUTHENTICATION_FAILED : Errors.NONE;
          respond(
              client,
              header,
              new SaslAuthenticateResponseData()
                  .setErrorCode(error.code())
                  .setAuthBytes((authenticated ? "" : "r=challenge").getBytes(UTF_8)));
        }
        case METADATA -> {
          if (!started) {
            return;
          }
          respond(
              client, header, new MetadataResponseData().setClusterId(authenticated ? "id" : null));
        }
        default -> client.write(KafkaFrames.echoResponse(frame.get()));
      }
    }
  }

  private static void serveWithoutSasl(TestSocket client) throws IOException {
    short error = Errors.ILLEGAL_SASL_STATE.code();
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      var header = RequestHeader.parse(ByteBuffer.wrap(frame.get()).position(Integer.BYTES));
      switch (header.apiKey()) {
        case API_VERSIONS -> respond(client, header, new ApiVersionsResponseData());
        case METADATA -> respond(client, header, new MetadataResponseData().setClusterId("id"));
        case SASL_HANDSHAKE ->
            respond(client, header, new SaslHandshakeResponseData().setErrorCode(error));
        case SASL_AUTHENTICATE ->
            respond(client, header, new SaslAuthenticateResponseData().setErrorCode(error));
        default -> client.write(KafkaFrames.echoResponse(frame.get()));
      }
    }
  }

  private static void respond(TestSocket client, RequestHeader header, ApiMessage body)
      throws IOException {
    client.write(
        KafkaFrames.response(header.apiKey(), header.apiVersion(), header.correlationId(), body));
  }
}
