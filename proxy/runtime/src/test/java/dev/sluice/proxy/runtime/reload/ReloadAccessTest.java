// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.IpRange;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Crosses every reload that restricts access with every kind of earlier traffic on a connection.
 * Afterwards, the old connection may reach only what a new one with the same traffic reaches.
 */
@Tag("integration")
class ReloadAccessTest {

  /** The correlation ID of a request that the broker does not answer. */
  private static final int PARKED = 999;

  private static final int FIRST_PROBE = 1_000;
  private static final int PROBE_BYTES = 2_000;
  private static final String NOBODY = "nobody";
  private static final byte[] PROXY_HEADER =
      "PROXY TCP4 192.0.2.1 127.0.0.1 1000 9092\r\n".getBytes(UTF_8);

  @TempDir private static Path dir;
  private static ProxyTlsFixture tls;
  private static IssuedCertificate server;
  private static IssuedCertificate alice;

  private final int port = FreePorts.allocateRange(2 * (ProxyFixture.NODES + 1));
  private final GatewayConfig gateway = ProxyFixture.gatewayConfig("127.0.0.1", port);
  private final List<StubBroker> brokers = new ArrayList<>();
  private final List<Client> clients = new ArrayList<>();

  /** The listener and the principal that each probe has reached, by correlation ID. */
  private final Map<Integer, String> reached = new ConcurrentHashMap<>();

  private Endpoint address = new Endpoint("127.0.0.1", port);
  private @Nullable SSLContext clientTls;
  private boolean sendsProxyHeader;
  private boolean logsIn;

  enum Restriction {
    SASL_LISTENER,
    SASL_LISTENER_WITH_DISCOVERY,
    OTHER_BROKER_PRINCIPAL,
    FILTER_ADDED,
    FILTER_TIGHTENED,
    RENAMING_FILTER_ADDED,
    LOGIN_FILTER_ADDED,
    SMALLER_FRAMES,
    TLS_ADDED,
    CLIENT_CERTIFICATE_REQUIRED,
    CERTIFICATE_REVOKED,
    CA_REPLACED,
    PROTOCOL_DENIED,
    PROXY_HEADER_REQUIRED,
    SENDER_NO_LONGER_TRUSTED,
    GATEWAY_REMOVED
  }

  private record Reload(VirtualClusterConfig before, VirtualClusterConfig after) {}

  private interface Traffic {
    void send(Client client) throws IOException;
  }

  @BeforeAll
  static void issueCertificates() {
    tls = new ProxyTlsFixture(dir);
    server = tls.issue("server");
    alice = tls.issue("alice");
  }

  @AfterEach
  void tearDown() throws IOException {
    for (var broker : brokers) {
      broker.close();
    }
  }

  @ParameterizedTest
  @EnumSource(Restriction.class)
  void shouldNotLetOldConnectionDoMoreThanNewOne(Restriction restriction) throws Exception {
    var reload = reloadFor(restriction);
    try (var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(reload.before()))) {
      try {
        proxy.awaitServing(ProxyFixture.NAME);
        var allowed = connect(_ -> {}).probe();
        assertThat(allowed).as("before the reload").isNotEqualTo(NOBODY);
        var traffic = traffic();
        var old = new LinkedHashMap<String, Client>();
        traffic.forEach((name, earlier) -> old.put(name, connect(earlier)));
        proxy.awaitPendingTasks();
        assertThat(proxy.status().connections()).isGreaterThan(traffic.size() * 3 / 4);

        var request = List.of(reload.after());
        var report = ProxyOperations.awaitResult(proxy.proxy().reload(request));

        assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
        var privileged = new ArrayList<String>();
        old.forEach(
            (name, client) -> {
              var access = client.probe();
              if (!access.equals(NOBODY)
                  && !access.equals(connect(Objects.requireNonNull(traffic.get(name))).probe())) {
                privileged.add(name + " reached " + access);
              }
            });
        assertThat(privileged).isEmpty();
        assertThat(connect(_ -> {}).probe()).as("after the reload").isNotEqualTo(allowed);
      } finally {
        for (var client : clients) {
          client.plain.close();
        }
      }
    }
  }

  private static Map<String, Traffic> traffic() {
    var traffic = new LinkedHashMap<String, Traffic>();
    traffic.put("nothing", _ -> {});
    traffic.put("part of the PROXY header", Client::startProxyHeader);
    for (int bytes : List.of(2, 10, PROBE_BYTES / 2)) {
      traffic.put(bytes + " bytes of the probe", client -> client.startProbe(bytes));
    }
    for (var api : ApiKeys.values()) {
      if (api.hasValidVersion()) {
        var body = api.messageType.newRequest();
        if (body instanceof ProduceRequestData produce) {
          produce.setAcks((short) 1);
        }
        traffic.put(api.name, client -> client.call(request(api, 1, body)));
      }
    }
    var parked =
        List.of(
            new FetchRequestData().setMaxWaitMs(Integer.MAX_VALUE),
            new ShareFetchRequestData().setMaxWaitMs(Integer.MAX_VALUE),
            new JoinGroupRequestData(),
            new ProduceRequestData().setAcks((short) 1));
    for (ApiMessage body : parked) {
      var api = ApiKeys.forId(body.apiKey());
      traffic.put("parked " + api.name, client -> client.write(request(api, PARKED, body)));
    }
    traffic.put("acks=0", client -> client.write(KafkaFrames.produce(PARKED, 0, 10)));
    traffic.put("future ApiVersions", client -> client.call(KafkaFrames.futureApiVersions(1)));
    traffic.put("login", client -> client.logIn("right"));
    traffic.put("failed login", client -> client.logIn("wrong"));
    return traffic;
  }

  private static byte[] request(ApiKeys api, int correlationId, ApiMessage body) {
    return KafkaFrames.request(api, api.latestVersion(false), correlationId, body);
  }

  private Reload reloadFor(Restriction restriction) throws IOException {
    var base = cluster(listener(false), Optional.empty());
    var ca = tls.authority();
    return switch (restriction) {
      case SASL_LISTENER -> new Reload(base, cluster(listener(true), Optional.empty()));
      case SASL_LISTENER_WITH_DISCOVERY -> new Reload(base, cluster(listener(true), credentials()));
      case OTHER_BROKER_PRINCIPAL -> {
        var socket = (SSLServerSocket) tls.listen(server);
        socket.setNeedClientAuth(true);
        var servers = List.of(listener(socket, false));
        yield new Reload(
            ConfigOverrides.withUpstream(base, servers, presenting(tls.issue("admin"))),
            ConfigOverrides.withUpstream(base, servers, presenting(tls.issue("guest"))));
      }
      case FILTER_ADDED -> new Reload(base, ScriptedFilter.addTo(base, denyingProbes()));
      case FILTER_TIGHTENED ->
          new Reload(
              ScriptedFilter.addTo(
                  base, new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT))),
              // Scripted filters have no settings that could tell them apart.
              ScriptedFilter.addTo(base, denyingProbes().timeout(Duration.ofHours(2))));
      case RENAMING_FILTER_ADDED ->
          new Reload(base, ScriptedFilter.addTo(base, denyingProbes().rewritingNames()));
      case LOGIN_FILTER_ADDED -> {
        logsIn = true;
        var sasl = cluster(listener(true), Optional.empty());
        var filter =
            new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.SASL_AUTHENTICATE))
                .onRequest((_, _) -> RequestFilterResult.close("denied"));
        yield new Reload(sasl, ScriptedFilter.addTo(sasl, filter));
      }
      case SMALLER_FRAMES ->
          new Reload(
              base, ConfigOverrides.withLimits(base, new LimitsConfig(PROBE_BYTES / 2, 1_000, 32)));
      case TLS_ADDED -> new Reload(base, withTls(base, tls.serverConfig(server)));
      case CLIENT_CERTIFICATE_REQUIRED -> {
        clientTls = tls.sslContext(null);
        yield new Reload(
            withTls(base, tls.mutualTlsServerConfig(server, ClientAuth.REQUESTED)),
            withTls(base, tls.mutualTlsServerConfig(server, ClientAuth.REQUIRED)));
      }
      case CERTIFICATE_REVOKED -> trustChange(base, ca.root().toPem() + ca.crl(alice));
      case CA_REPLACED ->
          trustChange(base, TestCertificateAuthority.create("other").root().toPem());
      case PROTOCOL_DENIED -> {
        clientTls = tls.sslContext(null);
        var before = tls.serverConfig(server);
        var deny = new AllowDenyList(List.of(), List.of("TLSv1.3"));
        var after = new TlsConfig(before.key(), before.trust(), deny, before.cipherSuites());
        yield new Reload(withTls(base, before), withTls(base, after));
      }
      case PROXY_HEADER_REQUIRED -> new Reload(base, withSender(base, "127.0.0.1"));
      case SENDER_NO_LONGER_TRUSTED -> {
        sendsProxyHeader = true;
        yield new Reload(withSender(base, "127.0.0.1"), withSender(base, "192.0.2.2"));
      }
      case GATEWAY_REMOVED -> {
        var other = ProxyFixture.gatewayConfig("127.0.0.1", port + ProxyFixture.NODES + 1);
        address = other.bootstrapAddress();
        var removed =
            new GatewayConfig(
                "removed", other.bindAddress(), address, other.nodeRouting(), "127.0.0.1");
        yield new Reload(base.withGateways(List.of(gateway, removed)), base);
      }
    };
  }

  private VirtualClusterConfig cluster(Endpoint listener, Optional<FileReference> credentials) {
    return new VirtualClusterConfig(
        ProxyFixture.NAME,
        DrainConfig.ofTimeout(Duration.ofMillis(300)),
        List.of(listener),
        List.of(gateway),
        LimitsConfig.DEFAULT,
        List.of(),
        Optional.empty(),
        credentials,
        Optional.empty(),
        RedactedSource.NONE);
  }

  private static Optional<FileReference> credentials() throws IOException {
    var properties =
        """
        sasl.mechanism=PLAIN
        sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="proxy" password="right";
        """;
    return Optional.of(
        FileReference.read(Files.writeString(dir.resolve("discovery.properties"), properties)));
  }

  private static ScriptedFilter denyingProbes() {
    return new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT))
        .onRequest(
            (context, body) ->
                context.header().correlationId() >= FIRST_PROBE
                    ? RequestFilterResult.close("denied")
                    : RequestFilterResult.forward(body));
  }

  private static Optional<TlsConfig> presenting(IssuedCertificate certificate) {
    return Optional.of(tls.mutualTlsServerConfig(certificate, ClientAuth.NONE));
  }

  private Reload trustChange(VirtualClusterConfig base, String pem) throws IOException {
    clientTls = tls.sslContext(alice);
    var before = tls.mutualTlsServerConfig(server, ClientAuth.REQUIRED);
    var file = Files.writeString(Files.createTempFile(dir, "trust", ".pem"), pem);
    var store =
        new KeyStoreConfig(FileReference.read(file), KeyStoreConfig.Type.PEM, Optional.empty());
    var trust = new TrustConfig.Store(store, ClientAuth.REQUIRED);
    var after = new TlsConfig(before.key(), trust, before.protocols(), before.cipherSuites());
    return new Reload(withTls(base, before), withTls(base, after));
  }

  private VirtualClusterConfig withTls(VirtualClusterConfig base, TlsConfig config) {
    return base.withGateways(List.of(gateway.withTls(Optional.of(config))));
  }

  private VirtualClusterConfig withSender(VirtualClusterConfig base, String sender) {
    var senders = List.of(IpRange.parse(sender).orElseThrow());
    return base.withGateways(List.of(gateway.withProxyProtocol(ProxyProtocol.REQUIRED, senders)));
  }

  private Client connect(Traffic traffic) {
    var client = new Client();
    try {
      client.plain.connect(new InetSocketAddress(address.host(), address.port()));
      if (logsIn) {
        client.logIn("right");
      }
      traffic.send(client);
    } catch (IOException e) {
      assertThat(e).isNotInstanceOf(SocketTimeoutException.class);
    }
    return client;
  }

  /** Sends its PROXY header and its TLS handshake only with its first request. */
  private final class Client {
    final Socket plain = new Socket();
    private final int probeId = FIRST_PROBE + clients.size();
    private final byte[] probe = KafkaFrames.heartbeat(probeId, PROBE_BYTES);
    private @Nullable TestSocket socket;
    private int proxyHeaderOffset;
    private int probeOffset;

    Client() {
      clients.add(this);
    }

    void startProxyHeader() throws IOException {
      if (sendsProxyHeader) {
        proxyHeaderOffset = PROXY_HEADER.length / 2;
        plain.getOutputStream().write(PROXY_HEADER, 0, proxyHeaderOffset);
      }
    }

    void startProbe(int bytes) throws IOException {
      probeOffset = bytes;
      write(Arrays.copyOf(probe, bytes));
    }

    TestSocket write(byte[] bytes) throws IOException {
      if (socket == null) {
        socket = new TestSocket(clientTls == null ? plain : wrap(clientTls));
        if (sendsProxyHeader) {
          socket.write(PROXY_HEADER, proxyHeaderOffset, PROXY_HEADER.length);
        }
      }
      return socket.write(bytes);
    }

    private Socket wrap(SSLContext context) throws IOException {
      var secure =
          (SSLSocket) context.getSocketFactory().createSocket(plain, address.host(), port, true);
      secure.setEnabledProtocols(new String[] {"TLSv1.3"});
      return secure;
    }

    void call(byte[] request) throws IOException {
      write(request).readFrame();
    }

    void logIn(String password) throws IOException {
      var token = ("\0user\0" + password).getBytes(UTF_8);
      call(
          request(ApiKeys.SASL_HANDSHAKE, 1, new SaslHandshakeRequestData().setMechanism("PLAIN")));
      call(
          request(
              ApiKeys.SASL_AUTHENTICATE, 1, new SaslAuthenticateRequestData().setAuthBytes(token)));
    }

    /** Sends the rest of the probe, and returns what it has reached. */
    String probe() {
      try {
        var connection = write(Arrays.copyOfRange(probe, probeOffset, probe.length));
        while (KafkaFrames.correlationIdOfResponse(connection.readFrame()) != probeId) {
          // Skips the early response to a parked request.
        }
      } catch (IOException e) {
        assertThat(e).isNotInstanceOf(SocketTimeoutException.class);
      }
      return reached.getOrDefault(probeId, NOBODY);
    }
  }

  private Endpoint listener(boolean sasl) throws IOException {
    return listener(
        new ServerSocket(FreePorts.allocate(), 200, InetAddress.getLoopbackAddress()), sasl);
  }

  /** Starts a listener of the one Kafka cluster. */
  private Endpoint listener(ServerSocket socket, boolean sasl) {
    var broker =
        new StubBroker(
            socket,
            client -> serve(client, sasl),
            client -> {
              if (!sasl) {
                client.write(
                    KafkaFrames.response(
                        ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata(client)));
                serve(client, false);
              }
            });
    brokers.add(broker);
    return broker.endpoint();
  }

  private void serve(TestSocket client, boolean sasl) throws IOException {
    boolean authenticated = !sasl;
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      var request = ByteBuffer.wrap(frame.get()).position(Integer.BYTES);
      var header = RequestHeader.parse(request);
      var api = header.apiKey();
      var response = api.messageType.newResponse();
      if (response instanceof ApiVersionsResponseData versions) {
        versions.apiKeys().add(ApiVersionsResponse.toApiVersion(ApiKeys.SASL_HANDSHAKE));
        versions.apiKeys().add(ApiVersionsResponse.toApiVersion(ApiKeys.SASL_AUTHENTICATE));
      } else if (response instanceof SaslHandshakeResponseData handshake) {
        handshake.setErrorCode((sasl ? Errors.NONE : Errors.ILLEGAL_SASL_STATE).code());
      } else if (response instanceof SaslAuthenticateResponseData login) {
        var body =
            new SaslAuthenticateRequestData(new ByteBufferAccessor(request), header.apiVersion());
        boolean accepted = sasl && new String(body.authBytes(), UTF_8).endsWith("right");
        login.setErrorCode((accepted ? Errors.NONE : Errors.SASL_AUTHENTICATION_FAILED).code());
        authenticated = !sasl || accepted;
      } else if (!authenticated) {
        return;
      } else if (api == ApiKeys.METADATA) {
        response = metadata(client);
      } else if (header.correlationId() >= FIRST_PROBE) {
        reached.put(
            header.correlationId(),
            (sasl ? "SASL" : "the open listener")
                + (client.socket() instanceof SSLSocket secure
                    ? " as " + secure.getSession().getPeerPrincipal()
                    : ""));
      }
      if (header.correlationId() != PARKED) {
        client.write(
            KafkaFrames.response(api, header.apiVersion(), header.correlationId(), response));
      }
    }
  }

  private static MetadataResponseData metadata(TestSocket client) {
    var response = new MetadataResponseData().setClusterId("stub");
    response
        .brokers()
        .add(
            new MetadataResponseData.MetadataResponseBroker()
                .setNodeId(1)
                .setHost("127.0.0.1")
                .setPort(client.socket().getLocalPort()));
    return response;
  }
}
