package dev.sluice.integration;

import static org.awaitility.Awaitility.await;

import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.DrainConfig;
import dev.sluice.proxy.GatewayConfig;
import dev.sluice.proxy.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.LimitsConfig;
import dev.sluice.proxy.NetworkConfig;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.ProxyConfig;
import dev.sluice.proxy.VirtualClusterConfig;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Clock;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Runs a proxy in the test JVM, with virtual clusters on free ports. */
final class RunningProxy implements AutoCloseable {

  /** Keeps the other virtual clusters serving when one fails. */
  static final FailurePolicy REMAINING =
      new FailurePolicy(FailurePolicy.Serve.REMAINING, Optional.empty());

  private static final int NODES = 3;

  private final Proxy proxy;
  private final MeterRegistry registry;

  private RunningProxy(Proxy proxy, MeterRegistry registry) {
    this.proxy = proxy;
    this.registry = registry;
  }

  /**
   * Starts the named virtual clusters in front of a Kafka cluster and waits until they are serving.
   */
  static RunningProxy inFrontOf(EmbeddedCluster kafka, String... names) {
    return inFrontOf(kafka, DrainConfig.DEFAULT, names);
  }

  static RunningProxy inFrontOf(EmbeddedCluster kafka, DrainConfig drain, String... names) {
    var specs = Arrays.stream(names).map(name -> spec(name, kafka, drain)).toList();
    var running = start(specs, FailurePolicy.DEFAULT);
    running.awaitServing();
    return running;
  }

  static RunningProxy start(List<VirtualClusterConfig> specs, FailurePolicy onFailure) {
    return start(specs, onFailure, NetworkConfig.DEFAULT);
  }

  static RunningProxy start(
      List<VirtualClusterConfig> specs, FailurePolicy onFailure, NetworkConfig network) {
    var registry = new SimpleMeterRegistry();
    var spec = new ProxyConfig(network, onFailure, specs);
    return new RunningProxy(
        Proxy.start(spec, registry, Clock.systemUTC(), (_, _, _) -> {}), registry);
  }

  static VirtualClusterConfig spec(String name, EmbeddedCluster kafka) {
    return spec(name, kafka, DrainConfig.DEFAULT);
  }

  private static VirtualClusterConfig spec(String name, EmbeddedCluster kafka, DrainConfig drain) {
    int port = FreePorts.inARow(NODES + 1);
    return new VirtualClusterConfig(
        name,
        drain,
        endpoints(kafka.bootstrapServers()),
        List.of(
            new GatewayConfig(
                "local",
                Optional.of("127.0.0.1"),
                new Endpoint("127.0.0.1", port),
                port + 1,
                List.of(new NodeIdRange("all", 1, NODES)),
                "127.0.0.1")),
        LimitsConfig.DEFAULT);
  }

  static List<Endpoint> endpoints(String bootstrapServers) {
    return Arrays.stream(bootstrapServers.split(",", -1))
        .map(server -> server.split(":", 2))
        .map(parts -> new Endpoint(parts[0], Integer.parseInt(parts[1])))
        .toList();
  }

  void awaitServing() {
    await()
        .atMost(Clients.PATIENCE)
        .until(
            proxy::lives,
            lives ->
                lives.stream()
                    .allMatch(life -> life.state() instanceof VirtualClusterState.Serving));
  }

  Proxy proxy() {
    return proxy;
  }

  MeterRegistry registry() {
    return registry;
  }

  String bootstrapServers(String name) {
    return proxy
        .virtualCluster(name)
        .orElseThrow()
        .spec()
        .gateways()
        .getFirst()
        .bootstrapAddress()
        .toString();
  }

  @Override
  public void close() {
    try {
      proxy
          .stop("The test is over.")
          .toCompletableFuture()
          .get(Clients.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException
        | java.util.concurrent.ExecutionException
        | java.util.concurrent.TimeoutException e) {
      throw new IllegalStateException("the proxy did not stop", e);
    }
  }
}
