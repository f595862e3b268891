package dev.sluice.integration.kubernetes;

import static dev.sluice.kubernetes.HelmChart.PROXY;
import static dev.sluice.kubernetes.HelmChart.ROLLER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.LoopbackResolverProvider;
import dev.sluice.integration.fixture.PodImages;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.kubernetes.HelmChart;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import dev.sluice.localcluster.TestCertificateAuthority;
import io.fabric8.kubernetes.api.model.Pod;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
@ExtendWith(SharedClusterExtension.class)
class HelmInstallIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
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
    assertThat(helm("install", PROXY, values)).contains("kafka: " + PROXY_HOST + ":9192");
    var topic = new JavaClients(kafka.bootstrapServers()).createTopic();
    var pods = awaitPods(PROXY);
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
          PROXY,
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
    var upgraded = awaitPods(PROXY);
    assertThat(names(upgraded)).isEqualTo(names(pods));
    assertThat(upgraded)
        .allMatch(pod -> pod.getStatus().getContainerStatuses().getFirst().getRestartCount() == 0);
  }

  @Test
  @Tag("acceptance")
  void shouldServeTlsFromSecretAndReplacePodsForStartupSetting(LocalCluster kafka)
      throws Exception {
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
          network: { proxy: { shutdownTimeout: 5s, workerThreadCount: %d } }
          virtualClusters:
            - name: orders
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
    helm("install", PROXY, values.formatted(2, kafka.bootstrapServers()), "--wait");
    var pods = awaitPods(PROXY);
    assertRequiresToken(pods.getFirst(), 9190);
    var topic = new JavaClients(kafka.bootstrapServers()).createTopic();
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
      helm("upgrade", PROXY, values.formatted(1, kafka.bootstrapServers()), "--wait");

      assertThat(names(awaitPods(PROXY))).doesNotContainAnyElementsOf(names(pods));
      assertThat(names(pods))
          .allSatisfy(pod -> assertThat(kubernetes.logs(pod)).contains("Drained virtual cluster"));
      JavaClients.produce(producer, topic, 30);
      consumer.subscribe(List.of(topic));
      assertThat(JavaClients.consume(consumer, 60)).hasSize(60);
    }
  }

  @Test
  @Tag("acceptance")
  void shouldRestartAnnotatedPodWithRenderedConfigAndServiceAccount() throws Exception {
    try (var kafka = LocalCluster.start(LocalClusterConfig.combined(3))) {
      var kafkaPods = KafkaStatefulSets.create(kubernetes, kafka);
      createTokenSecret();
      kubernetes.kubectl(
          "create", "secret", "generic", "client", "--from-literal=properties=client.id=roller");
      enforcePodSecurity();
      helm(
          "install",
          ROLLER,
          """
          tokenSecret: api
          secretMounts: { kafka: client }
          config:
            platform: { kubernetes: { pods: %s } }
            kafka: { bootstrapServers: "%s", propertiesFile: /etc/sluice/secrets/kafka/properties }
          """
              .formatted(kafkaPods.rollConfigPods(), kafka.bootstrapServers()),
          "--wait");
      var rollers = awaitPods(ROLLER);
      assertRequiresToken(rollers.getFirst(), 9191);
      // The Kafka pods have no security context.
      relaxPodSecurity();

      kubernetes.kubectl("annotate", "pod", "combined-1", "sluice.dev/restart=new disk");

      await("the roller has restarted the pod")
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(kubernetes.creationCount("combined-1"))
                      .as(() -> names(rollers).stream().map(kubernetes::logs).toList().toString())
                      .isEqualTo(2));
      kafkaPods.awaitReady();
      assertThat(kubernetes.kubectl("get", "event", "--field-selector=source=sluice"))
          .contains("combined-1", "new disk");
      assertThat(kafkaPods.names()).extracting(kubernetes::creationCount).containsExactly(1, 2, 1);
      // Reading nodes is optional and needs a ClusterRole.
      assertThat(names(rollers))
          .allSatisfy(
              pod ->
                  assertThat(kubernetes.logs(pod))
                      .doesNotContainPattern("Missing permission to (?!get nodes)"));
    }
  }

  private String helm(String command, HelmChart chart, String values, String... options)
      throws Exception {
    var file = Files.writeString(dir.resolve("values.yaml"), values);
    var arguments =
        new ArrayList<>(
            List.of(command, chart.chartName(), chart.dir().toString(), "--values=" + file));
    arguments.addAll(List.of(options));
    return kubernetes.helm(arguments.toArray(String[]::new));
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

  private List<Pod> awaitPods(HelmChart chart) {
    return kubernetes.awaitReadyPods("app.kubernetes.io/name=" + chart.chartName(), 2);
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
