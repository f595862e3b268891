// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.cluster.ShutdownResult;
import dev.sluice.proxy.runtime.cluster.VirtualClusterManager;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.ShutdownConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.ConnectionChannels;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.SniRejectReason;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs a proxy on free ports. Closing the fixture stops the proxy and asserts that there are no
 * remaining connections, in-flight requests, leaked buffers, reserved memory or swallowed
 * exceptions.
 */
public final class ProxyFixture implements AutoCloseable {

  public static final String NAME = "one";
  public static final int NODES = 2;

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** A drain delays each client by up to a millisecond times the number of clients. */
  private static final Duration MAX_DRAIN_SPREAD = Duration.ofMillis(10);

  private final ProxyLogCapture log = new ProxyLogCapture();
  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final Proxy proxy;
  private @Nullable String expectedInternalError;

  /** The settings that a test can override. */
  public record Options(LimitsConfig limits, NetworkConfig network, Duration drainTimeout) {

    public static final Options DEFAULT =
        new Options(LimitsConfig.DEFAULT, TestLimits.NETWORK, TestLimits.NEVER);

    public Options withLimitsOf(Options other) {
      return new Options(other.limits, network, drainTimeout);
    }

    public Options withLimits(LimitsConfig limits) {
      return new Options(limits, network, drainTimeout);
    }

    public Options withNetwork(NetworkConfig network) {
      return new Options(limits, network, drainTimeout);
    }

    public Options withDrainTimeout(Duration drainTimeout) {
      return new Options(limits, network, drainTimeout);
    }
  }

  private ProxyFixture(ProxyConfig config, LifecycleListener listener) {
    this(config, listener, Optional.empty(), Clock.systemUTC());
  }

  private ProxyFixture(
      ProxyConfig config,
      LifecycleListener listener,
      Optional<TakeOverControl.State> inherited,
      Clock clock) {
    this.proxy = Proxy.start(config, registry, clock, List.of(listener), inherited);
  }

  /** Starts a proxy with several listeners, without waiting for it to serve. */
  public ProxyFixture(VirtualClusterConfig cluster, List<LifecycleListener> listeners) {
    var config =
        new ProxyConfig(
            NetworkConfig.DEFAULT, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster));
    this.proxy = Proxy.start(config, registry, Clock.systemUTC(), listeners, Optional.empty());
  }

  /** Starts a proxy that binds its own ports, but routes as a previous process did. */
  public static ProxyFixture takingOver(
      VirtualClusterConfig cluster, List<RoutingSnapshot> routing) {
    return takingOver(cluster, routing, Map.of());
  }

  public static ProxyFixture takingOver(
      VirtualClusterConfig cluster, List<RoutingSnapshot> routing, Map<String, String> clusterIds) {
    var fixture =
        new ProxyFixture(
            new ProxyConfig(
                TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster)),
            (_, _, _) -> {},
            Optional.of(
                new TakeOverControl.State(
                    List.of(), routing, clusterIds, Map.of(), List.of(), Map.of())),
            Clock.systemUTC());
    var takeOver = fixture.proxy.takeOver();
    takeOver
        .whenPrepared()
        .thenCompose(_ -> takeOver.startAccepting())
        .toCompletableFuture()
        .join();
    return fixture;
  }

  /** Starts a proxy with one virtual cluster and waits until it is serving. */
  public static ProxyFixture serving(StubBroker broker) {
    return serving(broker, Options.DEFAULT);
  }

  /** Starts a proxy with the given filters and waits until it is serving. */
  public static ProxyFixture serving(StubBroker broker, ScriptedFilter... filters) {
    var cluster = clusterConfig(NAME, broker.endpoint(), FreePorts.allocateRange(NODES + 1));
    var fixture =
        start(
            TestLimits.NETWORK,
            VirtualClusterFailurePolicy.DEFAULT,
            List.of(ScriptedFilter.addTo(cluster, filters)));
    fixture.awaitServing(NAME);
    return fixture;
  }

  public static ProxyFixture serving(StubBroker broker, Options options) {
    var fixture = serving(List.of(broker.endpoint()), options);
    fixture.awaitServing(NAME);
    return fixture;
  }

  /** Starts a proxy that cannot connect to the broker until {@link StubBroker#releaseProbes}. */
  public static ProxyFixture connectingTo(StubBroker broker, Options options) {
    // A single bootstrap server would not be probed.
    var refusing = new Endpoint("127.0.0.1", FreePorts.allocate());
    return serving(List.of(broker.holdProbes().endpoint(), refusing), options);
  }

  /** Does not wait for the discovery of brokers, so the servers may hang. */
  public static ProxyFixture serving(List<Endpoint> bootstrapServers, Options options) {
    var fixture =
        start(
            options.network,
            VirtualClusterFailurePolicy.DEFAULT,
            List.of(
                clusterConfig(
                    NAME,
                    bootstrapServers,
                    FreePorts.allocateRange(NODES + 1),
                    options.limits,
                    options.drainTimeout)));
    fixture.awaitState(NAME, VirtualClusterState.Serving.class);
    return fixture;
  }

  public static ProxyFixture start(
      NetworkConfig network,
      VirtualClusterFailurePolicy policy,
      List<VirtualClusterConfig> clusters) {
    return start(network, policy, clusters, (_, _, _) -> {});
  }

  public static ProxyFixture start(
      NetworkConfig network,
      VirtualClusterFailurePolicy policy,
      List<VirtualClusterConfig> clusters,
      LifecycleListener listener) {
    return new ProxyFixture(new ProxyConfig(network, policy, clusters), listener);
  }

  /** Starts a proxy that keeps running if its virtual cluster fails. */
  public static ProxyFixture start(VirtualClusterConfig cluster, Clock clock) {
    var policy =
        new VirtualClusterFailurePolicy(
            VirtualClusterFailurePolicy.Serve.REMAINING, Optional.empty());
    return new ProxyFixture(
        new ProxyConfig(TestLimits.NETWORK, policy, List.of(cluster)),
        (_, _, _) -> {},
        Optional.empty(),
        clock);
  }

  /** Starts a proxy with the given shutdown settings and waits until it is serving. */
  public static ProxyFixture servingWithShutdown(StubBroker broker, ShutdownConfig shutdown) {
    var cluster = clusterConfig(NAME, broker.endpoint(), FreePorts.allocateRange(NODES + 1));
    var fixture =
        new ProxyFixture(
            new ProxyConfig(
                TestLimits.NETWORK,
                VirtualClusterFailurePolicy.DEFAULT,
                shutdown,
                List.of(cluster)),
            (_, _, _) -> {});
    fixture.awaitServing(NAME);
    return fixture;
  }

  /** Starts a proxy with the given drain configuration. */
  public static ProxyFixture servingWithDrain(StubBroker broker, DrainConfig drain) {
    var cluster = clusterConfig(NAME, broker.endpoint(), FreePorts.allocateRange(NODES + 1));
    var fixture =
        start(
            TestLimits.NETWORK,
            VirtualClusterFailurePolicy.DEFAULT,
            List.of(
                VirtualClusterConfigs.create(
                    cluster.name(),
                    drain,
                    cluster.bootstrapServers(),
                    cluster.gateways(),
                    cluster.limits())));
    fixture.awaitServing(NAME);
    return fixture;
  }

  public static VirtualClusterConfig clusterConfig(
      String name, Endpoint bootstrapServer, int firstPort) {
    return clusterConfig(
        name, List.of(bootstrapServer), firstPort, LimitsConfig.DEFAULT, TestLimits.NEVER);
  }

  public static VirtualClusterConfig clusterConfig(
      String name,
      List<Endpoint> bootstrapServers,
      int firstPort,
      LimitsConfig limits,
      Duration drainTimeout) {
    return VirtualClusterConfigs.create(
        name,
        drainTimeout,
        bootstrapServers,
        List.of(gatewayConfig("127.0.0.1", firstPort)),
        limits);
  }

  public static GatewayConfig gatewayConfig(String bindAddress, int firstPort) {
    return new GatewayConfig(
        "local",
        Optional.of(bindAddress),
        new Endpoint("127.0.0.1", firstPort),
        new NodeRouting.ByPort(firstPort + 1, List.of(new NodeIdRange("all", 1, NODES))),
        "127.0.0.1");
  }

  /** Asserts that a request on a new connection is echoed. */
  public static void assertEchoedAt(Endpoint address) throws IOException {
    try (var client = TestSocket.connect(address)) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  public static void assertRefusedAt(Endpoint address) throws IOException {
    try (var _ = TestSocket.connect(address)) {
      throw new AssertionError(address + " still accepts connections");
    } catch (ConnectException e) {
      assertThat(e).hasMessageContaining("refused");
    }
  }

  public static void awaitRefusedAt(Endpoint address) {
    // A connection is reset if the port closes while it is being opened.
    await().ignoreException(SocketException.class).untilAsserted(() -> assertRefusedAt(address));
  }

  public static void awaitPortFree(int port) {
    await().ignoreException(BindException.class).untilAsserted(() -> occupyPort(port).close());
  }

  public static ServerSocket occupyPort(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }

  public static void releasePort(ServerSocket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Proxy proxy() {
    return proxy;
  }

  public VirtualClusterManager clusterManager() {
    return proxy.clusterManager();
  }

  public MeterRegistry registry() {
    return registry;
  }

  public ProxyLogCapture log() {
    return log;
  }

  public SocketChannel onlyClientChannel() {
    return ConnectionChannels.client(onlyConnection());
  }

  public ClientConnection onlyConnection() {
    return proxy.clusterManager().cluster(NAME).orElseThrow().generations().active().stream()
        .flatMap(generation -> generation.connections().stream())
        .reduce(
            (_, _) -> {
              throw new AssertionError("More than one client is connected");
            })
        .orElseThrow();
  }

  public VirtualClusterStatus status() {
    return proxy.virtualCluster(NAME).orElseThrow();
  }

  public Endpoint bootstrap() {
    return status().config().gateways().getFirst().bootstrapAddress();
  }

  public Endpoint node(int nodeId) {
    return new Endpoint("127.0.0.1", bootstrap().port() + nodeId);
  }

  public TestSocket connect() throws IOException {
    return TestSocket.connect(bootstrap());
  }

  public double metricValue(String name) {
    return registry.get(name).tag("virtual_cluster", NAME).meters().stream()
        .flatMap(
            meter -> java.util.stream.StreamSupport.stream(meter.measure().spliterator(), false))
        .mapToDouble(measurement -> measurement.getValue())
        .sum();
  }

  /** Returns the number of client disconnects across all causes. */
  public double disconnects() {
    return registry.find("sluice.disconnects").counters().stream()
        .mapToDouble(counter -> counter.count())
        .sum();
  }

  public double disconnects(DisconnectCause cause) {
    return registry.get("sluice.disconnects").tag("cause", cause.label()).counter().count();
  }

  public double limitReachedCount(LimitType limit) {
    return registry.get("sluice.limit.reached").tag("limit", limit.label()).counter().count();
  }

  public double limitReachedCount(LimitType limit, String cluster) {
    return count("sluice.limit.reached", "limit", limit.label(), "virtual_cluster", cluster);
  }

  public double disconnects(DisconnectCause cause, String cluster) {
    return count("sluice.disconnects", "cause", cause.label(), "virtual_cluster", cluster);
  }

  private double count(String name, String... tags) {
    return registry.get(name).tags(tags).counter().count();
  }

  public double sniRejections(SniRejectReason reason) {
    return registry
        .get("sluice.sni.rejected.connections")
        .tag("reason", reason.label())
        .counter()
        .count();
  }

  /** Allows logged internal errors that contain the text, for tests that inject them. */
  public void expectInternalError(String text) {
    expectedInternalError = text;
  }

  public void awaitDisconnect(DisconnectCause cause) {
    await().untilAsserted(() -> assertThat(disconnects(cause)).as("%s", cause).isEqualTo(1));
    awaitPendingTasks();
  }

  public void awaitState(String name, Class<? extends VirtualClusterState> state) {
    await()
        .until(
            () -> proxy.virtualCluster(name).orElseThrow().lifecycle().state(), state::isInstance);
    awaitPendingTasks();
  }

  /** Waits until the virtual cluster is serving and has tried to discover its brokers. */
  public void awaitServing(String name) {
    await()
        .until(
            () -> proxy.virtualCluster(name).orElseThrow(),
            status ->
                status.lifecycle().state() instanceof VirtualClusterState.Serving
                    && status.discovery().complete());
    awaitPendingTasks();
  }

  public void awaitRequestsInFlight(int count) {
    awaitPendingTasks(); // A request still counts just after its response was written.
    await().until(() -> status().requestsInFlight() == count);
    awaitPendingTasks();
  }

  /** Waits until a drain that has started has reached the first connection of each client. */
  public void awaitQuiescing() {
    awaitNextIteration(proxy.controlExecutor(), MAX_DRAIN_SPREAD);
    awaitPendingTasks();
  }

  /**
   * Waits until the proxy has handled the connections and bytes that have arrived, and has run the
   * tasks that are due. Returns early if it shuts down.
   */
  public void awaitPendingTasks() {
    // Accepting, registering and reading a connection can each take place on another thread.
    for (int round = 0; round < 3; round++) {
      awaitNextIteration(proxy.controlExecutor(), Duration.ZERO);
      proxy.workerGroup().forEach(eventLoop -> awaitNextIteration(eventLoop, Duration.ZERO));
    }
  }

  /** An event loop polls its sockets before it runs a timer that one of its tasks has scheduled. */
  private void awaitNextIteration(EventExecutor executor, Duration delay) {
    var reached = new CompletableFuture<Boolean>();
    try {
      executor.execute(
          () ->
              executor.schedule(
                  () -> reached.complete(true), delay.toNanos(), TimeUnit.NANOSECONDS));
    } catch (RejectedExecutionException _) {
      return; // The proxy has shut down.
    }
    ProxyOperations.awaitResult(
        CompletableFuture.anyOf(reached, proxy.terminationFuture().toCompletableFuture()));
  }

  public void awaitNoConnections() {
    awaitPendingTasks();
    await()
        .pollDelay(Duration.ZERO)
        .untilAsserted(
            () ->
                assertThat(
                        proxy.virtualClusters().stream()
                            .map(status -> status.connections() + "/" + status.requestsInFlight()))
                    .as("connections/requests in flight")
                    .allMatch("0/0"::equals));
    awaitPendingTasks();
  }

  public ShutdownResult stop() {
    var _ = proxy.stop("Test finished.");
    return awaitShutdown();
  }

  public ShutdownResult awaitShutdown() {
    try {
      return proxy
          .terminationFuture()
          .toCompletableFuture()
          .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError("The proxy did not stop: " + proxy.lifecycles(), e);
    }
  }

  @Override
  public void close() {
    try {
      if (!proxy.isStopping()) {
        awaitNoConnections();
      }
    } finally {
      stop();
      log.close();
    }
    assertThat(proxy.virtualClusters())
        .allSatisfy(status -> assertThat(status.requestsInFlight()).as("in flight").isZero());
    assertThat(registry.find("sluice.memory.used").gauges())
        .allSatisfy(gauge -> assertThat(gauge.value()).as("memory in use").isZero());
    assertThat(log.nettyWarnings()).as("Netty warnings").isEmpty();
    assertThat(log.errors())
        .as("internal errors")
        .filteredOn(line -> line.contains("after an internal error"))
        .allMatch(line -> expectedInternalError != null && line.contains(expectedInternalError));
    LeakRecorder.assertNothingLeaked();
  }
}
