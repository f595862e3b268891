// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.TestReloaders;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.PortInUseException;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.api.ManagementConnector;
import dev.sluice.app.proxy.api.ManagementServer;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.localcluster.ports.LoopbackAliases;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.lifecycle.ProxyState;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.net.Transport;
import dev.sluice.proxy.takeover.TakeOverMessage.MessageType;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs both sides of a take-over in one JVM, with real sockets. It is in this module because it
 * needs the management API.
 */
@Timeout(180)
@Tag("integration")
class TakeOverTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final short METADATA = 3;
  private static final short HEARTBEAT = 12;
  private static final short API_VERSIONS = 18;
  private static final int HELD_REQUEST = 99;

  private static final String PYTHON = "/usr/bin/python3";

  private final int managementPort = LoopbackPorts.consecutive(7);
  private final int orders = managementPort + 1;
  private final int payments = managementPort + 3;
  private final int audit = managementPort + 5;
  private final ProxyConfigLoader loader =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
  private final ReloadableConfigFile noFile = new ReloadableConfigFile(loader, Optional.empty());
  private final List<ProxyServer> servers = new CopyOnWriteArrayList<>();
  private final Semaphore received = new Semaphore(0);
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final HttpClient http = HttpClient.newHttpClient();
  private final ServerSocket broker = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

  @TempDir private Path dir;

  TakeOverTest() throws IOException {}

  @BeforeEach
  void startBroker() {
    assumeTrue(Transport.canPassSockets(), "this platform cannot pass sockets");
    Thread.ofVirtual().start(this::acceptAtBroker);
  }

  @AfterEach
  void tearDown() throws Exception {
    released.complete(true);
    http.shutdownNow();
    servers.forEach(server -> server.proxy().stop("test finished", Duration.ZERO));
    for (var server : servers) {
      assertThat(server.awaitShutdown()).isPresent();
      server.close();
    }
    broker.close();
  }

  @Test
  void shouldKeepLocalhostGatewayOnLoopback() throws Exception {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    var localhost = cluster("orders", orders).replace("bindAddress: 127.0.0.1, ", "");
    start(config("", cluster("orders", orders)));
    var ipv6 = InetAddress.ofLiteral("::1");

    // The first take-over binds ::1, and the second inherits it.
    for (int i = 0; i < 2; i++) {
      var old = servers.getLast();
      complete(begin(config("", localhost)));
      assertThat(old.awaitShutdown()).isPresent();

      assertServes(orders);
      if (NetworkInterface.getByInetAddress(ipv6) != null) {
        new Socket(ipv6, orders + 1).close();
      }
      assertThatThrownBy(() -> new Socket("127.0.0.2", orders).close())
          .isInstanceOf(ConnectException.class);
    }
  }

  @Test
  void shouldNotInheritSocketOnAllInterfacesForLocalhostGateway() throws Exception {
    var cluster = cluster("orders", orders);
    start(config("", cluster.replace("bindAddress: 127.0.0.1", "bindAddress: 0.0.0.0")));

    var server = begin(config("", cluster.replace("bindAddress: 127.0.0.1, ", "")));

    assertThatThrownBy(() -> complete(server)).hasMessageContaining("already in use");
    assertServes(orders);
  }

  @Test
  void shouldAddAndDropPortsAndLeaveManagementPortToNewProcess() throws Exception {
    var old = start(config("", cluster("orders", orders), cluster("payments", payments)));
    assertThat(status()).contains("payments"); // Opens a keep-alive connection.
    var next =
        config(
            "readinessRequiresUpstream: true", cluster("orders", orders), cluster("audit", audit));

    var server = begin(next);
    assertThat(status()).contains("payments");
    assertServes(payments);
    var completion = inBackground(() -> complete(server));
    while (!completion.isDone()) {
      assertThat(get("/readyz").statusCode()).isEqualTo(200);
    }
    completion.get();

    assertThat(status()).contains("audit").doesNotContain("payments");
    assertServes(orders);
    assertServes(audit);
    assertThatThrownBy(() -> connect(payments)).isInstanceOf(ConnectException.class);
    assertThat(old.awaitShutdown().orElseThrow().byFailurePolicy()).isFalse();
    assertThatThrownBy(() -> ProxyServer.start(next, noFile))
        .isInstanceOf(PortInUseException.class);
    assertThatThrownBy(() -> LoopbackPorts.occupy(orders)).hasMessageContaining("in use");
  }

  @Test
  void shouldKeepServingAndLeakNoSocketWhenVirtualClusterFails() throws Exception {
    var old = start(config("", cluster("orders", orders)));
    var next = config("", cluster("orders", orders), cluster("audit", audit));
    long listeners = countDescriptorsOfOwnListeners();

    try (var client = connect(orders);
        var _ = LoopbackPorts.occupy(audit)) {
      var server = begin(next);
      assertThatThrownBy(server::completeTakeOver)
          .isInstanceOf(TakeOverException.class)
          .hasMessageContainingAll("Virtual cluster audit has failed", "port " + audit, "in use");
      server.close();
      servers.remove(server);

      assertResponds(client);
    }
    assertThat(old.proxy().isStopping()).isFalse();
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    await().atMost(TIMEOUT).until(() -> countDescriptorsOfOwnListeners() == listeners);
  }

  @Test
  void shouldAcceptNothingWhenNewConfigurationCannotReachKafka() throws Exception {
    var old = start(config("", cluster("orders", orders)));
    await()
        .atMost(TIMEOUT)
        .until(
            () -> old.proxy().virtualCluster("orders").orElseThrow().upstream().isAnyReachable());
    var closedPort = "127.0.0.1:" + audit;
    var mistyped =
        cluster("orders", orders).replace("127.0.0.1:" + broker.getLocalPort(), closedPort);

    var server = begin(config("", mistyped));

    assertThatThrownBy(server::completeTakeOver)
        .isInstanceOf(TakeOverException.class)
        .hasMessageContainingAll("orders", closedPort + ": connection refused");
    assertThat(server.proxy().virtualCluster("orders").orElseThrow().lastDrain()).isEmpty();
    assertThat(old.proxy().isStopping()).isFalse();
    assertServes(orders);
  }

  @Test
  void shouldRefuseToRoutePortToAnotherBroker() throws Exception {
    var old = start(config("", cluster("orders", orders)));
    var renumbered = cluster("renamed", orders).replace("start: 0, end: 0", "start: 1, end: 1");

    assertThatThrownBy(begin(config("", renumbered))::completeTakeOver)
        .isInstanceOf(TakeOverException.class)
        .hasMessageContainingAll("Port " + (orders + 1), "broker 1 instead of broker 0");
    assertThat(old.proxy().isStopping()).isFalse();
    assertServes(orders);
  }

  @Test
  void shouldAcceptNothingBeforeOldProcessConfirms() throws Exception {
    var old = start(config("", cluster("orders", orders)));
    var server = begin(config("", cluster("renamed", orders)));
    server.proxy().takeOver().whenPrepared().toCompletableFuture().get();

    var clients = new ArrayList<Socket>();
    for (int i = 0; i < 20; i++) {
      clients.add(connect(orders));
      assertResponds(clients.getLast());
    }

    assertThat(old.proxy().virtualClusters().getFirst().connections()).isEqualTo(20);
    for (var client : clients) {
      client.close();
    }
  }

  @Test
  @Tag("acceptance")
  void shouldKeepServingWhenNewProcessIsKilledOrHangsAtAnyStep() throws Exception {
    var config = config("", cluster("orders", orders));
    var clock = Clock.systemUTC();
    var proxy =
        Proxy.start(config.proxy(), new SimpleMeterRegistry(), clock, List.of(), Optional.empty());
    try (var management =
            ManagementServer.start(
                ManagementConnector.create(config.management()),
                Duration.ZERO,
                proxy,
                new ConfigReloader(proxy, noFile, config, clock, TestReloaders.NO_MANAGEMENT_TLS),
                () -> "");
        var server =
            new TakeOverServer(proxy, management, "127.0.0.1", _ -> true, Duration.ofMillis(500))) {
      await().atMost(TIMEOUT).until(() -> proxy.state() == ProxyState.SERVING);
      server.start();
      try (var client = connect(orders)) {
        for (boolean prepared : List.of(false, true)) {
          try (var hung = awaitOffer(prepared)) {
            assertThat(hung.receive().reason()).contains("did not respond in time");
          }
          awaitOffer(prepared).close();
        }
        awaitOffer(false).close();

        assertResponds(client);
        assertServes(orders);
        assertThat(proxy.isStopping()).isFalse();
      }
    } finally {
      proxy.stop("test finished").toCompletableFuture().get();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "shutdown: { closePortsFirst: true }\n"})
  void shouldRefuseChangeThatHasNotBeenConfirmed(String processSetting) throws Exception {
    var definitions =
        "filterDefinitions: [ { name: tenant, type: TopicPrefix, config: { prefix: a. } } ]\n";
    var unfiltered = definitions + yaml("", cluster("orders", orders));
    var filtered = "defaultFilters: [ tenant ]\n" + unfiltered;
    var file = Files.writeString(dir.resolve("proxy.yaml"), filtered);
    var old = start(((Accepted) loader.load(file)).config());

    Files.writeString(file, processSetting + unfiltered);
    assertThatThrownBy(() -> complete(begin(file)))
        .isInstanceOf(TakeOverException.class)
        .hasMessageContainingAll("virtual cluster orders", "sluice reload");
    assertThat(old.proxy().isStopping()).isFalse();

    Files.writeString(file, processSetting + filtered);
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsMatching(
            e -> String.valueOf(e.getMessage()).contains("already taking over"))
        .until(() -> complete(begin(file)), Objects::nonNull);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldRefuseOlderCrl(boolean management) throws Exception {
    var ca = TestCertificateAuthority.create("test");
    var certificate = ca.issue("server", "dns:localhost");
    certificate.writeCertificateChain(dir.resolve("tls.crt"));
    certificate.writePrivateKey(dir.resolve("tls.key"));
    Files.writeString(dir.resolve("ca.pem"), ca.root().toPem());
    var now = Instant.now();
    var crl =
        Files.write(
            dir.resolve("ca.crl"), ca.derCrl(now, now.plusSeconds(3600), ca.issue("alice")));
    var tls =
        "tls: { key: { certificateFile: tls.crt, privateKeyFile: tls.key }, trust: { storeFile: ca.pem, crlFile: ca.crl } }";
    var cluster =
        cluster("orders", orders)
            .replace("name: local,", management ? "name: local," : "name: local, " + tls + ",");
    var old = start(config(management ? tls : "", cluster));

    Files.write(crl, ca.derCrl(now.minusSeconds(60), now.plusSeconds(3600)));

    assertThatThrownBy(() -> complete(begin(config(management ? tls : "", cluster))))
        .isInstanceOf(TakeOverException.class)
        .hasMessageContaining("could undo a revocation");
    assertThat(old.proxy().isStopping()).isFalse();
  }

  @Test
  void shouldKeepVirtualClusterDrainedUntilItIsStarted() throws Exception {
    var config = config("", cluster("orders", orders), cluster("audit", audit));
    var old = start(config).proxy();
    old.runToCompletion("audit", old::drain).orElseThrow().toCompletableFuture().get();

    var next = complete(begin(config)).proxy();

    assertThatThrownBy(() -> connect(audit)).isInstanceOf(ConnectException.class);
    next.runToCompletion("audit", next::start).orElseThrow().toCompletableFuture().get();
    assertServes(audit);
  }

  @Test
  void shouldRefuseSecondTakeOverAtSameTime() throws Exception {
    var config = config("", cluster("orders", orders));
    start(config);
    var first = begin(config);

    assertThatThrownBy(() -> begin(config)).hasMessageContaining("is already taking over");

    first.completeTakeOver();
    assertServes(orders);
  }

  @Test
  void shouldRequireToken() throws Exception {
    var token = Files.writeString(dir.resolve("token"), "correct-token-of-sufficient-length\n");
    var wrong = Files.writeString(dir.resolve("wrong"), "another-token-of-sufficient-length\n");
    var cluster = cluster("orders", orders);
    start(config("tokenFile: " + token, cluster));

    for (var management : List.of("", "tokenFile: " + wrong)) {
      assertThatThrownBy(() -> begin(config(management, cluster)))
          .hasMessageContaining("The token is missing or invalid")
          .hasMessageNotContaining("sufficient");
    }
    begin(config("tokenFile: " + token, cluster)).completeTakeOver();
  }

  @Test
  void shouldReportThatNoProxyIsRunning() {
    assertThatThrownBy(() -> begin(config("", cluster("orders", orders))))
        .hasMessageContaining(
            "No proxy is running with management address 127.0.0.1:" + managementPort);
  }

  @Test
  void shouldRefuseOtherProtocolVersion() throws Exception {
    start(config("", cluster("orders", orders)));
    try (var connection = connectToTakeOverSocket()) {
      connection.send(new TakeOverMessage(2, MessageType.REQUEST, null, null, null));

      assertThat(connection.receive().reason()).contains("supports only version 1");
    }
  }

  @Test
  void shouldReadOfferOfVersion1() throws Exception {
    var json =
        """
        {"version": 1, "type": "OFFER", "addedLater": true, "offer": {
          "socketCount": 3, "ready": true, "readyClusters": ["orders"], "connectedClusters": [], "drained": ["audit"],
          "clusterIds": {"orders": "an-id"}, "routing": [{
            "virtualCluster": "orders", "clusterId": "an-id", "bootstrapServers": [{"host": "kafka", "port": 9092}],
            "brokers": {"7": {"host": "kafka-7", "port": 9092}},
            "nodeIdsByPort": {"local": {"9200": 7}}}]}}
        """;
    var routing =
        new RoutingSnapshot(
            "orders",
            "an-id",
            List.of(new Endpoint("kafka", 9092)),
            Map.of(7, new Endpoint("kafka-7", 9092)),
            Map.of("local", Map.of(9200, 7)));

    assertThat(TakeOverMessage.parse(json))
        .isEqualTo(
            TakeOverMessage.of(
                new TakeOverMessage.Offer(
                    3,
                    true,
                    List.of("orders"),
                    List.of(),
                    List.of(routing),
                    Map.of("orders", "an-id"),
                    List.of("audit"),
                    Map.of(),
                    null,
                    Map.of(),
                    Map.of())));
  }

  @Test
  void shouldRefuseWhenOldProcessIsStoppedBeforeOrDuringTakeOver() throws Exception {
    var config = config("", cluster("orders", orders));
    var old = start(config);
    var server = begin(config);

    old.proxy().stop("SIGTERM", Duration.ofMinutes(1));
    await().atMost(TIMEOUT).until(old.proxy()::isStopping);

    assertThatThrownBy(server::completeTakeOver).hasMessageContaining("is shutting down");
    assertThatThrownBy(() -> begin(config)).hasMessageContaining("is shutting down");
    assertServes(orders);
  }

  @Test
  void shouldKeepServingWhenNewProcessIsStopped() throws Exception {
    var config = config("", cluster("orders", orders));
    var old = start(config);
    var server = begin(config);

    server.proxy().stop("SIGTERM");
    await().atMost(TIMEOUT).until(server.proxy()::isStopping);

    assertThatThrownBy(server::completeTakeOver).isInstanceOf(TakeOverException.class);
    assertServes(orders);
    assertThat(old.proxy().isStopping()).isFalse();
  }

  @Test
  @Tag("acceptance")
  void shouldWaitForDrain() throws Exception {
    var config = config("", cluster("orders", orders), cluster("audit", audit));
    var old = start(config);
    FutureTask<ProxyServer> takeOver;
    try (var client = holdRequest(audit)) {
      old.proxy().drain("audit").orElseThrow().toCompletableFuture().get();
      takeOver = inBackground(() -> complete(begin(config)));
      assertThat(old.proxy().takeOver().suspend().toCompletableFuture().get()).isEmpty();

      released.complete(true);
      assertThat(readResponse(client)).isEqualTo(HELD_REQUEST);
    }

    assertThat(takeOver.get().proxy().state()).isEqualTo(ProxyState.PARTIAL);
    assertServes(orders);
  }

  @Test
  @Tag("acceptance")
  void shouldHoldReloadUntilTakeOverFailsAndAbortItIfTakeOverSucceeds() throws Exception {
    var file = dir.resolve("proxy.yaml");
    var config = config("", cluster("orders", orders));
    var old = start(config);
    var reloader =
        new ConfigReloader(
            old.proxy(),
            new ReloadableConfigFile(loader, Optional.of(file)),
            config,
            Clock.systemUTC(),
            TestReloaders.NO_MANAGEMENT_TLS);

    try (var _ = awaitOffer(false)) {
      Files.writeString(file, yaml("", cluster("orders", orders), cluster("audit", audit)));
      reloader.reloadFile("test");
      assertThat(old.proxy().drain("orders").orElseThrow().toCompletableFuture().get())
          .isInstanceOf(TransitionResult.Rejected.class);
      assertThat(old.proxy().virtualCluster("audit")).isEmpty();
    }
    await().atMost(TIMEOUT).until(() -> reloader.lastResult().isPresent());
    assertServes(audit);

    var server = begin(config);
    Files.writeString(file, yaml("", cluster("orders", orders), cluster("payments", payments)));
    var reload = reloader.reloadFile("test").result().toCompletableFuture();
    server.completeTakeOver();

    assertThat(reload.get().toString()).containsIgnoringCase("aborted");
    assertThat(old.proxy().virtualCluster("payments")).isEmpty();
  }

  @Test
  @Tag("acceptance")
  void shouldTakeOverAgainWhileFirstProcessStillDrains() throws Exception {
    var config = config("", cluster("orders", orders));
    var first = start(config);
    try (var client = holdRequest(orders)) {
      var second = complete(begin(config));
      await().atMost(TIMEOUT).until(first.proxy()::isStopping);
      complete(begin(config));
      assertThat(second.awaitShutdown()).isPresent();

      assertThat(first.proxy().terminationFuture().toCompletableFuture()).isNotDone();
      assertThat(get("/readyz").statusCode()).isEqualTo(200);
      assertServes(orders);
      released.complete(true);
      assertThat(readResponse(client)).isEqualTo(HELD_REQUEST);
    }
  }

  @Test
  @Tag("acceptance")
  void shouldSendNothingToOtherUserWhoRequestsSockets() throws Exception {
    start(config("", cluster("orders", orders)));
    var name = TakeOverAddress.find(managementAddress()).getFirst().path().substring(1);

    var attacker =
        runAsOtherUser(
            """
            s.connect('\\0%s')
            request = b'{"version":1,"type":"REQUEST"}'
            try:
                s.sendall(len(request).to_bytes(4, 'big') + request)
                print(len(s.recv(100)))
            except ConnectionError:
                print(0)
            """
                .formatted(name));

    assertThat(attacker.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("0");
  }

  @Test
  @Tag("acceptance")
  void shouldIgnoreOtherUserWhoImpersonatesProxy() throws Exception {
    var token = Files.writeString(dir.resolve("token"), "correct-token-of-sufficient-length\n");
    var config = config("tokenFile: " + token, cluster("orders", orders));
    var attacker =
        runAsOtherUser(
            """
            s.bind('\\0%s')
            s.listen()
            print('listening')
            while True:
                print(len(s.accept()[0].recv(100)))
            """
                .formatted(TakeOverAddress.create(managementAddress()).path().substring(1)));
    try (var output = attacker.inputReader(StandardCharsets.UTF_8)) {
      assertThat(output.readLine()).isEqualTo("listening");

      assertThatThrownBy(() -> begin(config)).hasMessageContaining("runs as user ID 54321");
      assertThat(output.readLine()).isEqualTo("0");

      start(config);
      begin(config).completeTakeOver();
    } finally {
      attacker.destroyForcibly();
    }
  }

  private static Process runAsOtherUser(String script) throws IOException {
    assumeTrue(Libc.geteuid() == 0, "only root can run a process as another user");
    assumeTrue(Files.isExecutable(Path.of(PYTHON)), PYTHON + " is not installed");
    var setup = "import os, socket\nos.setuid(54321)\ns = socket.socket(socket.AF_UNIX)\n";
    return new ProcessBuilder(PYTHON, "-uc", setup + script).redirectErrorStream(true).start();
  }

  private InetSocketAddress managementAddress() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), managementPort);
  }

  private TakeOverConnection connectToTakeOverSocket() throws IOException {
    var connection =
        TakeOverConnection.connect(TakeOverAddress.find(managementAddress()).getFirst());
    connection.setTimeout(TIMEOUT);
    return connection;
  }

  /**
   * Plays the new process up to the offer or the confirmation. Tries again while another process is
   * taking over, or if the old process gave up waiting.
   */
  private TakeOverConnection awaitOffer(boolean prepared) throws IOException {
    while (true) {
      var connection = connectToTakeOverSocket();
      if (receivesOffer(connection, prepared)) {
        return connection;
      }
      connection.close();
    }
  }

  private static boolean receivesOffer(TakeOverConnection connection, boolean prepared) {
    try {
      connection.send(TakeOverMessage.request(null));
      var offer = connection.receive().offer();
      if (offer == null) {
        return false;
      }
      for (int i = 0; i <= offer.socketCount(); i++) {
        connection.receiveDescriptor().close();
      }
      if (prepared) {
        connection.send(TakeOverMessage.of(MessageType.PREPARED));
      }
      return !prepared || connection.receive().type() == MessageType.PROCEED;
    } catch (IOException _) {
      return false;
    }
  }

  /** Counts by inode, because other tests open sockets in this JVM too. */
  private long countDescriptorsOfOwnListeners() throws IOException {
    var descriptors = Path.of("/proc/self/fd");
    var inodes = new ArrayList<String>();
    for (int port : List.of(managementPort, orders, orders + 1)) {
      var listener =
          SocketDescriptors.findListener(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      inodes.add(readLink(descriptors.resolve(String.valueOf(listener.intValue()))));
    }
    try (var entries = Files.list(descriptors)) {
      return entries.map(TakeOverTest::readLink).filter(inodes::contains).count();
    }
  }

  private static String readLink(Path link) {
    try {
      return Files.readSymbolicLink(link).toString();
    } catch (IOException _) {
      return "closed";
    }
  }

  private String cluster(String name, int port) {
    return """
      - name: %s
        targetCluster: { bootstrapServers: "127.0.0.1:%d" }
        gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:%d", bindAddress: 127.0.0.1, nodeIdRanges: [ { name: all, start: 0, end: 0 } ] } } ]
    """
        .formatted(name, broker.getLocalPort(), port);
  }

  /** Uses {@code serve: remaining}, under which a normal start does not wait for all clusters. */
  private String yaml(String management, String... clusters) {
    return """
    management:
      port: %d
      %s
    reload: { watch: false }
    proxy: { onVirtualClusterFailure: { serve: remaining } }
    virtualClusters:
    %s
    """
        .formatted(managementPort, management, String.join("", clusters));
  }

  private ProxyServerConfig config(String management, String... clusters) {
    var result = loader.load(yaml(management, clusters), dir);
    assertThat(result).isInstanceOf(Accepted.class);
    return ((Accepted) result).config();
  }

  private ProxyServer start(ProxyServerConfig config) {
    var server = ProxyServer.start(config, noFile);
    servers.add(server);
    await().atMost(TIMEOUT).until(() -> server.proxy().state() == ProxyState.SERVING);
    return server;
  }

  private ProxyServer begin(ProxyServerConfig config) throws InterruptedException {
    var server = ProxyServer.beginTakeOver(config, noFile);
    servers.add(server);
    return server;
  }

  private ProxyServer begin(Path file) throws InterruptedException {
    var source = new ReloadableConfigFile(loader, Optional.of(file));
    var server = ProxyServer.beginTakeOver(((Accepted) source.load()).config(), source);
    servers.add(server);
    return server;
  }

  private static ProxyServer complete(ProxyServer server) throws InterruptedException {
    server.completeTakeOver();
    return server;
  }

  private static <T> FutureTask<T> inBackground(Callable<T> task) {
    var future = new FutureTask<>(task);
    Thread.ofPlatform().daemon().start(future);
    return future;
  }

  private String status() throws Exception {
    return get("/api/v1/virtual-clusters").body();
  }

  private HttpResponse<String> get(String path) throws Exception {
    var uri = URI.create("http://127.0.0.1:" + managementPort + path);
    return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
  }

  private static Socket connect(int port) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    return socket;
  }

  private static void assertServes(int port) throws IOException {
    try (var client = connect(port)) {
      assertResponds(client);
    }
  }

  private static void assertResponds(Socket client) throws IOException {
    sendHeartbeat(client, 1);
    assertThat(readResponse(client)).isEqualTo(1);
  }

  /** Sends a request whose response the broker withholds until {@link #released} completes. */
  private Socket holdRequest(int port) throws Exception {
    var client = connect(port);
    sendHeartbeat(client, HELD_REQUEST);
    received.acquire();
    return client;
  }

  private static void sendHeartbeat(Socket client, int correlationId) throws IOException {
    var request = ByteBuffer.allocate(22).putInt(18).putShort(HEARTBEAT).putShort((short) 0);
    client.getOutputStream().write(request.putInt(correlationId).array());
  }

  private static int readResponse(Socket client) throws IOException {
    var in = new DataInputStream(client.getInputStream());
    return ByteBuffer.wrap(in.readNBytes(in.readInt())).getInt();
  }

  private void acceptAtBroker() {
    try {
      while (true) {
        var connection = broker.accept();
        Thread.ofVirtual().start(() -> respond(connection));
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private void respond(Socket connection) {
    try (connection) {
      var in = new DataInputStream(connection.getInputStream());
      while (true) {
        var request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        if (request.getShort(0) == METADATA) {
          // An empty version 2 response, from which the proxy learns that SASL is not required.
          var metadata = ByteBuffer.allocate(22).putInt(18).putInt(request.getInt(Integer.BYTES));
          connection.getOutputStream().write(metadata.putInt(0).putShort((short) -1).array());
          continue;
        }
        if (request.getShort(0) != HEARTBEAT && request.getShort(0) != API_VERSIONS) {
          return;
        }
        int correlationId = request.getInt(Integer.BYTES);
        if (correlationId == HELD_REQUEST) {
          received.release();
          released.join();
        }
        var response = ByteBuffer.allocate(14).putInt(10).putInt(correlationId);
        connection.getOutputStream().write(response.array());
      }
    } catch (IOException _) {
      // The proxy closed the connection.
    }
  }
}
