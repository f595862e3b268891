// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ProxyFixture.NAME;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.SaslStubScript;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.FileReference;
import io.micrometer.core.instrument.Gauge;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs discovery against stub brokers that require SASL. */
@Tag("integration")
class AuthenticatedDiscoveryTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String PASSWORD = "right-secret";

  private final int firstPort = FreePorts.allocateRange(5);
  private final Map<Integer, Endpoint> liveBrokers = new ConcurrentHashMap<>();
  private final List<StubBroker> brokers = new ArrayList<>();
  private final StubBroker bootstrap = startBroker(1);
  private volatile String acceptedPassword = PASSWORD;
  private boolean automaticPorts;
  private int maxConnections = 100;

  @TempDir private Path directory;

  @AfterEach
  void tearDown() throws IOException {
    for (var broker : brokers) {
      broker.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldServeFirstConnectionToBrokerThatJustJoined(boolean automatic) throws Exception {
    automaticPorts = automatic;
    try (var proxy = startDiscovered()) {
      var joined = startBroker(2);

      assertServedBy(joined, new Endpoint("127.0.0.1", firstPort + (automatic ? 3 : 2)));
      assertThat(proxy.status().advertisedBrokers().get("local")).containsOnlyKeys(1, 2);
    }
  }

  @Test
  void shouldPublishPortsThatDependOnTheOrderInWhichBrokersJoined() throws Exception {
    automaticPorts = true;
    Map<String, Double> earlier;
    try (var proxy = startDiscovered()) {
      startBroker(5); // Wants the port of broker 1.
      var _ = proxy.proxy().restart(NAME, RestartMode.KEEP_CONNECTIONS);
      earlier = await().until(() -> ports(proxy), ports -> ports.size() == 2);
    }
    try (var proxy = startDiscovered()) {
      var later = await().until(() -> ports(proxy), ports -> ports.size() == 2);

      assertThat(earlier).containsEntry("1", firstPort + 2.0).isNotEqualTo(later);
    }
  }

  private static Map<String, Double> ports(ProxyFixture proxy) {
    return proxy.registry().find("sluice.gateway.broker.port").gauges().stream()
        .collect(toMap(gauge -> String.valueOf(gauge.getId().getTag("node_id")), Gauge::value));
  }

  @Test
  void shouldServeFirstConnectionToBrokerThatJustMoved() throws Exception {
    var before = startBroker(2);
    try (var proxy = startDiscovered()) {
      var after = startBroker(2);
      before.close();

      assertServedBy(after, proxy.node(2));
    }
  }

  @Test
  void shouldNotRequestMetadataBeforeClientHasAuthenticated() throws Exception {
    try (var proxy = startDiscovered();
        var client = TestSocket.connect(proxy.node(2))) {
      client.write(KafkaFrames.request(ApiKeys.API_VERSIONS, 0, 7, new ApiVersionsRequestData()));

      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(7);
    }
  }

  @Test
  void shouldReportWrongCredentialsAndKeepTrying() throws Exception {
    acceptedPassword = "other";
    try (var proxy = start(config(plain(PASSWORD)))) {
      await().until(() -> proxy.status().discovery().error().isPresent());
      assertThat(proxy.status().discovery().complete()).isFalse();
      assertThat(proxy.status().discovery().error().orElseThrow())
          .contains(bootstrap.endpoint() + " rejected the login in", "Wrong [hidden]");

      acceptedPassword = PASSWORD;

      proxy.awaitServing(NAME);
      assertThat(proxy.status().discovery().error()).isEmpty();
      assertThat(proxy.log().atLeast(Level.WARN))
          .anyMatch(line -> line.contains("Cannot discover the brokers"))
          .noneMatch(line -> line.contains(PASSWORD));
    }
  }

  @Test
  void shouldRejectReloadThatIntroducesWrongCredentials() throws Exception {
    try (var proxy = startDiscovered()) {
      var report = reload(proxy, config(plain("wrong-secret")));

      assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
      assertThat(report.toString())
          .contains("rejected the login in")
          .doesNotContain("wrong-secret");
      assertThat(proxy.status().discovery().complete()).isTrue();
      assertThat(proxy.status().discovery().error()).isEmpty();
      assertServedBy(bootstrap, proxy.node(1));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldApplyReloadAndStayCompleteWhileDiscoveryFails(boolean outage) throws Exception {
    try (var proxy = startDiscovered()) {
      if (outage) {
        bootstrap.close();
      }
      acceptedPassword = "revoked";
      maxConnections++;

      assertThat(reload(proxy, config(plain(PASSWORD))).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(proxy.status().discovery().error()).isPresent();
      assertThat(proxy.status().discovery().complete()).isTrue();
    }
  }

  @Test
  void shouldStopRenewingTokenOfReplacedCredentials() throws Exception {
    acceptedPassword = "";
    try (var proxy = start(config(oauth("first")))) {
      proxy.awaitServing(NAME);
      assertThat(reload(proxy, config(oauth("second"))).outcome()).isEqualTo(Outcome.APPLIED);
      await().until(() -> CountingTokenHandler.OPEN.get() == 1);
    }
    await().until(() -> CountingTokenHandler.OPEN.get() == 0);
  }

  @Test
  void shouldStopRenewingTokenWhenFilterFailsToInitialize() throws Exception {
    acceptedPassword = "";
    var filter = new ScriptedFilter(ApiSelector.NONE);
    filter.onInitialize(
        () -> {
          var client = filter.factoryContext().kafkaClient();
          var response = client.sendTo(1, new MetadataRequestData(), (short) 12);
          ProxyOperations.awaitResult(response);
          throw new IllegalStateException("cannot start");
        });
    try (var proxy = start(config(oauth("first")))) {
      proxy.awaitServing(NAME);
      var next = config(oauth("second"));
      var withFilter =
          new VirtualClusterConfig(
              NAME,
              next.drain(),
              next.bootstrapServers(),
              next.gateways(),
              next.limits(),
              ScriptedFilter.addTo(next, filter).filters(),
              next.upstreamTls(),
              next.discoveryProperties(),
              next.clusterId(),
              next.source());

      assertThat(reload(proxy, withFilter).toString()).contains("cannot start");
    }
    await().until(() -> CountingTokenHandler.OPEN.get() == 0);
  }

  @Test
  void shouldNotShareDiscoveryWithVirtualClusterThatHasOtherCredentials() throws Exception {
    var file = Files.writeString(directory.resolve("other.properties"), plain("wrong-secret"));
    var first = config(plain(PASSWORD));
    var second =
        new VirtualClusterConfig(
            "second",
            first.drain(),
            first.bootstrapServers(),
            List.of(ProxyFixture.gatewayConfig("127.0.0.1", FreePorts.allocateRange(3))),
            first.limits(),
            List.of(),
            Optional.empty(),
            Optional.of(FileReference.read(file)),
            Optional.empty(),
            RedactedSource.NONE);
    try (var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(first, second))) {
      proxy.awaitServing(NAME);

      var discovery =
          await()
              .until(
                  () -> proxy.proxy().virtualCluster("second").orElseThrow().discovery(),
                  status -> status.error().isPresent());

      assertThat(discovery.complete()).isFalse();
      assertThat(discovery.clusterId()).isEmpty();
      assertThat(proxy.status().discovery().error()).isEmpty();
    }
  }

  @Test
  void shouldPresentKeyStoreOfFileButTrustOnlyWhatTargetTrusts() throws Exception {
    var tls = new ProxyTlsFixture(directory);
    var socket = (SSLServerSocket) tls.listen(tls.issue("broker"));
    socket.setWantClientAuth(true);
    var principal = new CompletableFuture<String>();
    SaslStubScript.Handler handler =
        (client, token, header, body) -> {
          principal.complete(
              ((SSLSocket) client.socket()).getSession().getPeerPrincipal().getName());
          handle(client, token, header, body);
        };
    var broker = new StubBroker(socket, new SaslStubScript(_ -> true, handler), _ -> {});
    brokers.add(broker);
    var keyStore =
        tls.issue("discovery").writeKeyStore(directory.resolve("store"), "PKCS12", "hunter2");
    var config =
        config(
            plain(PASSWORD)
                + """
        ssl.keystore.location=%s
        ssl.keystore.password=hunter2
        ssl.truststore.location=missing.p12
        """
                    .formatted(keyStore));

    var overTls =
        new VirtualClusterConfig(
            NAME,
            config.drain(),
            List.of(broker.endpoint()),
            config.gateways(),
            config.limits(),
            List.of(),
            Optional.of(tls.clientConfig()),
            config.discoveryProperties(),
            config.clusterId(),
            config.source());

    try (var proxy = start(overTls)) {
      proxy.awaitServing(NAME);

      assertThat(principal).isCompletedWithValue("CN=discovery");
    }
  }

  /** Each token has a handler of its own, which is closed when the token is no longer renewed. */
  public static final class CountingTokenHandler extends OAuthBearerUnsecuredLoginCallbackHandler {
    static final AtomicInteger OPEN = new AtomicInteger();

    public CountingTokenHandler() {
      OPEN.incrementAndGet();
    }

    @Override
    public void close() {
      OPEN.decrementAndGet();
    }
  }

  private static String plain(String password) {
    return """
    sasl.mechanism=PLAIN
    sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="proxy" password="%s";
    """
        .formatted(password);
  }

  private static String oauth(String subject) {
    return """
    sasl.mechanism=OAUTHBEARER
    sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="%s";
    sasl.login.callback.handler.class=%s
    """
        .formatted(subject, CountingTokenHandler.class.getName());
  }

  private VirtualClusterConfig config(String properties) throws IOException {
    var file = Files.writeString(directory.resolve("discovery.properties"), properties);
    var gateway = ProxyFixture.gatewayConfig("127.0.0.1", firstPort);
    if (automaticPorts) {
      gateway =
          gateway.withNodeRouting(
              new NodeRouting.ByPort(firstPort + 1, List.of()).withAutomaticPorts(4));
    }
    return new VirtualClusterConfig(
        NAME,
        TestLimits.DRAIN,
        List.of(bootstrap.endpoint()),
        List.of(gateway),
        new LimitsConfig(LimitsConfig.DEFAULT_MAX_FRAME_SIZE, maxConnections, 100),
        List.of(),
        Optional.empty(),
        Optional.of(FileReference.read(file)),
        Optional.empty(),
        RedactedSource.NONE);
  }

  private static ProxyFixture start(VirtualClusterConfig config) {
    return ProxyFixture.start(
        TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(config));
  }

  private ProxyFixture startDiscovered() throws IOException {
    var proxy = start(config(plain(PASSWORD)));
    proxy.awaitServing(NAME);
    return proxy;
  }

  private static ReloadReport reload(ProxyFixture proxy, VirtualClusterConfig config)
      throws Exception {
    return proxy
        .proxy()
        .reload(List.of(config))
        .toCompletableFuture()
        .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /** Authenticates on a new connection and asks which broker is at its other end. */
  private static void assertServedBy(StubBroker broker, Endpoint address) throws IOException {
    try (var client = TestSocket.connect(address)) {
      var handshake = new SaslHandshakeRequestData().setMechanism("PLAIN");
      var token = new SaslAuthenticateRequestData().setAuthBytes(PASSWORD.getBytes(UTF_8));
      client.write(KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 1, 1, handshake)).readFrame();
      client.write(KafkaFrames.request(ApiKeys.SASL_AUTHENTICATE, 1, 2, token)).readFrame();
      assertThat(client.write(KafkaFrames.heartbeat(3)).readFrame())
          .isEqualTo(identity(3, broker.endpoint().port()));
    }
  }

  private static byte[] identity(int correlationId, int port) {
    return ByteBuffer.allocate(16).putInt(12).putInt(correlationId).putLong(port).array();
  }

  private StubBroker startBroker(int nodeId) {
    var script = new SaslStubScript(token -> token.endsWith(acceptedPassword), this::handle);
    var broker = new StubBroker(script, _ -> {});
    brokers.add(broker);
    liveBrokers.put(nodeId, broker.endpoint());
    return broker;
  }

  private void handle(TestSocket client, String token, RequestHeader header, ByteBuffer body)
      throws IOException {
    if (header.apiKey() == ApiKeys.METADATA) {
      SaslStubScript.respond(client, header, metadata());
    } else {
      client.write(identity(header.correlationId(), client.socket().getLocalPort()));
    }
  }

  private MetadataResponseData metadata() {
    var response = new MetadataResponseData().setClusterId("stub");
    liveBrokers.forEach(
        (nodeId, address) ->
            response
                .brokers()
                .add(
                    new MetadataResponseBroker()
                        .setNodeId(nodeId)
                        .setHost(address.host())
                        .setPort(address.port())));
    return response;
  }
}
