package dev.sluice.integration.kubernetes;

import static dev.sluice.kubernetes.HelmChart.PROXY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.LoopbackResolverProvider;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.PodImages;
import dev.sluice.integration.fixture.PodRollTestHarness;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import io.fabric8.kubernetes.api.model.Pod;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs the charts on a real API server, in a namespace that enforces the restricted Pod
 * Security Standard, and runs the pods that they define.
 */
@RequiresKubernetes
@Tag("integration")
@ExtendWith(SharedClusterExtension.class)
class ProxyChartIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(8);
  private static final String POD_SECURITY = "pod-security.kubernetes.io/enforce";
  private static final String PROXY_HOST = "sluice-proxy.kafka.svc";
  private static final String TOKEN = "secret-token";

  @TempDir private Path dir;
  private TestKubernetes kubernetes;

  @BeforeEach
  void setUp() throws Exception {
    kubernetes = TestKubernetes.start(3);
    kubernetes.registerImage("sluice", PodImages.sluice());
  }

  @AfterEach
  void tearDown() {
    try (var _ = kubernetes) {
      relaxPodSecurity();
    }
  }

  @Test
  void shouldProxyWithDefaultValuesAndReloadOnUpgrade(LocalCluster kafka) throws Exception {
    enforcePodSecurity();
    var values = "bootstrapServers: '%s'\n".formatted(kafka.bootstrapServers());
    assertThat(helm("install", values)).contains("kafka: " + PROXY_HOST + ":9192");
    var topic = new JavaClients(kafka.bootstrapServers()).createTopic();
    var pods = awaitProxyPods();
    var clients = exposeProxy(PROXY_HOST);

    try (var admin = clients.admin();
        var producer = clients.producer(Map.of());
        var consumer = clients.consumer(topic, Map.of())) {
      assertThat(JavaClients.getResult(admin.describeCluster().nodes()))
          .extracting(Node::host)
          .containsOnly(PROXY_HOST);
      JavaClients.produce(producer, topic, 30);
      consumer.subscribe(List.of(topic));
      assertThat(JavaClients.consume(consumer, 30)).hasSize(30).doesNotHaveDuplicates();

      helm(
          "upgrade",
          values
              + """
              config:
                filterDefinitions: [ { name: keys, type: ProduceValidation, config: { keyRequired: true } } ]
                defaultFilters: [ keys ]
              """);

      for (var pod : pods) {
        await("the pod has reloaded")
            .atMost(TIMEOUT)
            .untilAsserted(
                () ->
                    assertThat(get(pod, 9190, "/api/v1/reloads/last", "").body())
                        .contains("\"applied\""));
      }
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>(topic, "no key")).get())
          .hasCauseInstanceOf(InvalidRecordException.class);
    }
    var upgraded = awaitProxyPods();
    assertThat(names(upgraded)).isEqualTo(names(pods));
    assertThat(upgraded)
        .allMatch(pod -> pod.getStatus().getContainerStatuses().getFirst().getRestartCount() == 0);
  }

  @Test
  @Tag("acceptance")
  void shouldServeTlsFromSecretAndReplacePodsForStartupSetting() throws Exception {
    try (var kafka = LocalCluster.start(LocalClusterConfig.combined(1))) {
      assertServesTlsAndReplacesPods(kafka);
    }
  }

  private void assertServesTlsAndReplacesPods(LocalCluster kafka) throws Exception {
    enforcePodSecurity();
    var authority = TestCertificateAuthority.create("ca");
    var certificate = authority.issue("proxy", "dns:orders.example");
    kubernetes.kubectl(
        "create",
        "secret",
        "tls",
        "proxy-tls",
        "--cert=" + certificate.writeCertificateChain(dir.resolve("tls.crt")),
        "--key=" + certificate.writePrivateKey(dir.resolve("tls.key")));
    createTokenSecret();
    var values =
        """
        tokenSecret: api
        secretMounts: { tls: proxy-tls }
        config:
          shutdown: { delay: 1s }
          network: { proxy: { shutdownTimeout: 2m, workerThreadCount: %d } }
          virtualClusters:
            - name: orders
              drainTimeout: 1m
              targetCluster: { bootstrapServers: "%s" }
              gateways:
                - name: service
                  portIdentifiesNode:
                    bootstrapAddress: orders.example:9192
                    bindAddress: 0.0.0.0
                    nodeIdRanges: [ { name: brokers, start: 0, end: 5 } ]
                  tls:
                    key:
                      certificateFile: /etc/sluice/secrets/tls/tls.crt
                      privateKeyFile: /etc/sluice/secrets/tls/tls.key
        """;
    helm("install", values.formatted(2, kafka.bootstrapServers()));
    var pods = awaitProxyPods();
    assertRequiresToken(pods.getFirst(), 9190);
    var topic = new JavaClients(kafka.bootstrapServers()).createTopic(3, 1);
    var clients = exposeProxy("orders.example");
    Map<String, Object> tls =
        Map.of(
            "security.protocol", "SSL",
            "ssl.truststore.type", "PEM",
            "ssl.truststore.location",
                authority.root().writeCertificateChain(dir.resolve("ca.crt")).toString());

    try (var producer = clients.producer(tls);
        var consumer = clients.consumer(topic, tls)) {
      JavaClients.produce(producer, topic, 30);
      helm("upgrade", values.formatted(1, kafka.bootstrapServers()));
      // The chart pauses the rollout for the whole shutdown timeout after each pod.
      String name = PROXY.chartName();
      kubernetes.kubectl("patch", "deployment", name, "-p", "spec: { minReadySeconds: 0 }");
      kubernetes.kubectl("rollout", "status", "deployment", name);

      assertThat(names(awaitProxyPods())).doesNotContainAnyElementsOf(names(pods));
      assertThat(names(pods))
          .allSatisfy(pod -> assertThat(kubernetes.logs(pod)).contains("Drained virtual cluster"));
      JavaClients.produce(producer, topic, 30);
      consumer.subscribe(List.of(topic));
      assertThat(JavaClients.consume(consumer, 60)).hasSize(60);
    }
  }

  @Test
  void shouldRollAndEvictKafkaPodsWithoutDroppingBelowMinIsr() throws Exception {
    try (var kafka = LocalCluster.start(LocalClusterConfig.combined(3))) {
      var kafkaPods = KafkaStatefulSets.create(kubernetes, kafka);
      new JavaClients(kafka.bootstrapServers()).createTopic();
      String roller = installRoller(kafka, kafkaPods);

      try (var monitor = new MinIsrMonitor(kafka)) {
        kafkaPods.updateRevision("two");
        await("the roller has replaced every pod")
            .atMost(TIMEOUT)
            .pollInterval(Duration.ofMillis(500))
            .untilAsserted(
                () ->
                    assertThat(kafkaPods.names())
                        .as(() -> kubernetes.logs(roller))
                        .allMatch(pod -> kafkaPods.isReadyAtRevision(pod, "two")));
        assertThat(kafkaPods.names()).extracting(kubernetes::creationCount).containsOnly(2);
        assertThat(kubernetes.kubectl("get", "event", "--field-selector=source=sluice"))
            .contains(kafkaPods.names())
            .contains("revision changed from");

        // The first evicted pod stays down for as long as all nodes are cordoned.
        kubernetes.kubectl("cordon", "node-1", "node-2", "node-3");
        try (var first = Drain.ofPod(kubernetes, "combined-0")) {
          first.awaitSuccess();
        }
        try (var second = Drain.ofPod(kubernetes, "combined-1")) {
          second.awaitDenial("combined-1", ".*is needed");
          assertThat(kafkaPods.nodeOf("combined-1").isAlive()).isTrue();
          kubernetes.kubectl("uncordon", "node-1", "node-2", "node-3");
          second.awaitSuccess();
          assertThat(second.output()).contains("pod/combined-1 evicted");
        }

        int polls = monitor.pollCount();
        await("a new sample of the ISRs")
            .atMost(TIMEOUT)
            .until(() -> monitor.pollCount() > polls + 1);
        assertThat(monitor.underMinIsrPartitions()).as(() -> kubernetes.logs(roller)).isEmpty();
      }
      // Reading nodes is optional and needs a ClusterRole.
      assertThat(kubernetes.logs(roller))
          .doesNotContainPattern("Missing permission to (?!get nodes)");
    }
  }

  @Test
  @Tag("acceptance")
  void shouldNeitherEvictNorRestartPodWhileRollerOnHostHoldsLock() throws Exception {
    try (var kafka = LocalCluster.start(LocalClusterConfig.combined(3))) {
      var kafkaPods = KafkaStatefulSets.create(kubernetes, kafka);
      String roller = installRoller(kafka, kafkaPods);
      var gate = dir.resolve("gate");

      try (var exec = startBlockingExec(kafka, kafkaPods.nodeOf("combined-0").id(), gate)) {
        await("the command has started")
            .atMost(TIMEOUT)
            .until(() -> Files.exists(gate) || exec.exitsWithin(Duration.ZERO));
        assertThat(gate).as(exec.output()).exists();

        // Every node serves, so nothing but the lock stands in the way.
        try (var drain = Drain.ofPod(kubernetes, "combined-1")) {
          drain.awaitDenial("combined-1", ".*\\block\\b");
        }
        kubernetes.kubectl("uncordon", "node-1", "node-2", "node-3");

        int earlierLog = kubernetes.logs(roller).length();
        kubernetes.kubectl("annotate", "pod", "combined-1", "sluice.dev/restart=new disk");
        await("the roller has found the lock")
            .atMost(TIMEOUT)
            .untilAsserted(
                () ->
                    assertThat(kubernetes.logs(roller).substring(earlierLog))
                        .contains("holds the lock"));
        assertThat(kafkaPods.names()).extracting(kubernetes::creationCount).containsOnly(1);
        assertThat(kafka.statuses()).allMatch(node -> node.alive());

        Files.delete(gate);
        assertThat(exec.awaitExit(TIMEOUT)).as(exec.output()).isEqualTo(3);
      }

      await("the roller has replaced the pod")
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(kafkaPods.names())
                      .as(() -> kubernetes.logs(roller))
                      .extracting(kubernetes::creationCount)
                      .containsExactly(1, 2, 1));
      kafkaPods.awaitReady();
    }
  }

  /**
   * Starts {@code sluice roll exec} without a platform. Its command creates the gate, and fails
   * without touching the node once the gate is deleted.
   */
  private SluiceProcess startBlockingExec(LocalCluster kafka, int nodeId, Path gate)
      throws IOException {
    return SluiceProcess.start(
        "roll",
        "exec",
        "--bootstrap-server=" + kafka.bootstrapServers(),
        "--bootstrap-controller=" + kafka.controllerBootstrapServers(),
        "--state-dir=" + dir.resolve("state"),
        "--node=" + nodeId,
        "--",
        "sh",
        "-c",
        "touch \"$0\"; while [ -e \"$0\" ]; do sleep 0.1; done; exit 7",
        gate.toString());
  }

  /** Installs one replica that rolls and serves the webhook, and returns the name of its pod. */
  private String installRoller(LocalCluster kafka, KafkaStatefulSets kafkaPods) throws Exception {
    createTokenSecret();
    kubernetes.kubectl(
        "create", "secret", "generic", "client", "--from-literal=properties=client.id=roller");
    enforcePodSecurity();
    var values =
        """
        tokenSecret: api
        secretMounts: { kafka: client }
        config:
          platform: { kubernetes: { pods: %s } }
          kafka:
            bootstrapServers: "%s"
            bootstrapControllers: "%s"
            propertiesFile: /etc/sluice/secrets/kafka/properties
        """
            .formatted(
                kafkaPods.rollConfigPods(),
                kafka.bootstrapServers(),
                kafka.controllerBootstrapServers());
    RollerRelease.install(kubernetes, dir, 1, values + PodRollTestHarness.POLICY.indent(2));
    var pod = kubernetes.awaitReadyPods(RollerRelease.SELECTOR, 1).getFirst();
    assertRequiresToken(pod, 9191);
    // The Kafka pods have no security context.
    relaxPodSecurity();
    return pod.getMetadata().getName();
  }

  private String helm(String command, String values) throws Exception {
    var file = Files.writeString(dir.resolve("values.yaml"), values);
    return kubernetes.helm(command, PROXY.chartName(), PROXY.dir().toString(), "--values=" + file);
  }

  private void enforcePodSecurity() {
    kubernetes.kubectl("label", "namespace", "kafka", POD_SECURITY + "=restricted");
    await("a pod without a security context is rejected")
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .untilAsserted(
            () ->
                assertThatThrownBy(
                        () -> kubernetes.kubectl("run", "a", "--image=pause", "--dry-run=server"))
                    .hasMessageContaining("violates PodSecurity"));
  }

  private void relaxPodSecurity() {
    kubernetes.kubectl("label", "namespace", "kafka", POD_SECURITY + "-");
  }

  private void createTokenSecret() {
    kubernetes.kubectl("create", "secret", "generic", "api", "--from-literal=token=" + TOKEN);
  }

  private List<Pod> awaitProxyPods() {
    return kubernetes.awaitReadyPods("app.kubernetes.io/name=" + PROXY.chartName(), 2);
  }

  private JavaClients exposeProxy(String host) throws Exception {
    LoopbackResolverProvider.register(host, kubernetes.exposeService(PROXY.chartName()));
    return new JavaClients(host + ":9192");
  }

  private static List<String> names(List<Pod> pods) {
    return pods.stream().map(pod -> pod.getMetadata().getName()).toList();
  }

  private static void assertRequiresToken(Pod pod, int port) throws Exception {
    assertThat(get(pod, port, "/metrics", "").statusCode()).isEqualTo(401);
    assertThat(get(pod, port, "/metrics", TOKEN).statusCode()).isEqualTo(200);
  }

  private static HttpResponse<String> get(Pod pod, int port, String path, String token)
      throws Exception {
    var uri = URI.create("http://%s:%d%s".formatted(pod.getStatus().getPodIP(), port, path));
    var request = HttpRequest.newBuilder(uri).timeout(TIMEOUT);
    if (!token.isEmpty()) {
      request.header("Authorization", "Bearer " + token);
    }
    try (var client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }
}
