// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A proxy process without Kafka credentials in front of the secured cluster, with TLS on both
 * sides.
 */
final class SecuredProxyProcess implements AutoCloseable {

  /** Configuration changes that keep and that close connections. */
  enum Change {
    BOOTSTRAP_SERVER_ADDED,
    CERTIFICATE,
    LIMITS,
    FILTERS,
    NODE_PORTS,
    BOOTSTRAP_SERVERS_REPLACED
  }

  private final SecuredCluster cluster;
  private final Path directory;
  private final int managementPort = FreePorts.allocateRange(8);
  private final int bootstrapPort = managementPort + 1;
  private final List<String> brokers;

  private String upstream;
  private String clusterIdSetting = "";
  private int maxConnections = 1000;
  private boolean filtered;
  private boolean nodePortsMoved;
  private SluiceProcess process;

  SecuredProxyProcess(SecuredCluster cluster, Path directory) throws IOException {
    this.cluster = cluster;
    this.directory = directory;
    this.brokers = List.of(cluster.bootstrapServers().split(",", -1));
    this.upstream = brokers.getFirst();
    issueCertificate();
    writeConfig();
    this.process = start();
  }

  String bootstrapServers() {
    return "127.0.0.1:" + bootstrapPort;
  }

  void reload(Change change) throws Exception {
    switch (change) {
      case BOOTSTRAP_SERVER_ADDED -> upstream += "," + brokers.get(1);
      case CERTIFICATE -> issueCertificate();
      case LIMITS -> maxConnections++;
      case FILTERS -> filtered = !filtered;
      case NODE_PORTS -> nodePortsMoved = !nodePortsMoved;
      // Aliases, which the proxy accepts without a login only if the cluster ID is pinned.
      case BOOTSTRAP_SERVERS_REPLACED -> {
        upstream = String.join(",", brokers.reversed()).replace("127.0.0.1", "localhost");
        clusterIdSetting = "clusterId: '" + cluster.kafka().clusterId() + "'";
      }
    }
    writeConfig();
    var plan = commandAsJson("reload", "--dry-run").at("/virtualClusters/0");
    var result = commandAsJson("reload");
    assertThat(result.path("outcome").asText()).isEqualTo("applied");
    assertPredicted(plan, result.at("/virtualClusters/0"));
  }

  /** Compares majorities, because clients open and close connections in the meantime. */
  private static void assertPredicted(JsonNode plan, JsonNode result) {
    assertThat(plan.path("message").asText()).startsWith(result.required("message").asText());
    assertThat(plan.findValuesAsText("principal")).contains("app");
    var predicted = plan.at("/impact/connections");
    var actual = result.path("connections");
    assertThat(predicted.path("keep").asInt() > predicted.path("reconnect").asInt())
        .as("most connections are kept: predicted %s, actual %s", predicted, actual)
        .isEqualTo(actual.path("kept").asInt() > actual.path("closed").asInt());
  }

  private JsonNode commandAsJson(String... args) throws Exception {
    var all = Stream.concat(Stream.of(args), Stream.of("-o", "json")).toArray(String[]::new);
    return new ObjectMapper().readTree(command(all));
  }

  /** Runs a management command and returns its output. */
  String command(String... args) throws Exception {
    return RollTestHarness.runSluice(
        Stream.concat(
                Stream.of(args),
                Stream.of("--management-url", "http://127.0.0.1:" + managementPort))
            .toList());
  }

  /** Stops the process with a signal and starts a new one. */
  void restartProcess(String signal) throws Exception {
    process.signal(signal);
    process.awaitExit();
    process.close();
    process = start();
  }

  void awaitServing() {
    process.awaitOutput("serving");
  }

  String output() {
    return process.output();
  }

  private SluiceProcess start() throws IOException {
    return SluiceProcess.start("proxy", "-c", directory.resolve("proxy.yaml").toString());
  }

  private void issueCertificate() {
    var certificate = cluster.authority().issue("gateway-" + UUID.randomUUID(), "ip:127.0.0.1");
    certificate.writeCertificateChain(directory.resolve("gateway.crt"));
    certificate.writePrivateKey(directory.resolve("gateway.key"));
  }

  private void writeConfig() throws IOException {
    Files.writeString(
        directory.resolve("proxy.yaml"),
        """
        management: { port: %d }
        reload: { watch: false }
        network: { proxy: { shutdownTimeout: 60s } }
        filterDefinitions:
          - { name: audit, type: AuditLog, timeout: 60s }
        virtualClusters:
          - name: orders
            targetCluster:
              bootstrapServers: "%s"
              %s
              tls: { trust: { storeFile: '%s' } }
            drainTimeout: 60s
            limits: { maxConnections: %d }
            filters: [%s]
            gateways:
              - name: tls
                portIdentifiesNode:
                  bootstrapAddress: "%s"
                  nodeStartPort: %d
                  nodeIdRanges: [{ name: brokers, start: 1, end: 3 }]
                tls: { key: { certificateFile: gateway.crt, privateKeyFile: gateway.key } }
        """
            .formatted(
                managementPort,
                upstream,
                clusterIdSetting,
                cluster.caCertificate(),
                maxConnections,
                filtered ? "audit" : "",
                bootstrapServers(),
                bootstrapPort + (nodePortsMoved ? 4 : 1)));
  }

  @Override
  public void close() throws IOException {
    process.close();
  }
}
