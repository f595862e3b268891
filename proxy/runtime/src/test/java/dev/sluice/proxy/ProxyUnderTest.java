package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.GatewayConfig.NodeIdRange;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.socket.SocketChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs a proxy on free ports. Closing the fixture stops the proxy and asserts that there are no
 * remaining connections, in-flight requests, leaked buffers or swallowed exceptions.
 */
final class ProxyUnderTest implements AutoCloseable {

  static final String NAME = "one";
  static final int NODES = 2;

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final Log log = new Log();
  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final Proxy proxy;
  private @Nullable String expectedDefect;

  /** The settings that a test can override. */
  record Wish(LimitsConfig limits, NetworkConfig network, Duration drainTimeout) {

    static final Wish DEFAULT =
        new Wish(LimitsConfig.DEFAULT, NetworkConfig.DEFAULT, Duration.ofSeconds(10));

    Wish and(Wish bounds) {
      return new Wish(bounds.limits, network, drainTimeout);
    }

    Wish limits(LimitsConfig limits) {
      return new Wish(limits, network, drainTimeout);
    }

    Wish network(NetworkConfig network) {
      return new Wish(limits, network, drainTimeout);
    }

    Wish drainTimeout(Duration drainTimeout) {
      return new Wish(limits, network, drainTimeout);
    }
  }

  private ProxyUnderTest(ProxyConfig spec, LifecycleListener listener) {
    this.proxy = Proxy.start(spec, registry, Clock.systemUTC(), listener);
  }

  /** Starts a proxy with one virtual cluster and waits until it is serving. */
  static ProxyUnderTest inFrontOf(StubBroker broker) {
    return inFrontOf(broker, Wish.DEFAULT);
  }

  /** Starts a proxy with the given filters and waits until it is serving. */
  static ProxyUnderTest inFrontOf(StubBroker broker, ScriptedFilter... filters) {
    var cluster = cluster(NAME, broker.endpoint(), FreePorts.inARow(NODES + 1));
    var running =
        start(
            NetworkConfig.DEFAULT,
            FailurePolicy.DEFAULT,
            List.of(ScriptedFilter.on(cluster, filters)));
    running.awaitState(NAME, VirtualClusterState.Serving.class);
    return running;
  }

  static ProxyUnderTest inFrontOf(StubBroker broker, Wish wish) {
    return inFrontOf(List.of(broker.endpoint()), wish);
  }

  static ProxyUnderTest inFrontOf(List<Endpoint> bootstrapServers, Wish wish) {
    var running =
        start(
            wish.network,
            FailurePolicy.DEFAULT,
            List.of(
                cluster(
                    NAME,
                    bootstrapServers,
                    FreePorts.inARow(NODES + 1),
                    wish.limits,
                    wish.drainTimeout)));
    running.awaitState(NAME, VirtualClusterState.Serving.class);
    return running;
  }

  static ProxyUnderTest start(
      NetworkConfig network, FailurePolicy policy, List<VirtualClusterConfig> clusters) {
    return start(network, policy, clusters, (_, _, _) -> {});
  }

  static ProxyUnderTest start(
      NetworkConfig network,
      FailurePolicy policy,
      List<VirtualClusterConfig> clusters,
      LifecycleListener listener) {
    return new ProxyUnderTest(new ProxyConfig(network, policy, clusters), listener);
  }

  /** Starts a proxy that closes its ports before it drains on shutdown. */
  static ProxyUnderTest closingPortsFirst(StubBroker broker) {
    var cluster = cluster(NAME, broker.endpoint(), FreePorts.inARow(NODES + 1));
    var running =
        new ProxyUnderTest(
            new ProxyConfig(NetworkConfig.DEFAULT, FailurePolicy.DEFAULT, true, List.of(cluster)),
            (_, _, _) -> {});
    running.awaitState(NAME, VirtualClusterState.Serving.class);
    return running;
  }

  /** Starts a proxy with the given drain configuration. */
  static ProxyUnderTest draining(StubBroker broker, DrainConfig drain) {
    var cluster = cluster(NAME, broker.endpoint(), FreePorts.inARow(NODES + 1));
    var running =
        start(
            NetworkConfig.DEFAULT,
            FailurePolicy.DEFAULT,
            List.of(
                new VirtualClusterConfig(
                    cluster.name(),
                    drain,
                    cluster.bootstrapServers(),
                    cluster.gateways(),
                    cluster.limits())));
    running.awaitState(NAME, VirtualClusterState.Serving.class);
    return running;
  }

  static VirtualClusterConfig cluster(String name, Endpoint bootstrapServer, int firstPort) {
    return cluster(
        name,
        List.of(bootstrapServer),
        firstPort,
        LimitsConfig.DEFAULT,
        DrainConfig.DEFAULT_TIMEOUT);
  }

  static VirtualClusterConfig cluster(
      String name,
      List<Endpoint> bootstrapServers,
      int firstPort,
      LimitsConfig limits,
      Duration drainTimeout) {
    return new VirtualClusterConfig(
        name, drainTimeout, bootstrapServers, List.of(gateway("127.0.0.1", firstPort)), limits);
  }

  static GatewayConfig gateway(String bindAddress, int firstPort) {
    return new GatewayConfig(
        "local",
        Optional.of(bindAddress),
        new Endpoint("127.0.0.1", firstPort),
        firstPort + 1,
        List.of(new NodeIdRange("all", 1, NODES)),
        "127.0.0.1");
  }

  /** Asserts that a request on a new connection is echoed. */
  static void assertEchoedAt(Endpoint place) throws IOException {
    try (var client = Peer.connect(place)) {
      client.write(Frames.heartbeat(1));
      assertThat(client.frame()).isEqualTo(Frames.echoed(Frames.heartbeat(1)));
    }
  }

  static void assertRefusedAt(Endpoint place) throws IOException {
    try (var _ = Peer.connect(place)) {
      throw new AssertionError("expected " + place + " to refuse, found it open");
    } catch (ConnectException e) {
      assertThat(e).hasMessageContaining("refused");
    }
  }

  static ServerSocket occupy(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }

  static void free(ServerSocket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Proxy proxy() {
    return proxy;
  }

  MeterRegistry registry() {
    return registry;
  }

  Log log() {
    return log;
  }

  SocketChannel onlyClient() {
    return onlyConnection().client();
  }

  ClientConnection onlyConnection() {
    return proxy.host().host(NAME).orElseThrow().generations().held().stream()
        .flatMap(generation -> generation.connections().stream())
        .reduce(
            (_, _) -> {
              throw new AssertionError("expected one client, found more");
            })
        .orElseThrow();
  }

  VirtualClusterStatus view() {
    return proxy.virtualCluster(NAME).orElseThrow();
  }

  Endpoint bootstrap() {
    return view().spec().gateways().getFirst().bootstrapAddress();
  }

  Endpoint node(int node) {
    return new Endpoint("127.0.0.1", bootstrap().port() + node);
  }

  Peer connect() throws IOException {
    return Peer.connect(bootstrap());
  }

  double value(String meter) {
    return registry.get(meter).tag("virtual_cluster", NAME).meters().stream()
        .flatMap(one -> java.util.stream.StreamSupport.stream(one.measure().spliterator(), false))
        .mapToDouble(measurement -> measurement.getValue())
        .sum();
  }

  /** Returns the number of client disconnects across all causes. */
  double disconnects() {
    return registry.find("sluice.disconnects").counters().stream()
        .mapToDouble(counter -> counter.count())
        .sum();
  }

  double disconnects(DisconnectCause cause) {
    return registry.get("sluice.disconnects").tag("cause", cause.label()).counter().count();
  }

  double reached(LimitType limit) {
    return registry.get("sluice.limit.reached").tag("limit", limit.label()).counter().count();
  }

  double unled(SniRejectReason reason) {
    return registry.get("sluice.unled.clients").tag("reason", reason.label()).counter().count();
  }

  /** Allows logged internal errors that contain the text, for tests that inject them. */
  void expectDefect(String words) {
    expectedDefect = words;
  }

  void awaitDisconnect(DisconnectCause cause) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(disconnects(cause)).as("%s", cause).isEqualTo(1));
  }

  void awaitState(String name, Class<? extends VirtualClusterState> state) {
    await()
        .atMost(PATIENCE)
        .until(() -> proxy.virtualCluster(name).orElseThrow().life().state(), state::isInstance);
  }

  void awaitQuiet() {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(
                        proxy.virtualClusters().stream()
                            .map(view -> view.connections() + "/" + view.requestsInFlight()))
                    .as("connections/requests in flight")
                    .allMatch("0/0"::equals));
  }

  ShutdownResult stop() {
    var _ = proxy.stop("The test is over.");
    return awaitEnded();
  }

  ShutdownResult awaitEnded() {
    try {
      return proxy.ended().toCompletableFuture().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError("the proxy did not end: " + proxy.lives(), e);
    }
  }

  @Override
  public void close() {
    try {
      if (!proxy.isStopping()) {
        awaitQuiet();
      }
    } finally {
      stop();
      log.close();
    }
    assertThat(proxy.virtualClusters())
        .allSatisfy(view -> assertThat(view.requestsInFlight()).as("in flight").isZero());
    assertThat(log.swallowed()).as("warnings of Netty").isEmpty();
    assertThat(log.errors())
        .as("defects")
        .filteredOn(line -> line.contains("defect of the proxy"))
        .allMatch(line -> expectedDefect != null && line.contains(expectedDefect));
    LeakRecorder.assertNothingLeaked();
  }
}
