package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.integration.availability.HaProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.protocol.Endpoint;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The proxy processes of the virtual cluster {@code orders}: one, or two behind HAProxy or a relay.
 */
final class SwitchoverInstances implements AutoCloseable {

  private static final String CLIENT_HOST = "127.0.0.1";
  private static final int LAST_BROKER_ID = 4;

  private final int port = FreePorts.allocateRange(LAST_BROKER_ID + 2);
  private final int managementPort = port + LAST_BROKER_ID + 1;
  private final SwitchoverLab lab;
  private final String prefix;
  private final Path dir;
  private final List<String> hosts;
  private final List<Upstream> history = new ArrayList<>();
  private final @Nullable HaProxy haProxy;
  private final @Nullable ResponseDroppingRelay relay;

  /** The latest process of each instance. */
  private final Map<Integer, SluiceProcess> processes = new ConcurrentHashMap<>();

  /**
   * Configures the instances for the source, without starting them.
   *
   * @param prefix the tenant's prefix, or empty for the whole cluster
   */
  SwitchoverInstances(SwitchoverLab lab, Layout layout, String prefix, Path dir)
      throws IOException {
    assumeTrue(
        layout != Layout.BEHIND_HAPROXY || HaProxy.executable().isPresent(),
        "HAProxy is not installed");
    this.lab = lab;
    this.prefix = prefix;
    this.dir = Files.createDirectories(dir);
    hosts = layout == Layout.ONE ? List.of(CLIENT_HOST) : HaProxy.SERVERS;
    haProxy =
        layout == Layout.BEHIND_HAPROXY
            ? new HaProxy(port, port + LAST_BROKER_ID, managementPort, dir)
            : null;
    relay =
        layout == Layout.BEHIND_RELAY
            ? new ResponseDroppingRelay(port, LAST_BROKER_ID + 1, hosts.getFirst(), port)
            : null;
    configure(lab.source(), "");
  }

  /** How many instances there are, and what is in front of them. */
  enum Layout {
    ONE,
    BEHIND_HAPROXY,
    BEHIND_RELAY
  }

  ResponseDroppingRelay relay() {
    return Objects.requireNonNull(relay);
  }

  /** Returns another way to the first instance's management API, which the caller must close. */
  ResponseDroppingRelay relayManagementApi(int listenPort) throws IOException {
    return new ResponseDroppingRelay(listenPort, 1, hosts.getFirst(), managementPort);
  }

  String bootstrapServers() {
    return CLIENT_HOST + ":" + port;
  }

  Endpoint bootstrap() {
    return new Endpoint(CLIENT_HOST, port);
  }

  List<String> managementUrls() {
    return hosts.stream().map(host -> "http://" + host + ":" + managementPort).toList();
  }

  /** Writes the configuration files, with one more line for the virtual cluster. */
  void configure(LocalCluster upstream, String line) throws IOException {
    configure(new Upstream(lab.upstreamYaml(upstream), line));
  }

  /** The value of {@code targetCluster}, and one more line for the virtual cluster. */
  record Upstream(String targetCluster, String line) {}

  /** Returns every configuration so far, ending with the current one. */
  List<Upstream> history() {
    return List.copyOf(history);
  }

  void configure(Upstream upstream) throws IOException {
    history.add(upstream);
    for (int instance = 0; instance < hosts.size(); instance++) {
      Files.writeString(
          configFile(instance),
          """
          management: { bindAddress: %s, port: %d }
          reload: { watch: false }
          %s
          virtualClusters:
            - name: orders
              filters: [ %s ]
              targetCluster: %s
              %s
              gateways:
                - name: shared
                  portIdentifiesNode:
                    bootstrapAddress: "%s"
                    bindAddress: %s
                    nodeIdRanges: [ { name: brokers, start: 1, end: %d } ]
                  %s
                  %s
          """
              .formatted(
                  hosts.get(instance),
                  managementPort,
                  prefix.isEmpty()
                      ? ""
                      : "filterDefinitions: [ { name: tenant, type: TopicPrefix, config: { prefix: '%s' } } ]"
                          .formatted(prefix),
                  prefix.isEmpty() ? "" : "tenant",
                  upstream.targetCluster(),
                  upstream.line(),
                  bootstrapServers(),
                  hosts.get(instance),
                  LAST_BROKER_ID,
                  lab.gatewayTlsYaml(),
                  haProxy == null
                      ? ""
                      : "proxyProtocol: { mode: required, trustedSenders: [ "
                          + CLIENT_HOST
                          + " ] }"));
    }
  }

  private Path configFile(int instance) {
    return dir.resolve("instance-" + (instance + 1) + ".yaml");
  }

  /** Starts the instances that are not running, and waits until all are ready. */
  void start() throws Exception {
    for (int instance = 0; instance < hosts.size(); instance++) {
      var previous = processes.get(instance);
      if (previous == null || previous.exitsWithin(Duration.ZERO)) {
        saveLogAndClose(instance);
        processes.put(
            instance, SluiceProcess.start("proxy", "-c", configFile(instance).toString()));
      }
    }
    for (int instance = 0; instance < hosts.size(); instance++) {
      var process = process(instance);
      try (var client = client(instance)) {
        await("instance " + (instance + 1) + " to be ready")
            .atMost(JavaClients.TIMEOUT)
            .failFast(
                () -> assertThat(process.exitsWithin(Duration.ZERO)).as(process::output).isFalse())
            .until(() -> isReady(client));
      }
      if (haProxy != null) {
        haProxy.awaitUp(instance);
      }
    }
  }

  private static boolean isReady(ManagementClient client) throws InterruptedException {
    try {
      return client
          .get("/api/v1/virtual-clusters/orders")
          .at("/reason/code")
          .asText()
          .equals("serving");
    } catch (CommandFailedException _) {
      return false;
    }
  }

  void stop(int instance) throws InterruptedException {
    process(instance).signal("TERM");
    assertThat(process(instance).awaitExit()).as("exit status after SIGTERM").isZero();
  }

  /** Thread-safe. */
  void kill(int instance) {
    process(instance).kill();
  }

  /** Reloads each instance, which must keep all its connections. */
  void reload() throws InterruptedException {
    for (int instance = 0; instance < hosts.size(); instance++) {
      try (var client = client(instance)) {
        var result = client.postForOutcome("/api/v1/reload", "");
        assertThat(result.path("outcome").asText()).as(result::toString).isEqualTo("applied");
        assertThat(result.toString()).doesNotContain("must reconnect");
      }
    }
  }

  /** Returns the outcome of a reload of the first instance, as JSON. */
  String tryReload() throws InterruptedException {
    try (var client = client(0)) {
      return client.postForOutcome("/api/v1/reload", "").toString();
    }
  }

  /**
   * Starts the first instance, and returns its output once it has exited, refuses its clients or
   * serves.
   */
  String tryStart() throws Exception {
    saveLogAndClose(0);
    var process = SluiceProcess.start("proxy", "-c", configFile(0).toString());
    processes.put(0, process);
    try (var client = client(0)) {
      await()
          .atMost(JavaClients.TIMEOUT)
          .until(
              () ->
                  process.exitsWithin(Duration.ZERO)
                      || process.output().contains("Refusing all clients")
                      || isReady(client));
    }
    return process.output();
  }

  boolean isServing(int instance) throws InterruptedException {
    try (var client = client(instance)) {
      return isReady(client);
    }
  }

  String output(int instance) {
    return process(instance).output();
  }

  /** Returns the cluster that each instance says it serves. */
  List<String> serving() throws InterruptedException {
    var sides = new ArrayList<String>();
    for (int instance = 0; instance < hosts.size(); instance++) {
      try (var client = client(instance)) {
        sides.add(client.get("/api/v1/virtual-clusters/orders").at("/switchover/serving").asText());
      }
    }
    return sides;
  }

  private ManagementClient client(int instance) {
    return new ManagementClient(URI.create(managementUrls().get(instance)), Optional.empty());
  }

  private SluiceProcess process(int instance) {
    return Objects.requireNonNull(processes.get(instance));
  }

  private void saveLogAndClose(int instance) throws IOException {
    try (var process = processes.remove(instance)) {
      if (process != null) {
        Files.writeString(
            dir.resolve("instance-" + (instance + 1) + ".log"),
            process.output(),
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (var _ = haProxy;
        var _ = relay) {
      for (int instance = 0; instance < hosts.size(); instance++) {
        saveLogAndClose(instance);
      }
    }
  }
}
