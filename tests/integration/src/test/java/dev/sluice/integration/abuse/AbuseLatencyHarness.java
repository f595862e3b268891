package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import dev.sluice.localcluster.TestCertificateAuthority;
import dev.sluice.protocol.Endpoint;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Runs a proxy process on a dedicated CPU, so that latency changes can be attributed to the proxy.
 *
 * <p>The measured clients and their broker share a second CPU. The abusive client and the brokers
 * that it targets run on that CPU at idle priority.
 */
final class AbuseLatencyHarness implements AutoCloseable {

  private static final String PROXY_CPU = "1";
  private static final String SHARED_CPU = "0";
  private static final int NODES = 1;
  private static final int GATEWAYS = 5;

  /** One bootstrap port and one port per node. */
  private static final int PORTS_PER_GATEWAY = 1 + NODES;

  private final LocalCluster kafka = startCluster();
  private final LocalCluster abusedKafka = startCluster();
  private final AbuseWorkerProcess abuseWorker = new AbuseWorkerProcess();
  private final LargeTopic largeTopic = new LargeTopic(abusedKafka);
  private final Endpoint closedEndpoint = new Endpoint("127.0.0.1", FreePorts.allocate());
  private final int port = FreePorts.allocateRange(GATEWAYS * PORTS_PER_GATEWAY + 1);
  private final HttpClient http = HttpClient.newHttpClient();
  private final SluiceProcess proxy;

  /**
   * Starts the processes and waits until the proxy is ready.
   *
   * @param dir the directory for the proxy's configuration and keys
   */
  AbuseLatencyHarness(Path dir) throws Exception {
    long testPid = ProcessHandle.current().pid();
    CpuScheduling.setAffinity(testPid, SHARED_CPU);
    CpuScheduling.setAffinity(kafka.node(1).pid(), SHARED_CPU);
    CpuScheduling.setAffinity(abusedKafka.node(1).pid(), SHARED_CPU);
    CpuScheduling.setIdlePriority(abusedKafka.node(1).pid());
    CpuScheduling.setAffinity(abuseWorker.pid(), SHARED_CPU);
    CpuScheduling.setIdlePriority(abuseWorker.pid());
    proxy =
        SluiceProcess.start(
            Subprocess.findOnPath("taskset").orElseThrow(),
            "-c",
            PROXY_CPU,
            SluiceProcess.home().resolve("bin").resolve("sluice").toString(),
            "proxy",
            "-c",
            Files.writeString(dir.resolve("proxy.yaml"), proxyYaml(dir)).toString());
    try {
      await()
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptions() // The management port may not be bound yet.
          .untilAsserted(() -> assertThat(get("/readyz")).contains("\"ready\":true"));
    } catch (ConditionTimeoutException e) {
      var output = proxy.output();
      close();
      throw new AssertionError("The proxy did not become ready. Output: " + output, e);
    }
  }

  private static LocalCluster startCluster() throws InterruptedException {
    return LocalCluster.start(LocalClusterConfig.combined(NODES));
  }

  private String proxyYaml(Path dir) {
    var certificate = TestCertificateAuthority.create("abuse").issue("gateway", "ip:127.0.0.1");
    var tls =
        "        tls: { key: { certificateFile: %s, privateKeyFile: %s } }\n"
            .formatted(
                certificate.writeCertificateChain(dir.resolve("gateway.crt")),
                certificate.writePrivateKey(dir.resolve("gateway.key")));
    var limits =
        "limits: { maxFrameSize: 40MiB, maxConnections: %d, maxInFlightRequests: 16 }"
            .formatted(AbuseTestHarness.MAX_CONNECTIONS);
    return """
    management: { port: %d }
    network:
      proxy:
        authenticationTimeout: 5s
        partialFrameTimeout: 5s
        connectTimeout: 5s
        tlsHandshakeTimeout: 5s
    virtualClusters:
    """
            .formatted(port + GATEWAYS * PORTS_PER_GATEWAY)
        + virtualClusterYaml("healthy", kafka.bootstrapServers(), 0, "")
        + virtualClusterYaml("abused", abusedKafka.bootstrapServers(), 1, limits)
        + virtualClusterYaml("faulty", abuseWorker.faultyBroker().toString(), 2, limits)
        + virtualClusterYaml("unreachable", closedEndpoint.toString(), 3, limits)
        + virtualClusterYaml("secured", abusedKafka.bootstrapServers(), 4, limits)
        + tls;
  }

  private String virtualClusterYaml(
      String name, String bootstrapServers, int index, String extraYaml) {
    return """
      - name: %s
        targetCluster: { bootstrapServers: "%s" }
        %s
        gateways:
          - name: local
            portIdentifiesNode:
              bootstrapAddress: "%s"
              bindAddress: 127.0.0.1
              nodeIdRanges: [ { name: all, start: 1, end: 1 } ]
    """
        .formatted(name, bootstrapServers, extraYaml, gateway(index));
  }

  private Endpoint gateway(int index) {
    return new Endpoint("127.0.0.1", port + index * PORTS_PER_GATEWAY);
  }

  private String get(String path) throws IOException, InterruptedException {
    var uri = URI.create("http://127.0.0.1:" + (port + GATEWAYS * PORTS_PER_GATEWAY) + path);
    return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
  }

  long proxyPid() {
    return proxy.pid();
  }

  /** Returns the address of the virtual cluster that is not abused. */
  String bootstrapServers() {
    return gateway(0).toString();
  }

  /** Gives real-time priority to the measured clients and their broker. */
  void prioritizeMeasuredThreads() throws InterruptedException, IOException {
    var gcThreads = new String[] {"VM Thread", "GC Thread"};
    CpuScheduling.setRealtimePriority(
        ProcessHandle.current().pid(), "latency-probe", "kafka-producer-");
    CpuScheduling.setRealtimePriority(kafka.node(1).pid(), "data-plane-");
    CpuScheduling.setRealtimePriority(ProcessHandle.current().pid(), gcThreads);
    CpuScheduling.setRealtimePriority(kafka.node(1).pid(), gcThreads);
  }

  AbuseWorkerProcess abuseWorker() {
    return abuseWorker;
  }

  AbuseTargets proxiedTargets() {
    var endpoint = gateway(1);
    return new AbuseTargets(
        endpoint,
        gateway(4),
        gateway(2),
        gateway(3),
        new Endpoint(endpoint.host(), endpoint.port() + largeTopic.leaderId()),
        largeTopic.name());
  }

  /** Returns targets that bypass the proxy, for the control measurement. */
  AbuseTargets directTargets() {
    var endpoint = EmbeddedProxy.parseEndpoints(abusedKafka.bootstrapServers()).getFirst();
    return new AbuseTargets(
        endpoint,
        endpoint,
        abuseWorker.faultyBroker(),
        closedEndpoint,
        endpoint,
        largeTopic.name());
  }

  void awaitAbusiveConnectionsClosed() {
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(get("/metrics").lines())
                    .filteredOn(line -> line.startsWith("sluice_client_connections{"))
                    .filteredOn(line -> !line.contains("\"healthy\""))
                    .hasSize(GATEWAYS - 1)
                    .allMatch(line -> line.endsWith(" 0.0")));
  }

  @Override
  public void close() throws IOException {
    try (kafka;
        abusedKafka;
        http;
        proxy;
        abuseWorker;
        largeTopic) {
      CpuScheduling.setAffinity(
          // Unpin the test JVM.
          ProcessHandle.current().pid(), SHARED_CPU + "," + PROXY_CPU);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
