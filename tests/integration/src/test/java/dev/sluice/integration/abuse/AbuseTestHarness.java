// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ApiVersionsRequestData;

/** A proxy process with virtual clusters to abuse, and one whose clients must not notice. */
final class AbuseTestHarness implements AutoCloseable {

  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final String HEALTHY = "healthy";
  private static final int MAX_NODE_ID = 3;
  private static final LoadProfile LOAD = new LoadProfile(20, 200);

  private final int managementPort = FreePorts.allocate();
  private final VirtualCluster healthy;
  private final List<VirtualCluster> abused;
  private final SluiceProcess proxy;

  /**
   * A virtual cluster with a bootstrap port, followed by the port of each broker.
   *
   * @param setting a line of YAML for the virtual cluster
   * @param gatewaySetting a line of YAML for its gateway
   */
  record VirtualCluster(
      String name, String upstream, String setting, String gatewaySetting, int port) {

    VirtualCluster(String name, String upstream, String setting, String gatewaySetting) {
      this(name, upstream, setting, gatewaySetting, FreePorts.allocateRange(MAX_NODE_ID + 1));
    }

    static VirtualCluster healthy(String upstream, String setting) {
      return new VirtualCluster(HEALTHY, upstream, setting, "");
    }

    /** Returns the address of a broker, or the bootstrap address for 0. */
    Endpoint endpoint(int nodeId) {
      return new Endpoint("127.0.0.1", port + nodeId);
    }

    private String yaml() {
      return """
        - name: %s
          targetCluster: { bootstrapServers: "%s" }
          %s
          gateways:
            - name: local
              %s
              portIdentifiesNode:
                bootstrapAddress: "%s"
                nodeIdRanges: [ { name: all, start: 1, end: %d } ]
      """
          .formatted(name, upstream, setting, gatewaySetting, endpoint(0), MAX_NODE_ID);
    }
  }

  /** The abuse, which can call {@code awaitLoad} to let the healthy clients send more records. */
  @FunctionalInterface
  interface Abuse {
    void run(Runnable awaitLoad) throws Exception;
  }

  /**
   * Starts the proxy without waiting for it.
   *
   * @param settings top-level lines of YAML
   */
  AbuseTestHarness(
      Path dir,
      String javaOption,
      String settings,
      VirtualCluster healthy,
      VirtualCluster... abused)
      throws IOException {
    this.healthy = healthy;
    this.abused = List.of(abused);
    var yaml = new StringBuilder("management: { port: " + managementPort + " }\n");
    yaml.append(settings).append("virtualClusters:\n").append(healthy.yaml());
    this.abused.forEach(cluster -> yaml.append(cluster.yaml()));
    proxy =
        SluiceProcess.start(
            Map.of("JAVA_OPTS", System.getenv().getOrDefault("JAVA_OPTS", "") + " " + javaOption),
            "proxy",
            "-c",
            Files.writeString(dir.resolve("proxy.yaml"), yaml).toString());
  }

  /** Audits the healthy virtual cluster during the abuse. */
  void assertNoImpact(Abuse abuse) throws Exception {
    await("the proxy to be ready")
        .atMost(TIMEOUT)
        .failFast(() -> assertThat(proxy.exitsWithin(Duration.ZERO)).as(proxy::output).isFalse())
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> get("/readyz").contains("\"ready\":true"));
    var config =
        AuditConfig.of(healthy.endpoint(0).toString())
            .withClients(ClientSelection.parse("java-idempotent,java-classic"))
            .withLoad(LOAD);
    try (var audit = DeliveryAudits.start(config)) {
      audit.enterPhase(AuditPhase.EVENT);
      abuse.run(
          () -> {
            long target = audit.sentCount() + LOAD.recordsPerSecond();
            await("more records").atMost(TIMEOUT).until(() -> audit.sentCount() >= target);
          });
      ClientImpactAssertions.assertNoClientImpact(audit.finish());
    }
    assertThat(proxy.output()).doesNotContain("OutOfMemoryError", "out of buffer memory");
  }

  void awaitAbusiveConnectionsClosed() {
    for (var cluster : abused) {
      await("the connections of " + cluster.name() + " to close")
          .atMost(TIMEOUT)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(500))
          .until(() -> metric("sluice_client_connections", cluster), count -> count == 0);
    }
  }

  /** Requires Netty's leak detection, which reports a collected buffer at the next allocation. */
  void assertNoBufferLeaks() throws IOException, InterruptedException {
    var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    for (int i = 0; i < 2; i++) {
      var gc = Subprocess.run(List.of(jcmd, Long.toString(proxy.pid()), "GC.run"), "");
      assertThat(gc.exitStatus()).as(gc.output()).isZero();
      try (var client = new RawKafkaClient(healthy.endpoint(0))) {
        var _ = client.sendAndReceive(new ApiVersionsRequestData(), (short) 0);
      }
    }
    assertThat(proxy.output()).doesNotContain("LEAK:");
  }

  /** Returns the sum of a virtual cluster's time series that start with the prefix. */
  double metric(String prefix, VirtualCluster cluster) throws IOException {
    return get("/metrics")
        .lines()
        .filter(line -> line.startsWith(prefix) && line.contains("\"" + cluster.name() + "\""))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  private String get(String path) throws IOException {
    try (var in = URI.create("http://127.0.0.1:" + managementPort + path).toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Override
  public void close() throws IOException {
    try (proxy) {
      System.out.println(proxy.output());
    }
  }
}
