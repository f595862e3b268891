// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import static dev.sluice.app.ConfigChecksums.withChecksum;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.LoopbackAliases;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Proxy processes that serve one address: two behind HAProxy, or one that clients reach directly.
 * The log of each process is saved when it ends. Not thread-safe.
 */
final class ProxyDeployment implements AutoCloseable {

  static final String CLIENT_HOST = "127.0.0.1";
  static final int BROKERS = 3;

  private static final ObjectMapper JSON = new ObjectMapper();

  /** For a start or exit. Shorter than the drain timeout, which must never end a drain. */
  private static final Duration PROCESS_TIMEOUT = Duration.ofMinutes(3);

  /** The clients can slow a new JVM so much that its first initialization times out. */
  private static final String RETRY =
      "proxy: { onVirtualClusterFailure: { retry: { maxRetries: 3, backoff: 1s } } }\n";

  private final int bootstrapPort = FreePorts.allocateRange(BROKERS + 2);
  private final int managementPort = bootstrapPort + BROKERS + 1;
  private final TargetCluster target;
  private final Duration shutdownDelay;
  private final Path directory;
  private final Timeline timeline;
  private final List<String> hosts;
  private final @Nullable HaProxy haProxy;
  private final List<SluiceProcess> instances = new ArrayList<>();
  private final Map<SluiceProcess, Path> logFiles = new LinkedHashMap<>();
  private final List<Long> forcedConnectionsByDrain = new ArrayList<>();
  private int processCount;

  private ProxyDeployment(
      String name, TargetCluster target, boolean loadBalanced, Duration shutdownDelay)
      throws IOException {
    this.target = target;
    this.shutdownDelay = shutdownDelay;
    directory =
        Files.createDirectories(Path.of("target", "high-availability", name).toAbsolutePath());
    timeline = new Timeline(directory.resolve("timeline.log"));
    hosts = loadBalanced ? HaProxy.SERVERS : List.of(CLIENT_HOST);
    haProxy =
        loadBalanced ? new HaProxy(bootstrapPort, port(BROKERS), managementPort, directory) : null;
  }

  static ProxyDeployment single(String name, TargetCluster target) throws IOException {
    return new ProxyDeployment(name, target, false, Duration.ZERO);
  }

  static ProxyDeployment loadBalanced(String name, TargetCluster target, Duration shutdownDelay)
      throws IOException {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    assumeTrue(HaProxy.executable().isPresent(), "HAProxy is not installed");
    return new ProxyDeployment(name, target, true, shutdownDelay);
  }

  /** Starts all instances and waits until they are ready. */
  void start() throws IOException {
    for (int instance = 0; instance < hosts.size(); instance++) {
      instances.add(launch(instance, RETRY + config(instance)));
    }
    for (int instance = 0; instance < hosts.size(); instance++) {
      awaitReady(instance);
    }
  }

  AuditConfig auditConfig() {
    return target.auditConfig(CLIENT_HOST + ":" + bootstrapPort);
  }

  /** Returns the directory for logs. */
  Path directory() {
    return directory;
  }

  Timeline timeline() {
    return timeline;
  }

  /** Connects to the port of a broker, or to the bootstrap port for 0. Thread-safe. */
  RawKafkaClient connect(int nodeId) throws IOException {
    return target.connect(port(nodeId));
  }

  private int port(int nodeId) {
    return bootstrapPort + nodeId;
  }

  /** Fails unless an instance's management API returns 200. Thread-safe. */
  void managementGet(int instance, String path) throws IOException {
    var _ = ConnectionProbe.httpGet(hosts.get(instance), managementPort, path);
  }

  /** Returns the number of force-closed connections in each drain that a process has logged. */
  List<Long> forcedConnectionsByDrain() {
    return List.copyOf(forcedConnectionsByDrain);
  }

  long failedLoadBalancerAttempts() throws IOException {
    return haProxy == null ? 0 : haProxy.failedConnectionAttempts();
  }

  /** Sends SIGTERM and waits until HAProxy has noticed that the instance is not ready. */
  void beginShutdownDelay(int instance) throws InterruptedException {
    instances.get(instance).signal("TERM");
    Objects.requireNonNull(haProxy).awaitUnready(instance);
  }

  /** Stops an instance with a signal and replaces it. */
  void replace(int instance, String signal) throws IOException, InterruptedException {
    var old = instances.get(instance);
    timeline.add("sending SIG" + signal + " to " + logFiles.get(old));
    old.signal(signal);
    int status = awaitExit(old);
    if (signal.equals("TERM")) {
      assertThat(status).as("exit status after SIGTERM").isZero();
    }
    instances.set(instance, launch(instance, RETRY + config(instance)));
    awaitReady(instance);
  }

  /** Replaces the first instance with {@code --take-over}. */
  void takeOver() throws IOException, InterruptedException {
    var next = launch(0, RETRY + config(0), "--take-over");
    var old = instances.set(0, next);
    await("either process to exit")
        .atMost(PROCESS_TIMEOUT)
        .until(() -> old.exitsWithin(Duration.ZERO) || next.exitsWithin(Duration.ZERO));
    assertThat(next.exitsWithin(Duration.ZERO)).as("take-over failed: %s", next.output()).isFalse();
    assertThat(awaitExit(old)).as("exit status of the old process").isZero();
    awaitReady(0);
  }

  /**
   * Attempts a take-over with a valid configuration that needs one more port, which is in use. The
   * new process therefore fails only when it binds its ports.
   */
  void failTakeOver() throws IOException, InterruptedException {
    int usedPort = FreePorts.allocateRange(BROKERS + 1);
    try (var _ = new ServerSocket(usedPort, 1, InetAddress.getByName(hosts.getFirst()))) {
      var next =
          launch(
              0, withChecksum(config(0) + virtualCluster("payments", 0, usedPort)), "--take-over");
      next.awaitExit();
      assertThat(next.output()).contains(String.valueOf(usedPort), "in use");
      assertThat(awaitExit(next)).as("exit status of the failed take-over").isNotZero();
    }
    assertThat(instances.getFirst().exitsWithin(Duration.ZERO)).as("old process exited").isFalse();
    awaitReady(0);
  }

  private String config(int instance) {
    var delay = shutdownDelay.isZero() ? "0s" : shutdownDelay.toMillis() + "ms";
    return """
        management: { bindAddress: %s, port: %d }
        shutdown: { delay: %s }
        network: { proxy: { shutdownTimeout: 10m } }
        virtualClusters:
        """
            .formatted(hosts.get(instance), managementPort, delay)
        + virtualCluster("orders", instance, bootstrapPort);
  }

  private String virtualCluster(String name, int instance, int port) {
    return """
          - name: %s
            drainTimeout: 10m
            reconnectWait: 1s
            targetCluster: %s
            gateways:
              - name: shared
                portIdentifiesNode:
                  bootstrapAddress: "%s:%d"
                  bindAddress: %s
                  nodeIdRanges: [{ name: brokers, start: 1, end: %d }]
                %s
                %s
        """
        .formatted(
            name,
            target.targetClusterYaml(),
            CLIENT_HOST,
            port,
            hosts.get(instance),
            BROKERS,
            target.gatewayTlsYaml(),
            haProxy == null
                ? ""
                : "proxyProtocol: { mode: required, trustedSenders: [ " + CLIENT_HOST + " ] }");
  }

  private SluiceProcess launch(int instance, String config, String... options) throws IOException {
    var name = "process-%03d-instance-%d".formatted(++processCount, instance + 1);
    var file = Files.writeString(directory.resolve(name + ".yaml"), config);
    var arguments =
        new ArrayList<>(List.of("proxy", "-c", file.toString(), "--log-format", "json"));
    arguments.addAll(List.of(options));
    timeline.add("starting " + name + " " + String.join(" ", options));
    var process = SluiceProcess.start(arguments.toArray(String[]::new));
    logFiles.put(process, Path.of(name + ".log"));
    return process;
  }

  private void awaitReady(int instance) {
    var process = instances.get(instance);
    await("instance " + (instance + 1) + " to be ready")
        .atMost(PROCESS_TIMEOUT)
        .pollInterval(Duration.ofMillis(50))
        .failFast(
            () -> assertThat(process.exitsWithin(Duration.ZERO)).as(process::output).isFalse())
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> managementGet(instance, "/readyz"));
    if (haProxy != null) {
      haProxy.awaitUp(instance);
    }
    timeline.add("instance " + (instance + 1) + " is ready");
  }

  private int awaitExit(SluiceProcess process) throws IOException, InterruptedException {
    int status = process.awaitExit(PROCESS_TIMEOUT);
    timeline.add(logFiles.get(process) + " exited with status " + status);
    for (var line : process.output().lines().toList()) {
      if (line.startsWith("{") && line.contains("Drained virtual cluster orders")) {
        var report = JSON.readTree(line);
        timeline.add(line);
        forcedConnectionsByDrain.add(Long.parseLong(report.findPath("forceClosed").asText()));
      }
    }
    saveLogAndClose(process);
    return status;
  }

  private void saveLogAndClose(SluiceProcess process) throws IOException {
    try (process) {
      Files.writeString(directory.resolve(logFiles.remove(process)), process.output());
    }
  }

  @Override
  public void close() throws IOException {
    try (timeline;
        var _ = haProxy) {
      for (var process : List.copyOf(logFiles.keySet())) {
        saveLogAndClose(process);
      }
    }
  }
}
