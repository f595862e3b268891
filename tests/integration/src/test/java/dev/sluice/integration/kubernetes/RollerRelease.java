// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.PodRollTestHarness;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.roller.kubernetes.HelmChart;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.Pod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;

/** A release of the roller's chart with the eviction webhook and a management token. */
final class RollerRelease {

  /** The start of the line that {@code kubectl drain} prints when the webhook denies. */
  static final String DENIAL =
      "(will retry after 5s): admission webhook \"evictions.sluice.dev\" denied the request:"
          + " Cannot evict pod ";

  static final String TOKEN = "secret-token";
  static final int PORT = 9191;

  private static final String NAME = HelmChart.ROLLER.chartName();

  private final TestKubernetes kubernetes;
  private final Path dir;
  private Path chart = HelmChart.ROLLER.dir();

  /** Creates the Secrets that every release needs. */
  RollerRelease(TestKubernetes kubernetes, Path dir) {
    this.kubernetes = kubernetes;
    this.dir = dir;
    var authority = TestCertificateAuthority.create("webhook");
    var certificate = authority.issue(NAME, "dns:" + NAME + ".kafka.svc");
    authority.root().writeCertificateChain(dir.resolve("webhook-ca.crt"));
    kubernetes.writeSecret(
        "webhook",
        Map.of("tls.crt", certificate.toPem(), "tls.key", certificate.privateKeyToPem()));
    kubernetes.writeSecret("roller-token", Map.of("token", TOKEN));
  }

  /** Installs or upgrades the release with the user {@code roller}, and merges in more values. */
  void apply(KafkaStatefulSets kafka, String values) throws IOException {
    kubernetes.writeSecret(
        "roller-credentials",
        Map.of(
            "client.properties", kafka.clientProperties("roller"),
            "canary.properties", kafka.clientProperties("orders-1"),
            "controller.properties", "security.protocol=PLAINTEXT"));
    apply(
        """
        secretMounts: { kafka: roller-credentials }
        config:
          platform: { kubernetes: { pods: %s } }
          kafka:
            bootstrapServers: "%s"
            propertiesFile: /etc/sluice/secrets/kafka/client.properties
            bootstrapControllers: "%s"
            controllerPropertiesFile: /etc/sluice/secrets/kafka/controller.properties
          policy: { minReadyTime: 500ms }
        """
            .formatted(
                kafka.rollConfigPods(),
                KafkaStatefulSets.SECURE_SERVERS,
                KafkaStatefulSets.CONTROLLER_SERVERS),
        values);
  }

  /** Replaces the release with a new installation of an earlier chart. */
  void reinstall(Path earlierChart, KafkaStatefulSets kafka, String values) throws IOException {
    kubernetes.helm("uninstall", NAME);
    chart = earlierChart;
    try {
      apply(kafka, values);
    } finally {
      chart = HelmChart.ROLLER.dir();
    }
  }

  /** Installs or upgrades the release, and waits until only its new pods remain. */
  void apply(String... valuesFiles) throws IOException {
    var arguments =
        new ArrayList<>(
            List.of(
                "upgrade",
                "--install",
                "--wait",
                NAME,
                chart.toString(),
                "--set=image.repository=localhost/sluice,image.tag=test,tokenSecret=roller-token",
                "--set=webhook.enabled=true,webhook.tls.secretName=webhook",
                "--set-file=webhook.tls.caBundle=" + dir.resolve("webhook-ca.crt")));
    for (String values : valuesFiles) {
      arguments.add(
          "--values=" + Files.writeString(Files.createTempFile(dir, "values", ".yaml"), values));
    }
    kubernetes.helm(arguments.toArray(String[]::new));
    awaitReadyPods();
  }

  List<Pod> awaitReadyPods() {
    var deployment = kubernetes.client().apps().deployments().withName(NAME).require();
    return kubernetes.awaitReadyPods(
        "app.kubernetes.io/name=" + NAME, deployment.getSpec().getReplicas());
  }

  private List<Pod> pods() {
    return kubernetes.client().pods().withLabel("app.kubernetes.io/name", NAME).list().getItems();
  }

  /** Waits until a pod holds the Lease, and returns it. */
  Pod awaitLeader() {
    return await("a roller holds the lease")
        .atMost(Duration.ofMinutes(5))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () -> {
              String holder = PodRollTestHarness.leaseHolder(kubernetes);
              return pods().stream()
                  .filter(TestKubernetes::isReady)
                  .filter(pod -> holder.contains(pod.getMetadata().getName()))
                  .findFirst();
            },
            Optional::isPresent)
        .orElseThrow();
  }

  /** Returns the body of a response from the pod that holds the Lease. */
  String get(String path) throws Exception {
    return PodHttp.get(awaitLeader(), PORT, path, TOKEN).body();
  }

  /** Returns the logs of every pod that the release has had. */
  String logs() {
    return kubernetes.podNames().stream()
        .filter(pod -> pod.startsWith(NAME))
        .map(kubernetes::logs)
        .collect(Collectors.joining("\n"));
  }

  /** Waits until the leader's status has all the texts, and returns the status. */
  String awaitStatus(String... texts) {
    var status = new AtomicReference<>("");
    eventually(
        () -> {
          status.set(get("/readyz"));
          assertThat(status.get()).contains(texts);
        });
    return status.get();
  }

  /**
   * Waits until the roller has halted, and returns the latest Event's message that has the text.
   */
  String awaitHalt(String text) {
    awaitStatus("halted: ", text);
    eventually(() -> assertThat(haltMessages()).anyMatch(message -> message.contains(text)));
    return haltMessages().stream().filter(message -> message.contains(text)).toList().getLast();
  }

  List<String> haltMessages() {
    return eventMessages("RollHalted");
  }

  List<String> eventMessages(String reason) {
    var events = kubernetes.client().v1().events().withField("reason", reason).list().getItems();
    return events.stream().map(Event::getMessage).toList();
  }

  /** Runs the quoted kubectl command of a message whose arguments begin with the expression. */
  void runCommandIn(String message, String start) {
    var command = Pattern.compile("'kubectl (" + start + "[^']*)'").matcher(message);
    assertThat(command.find()).as(message).isTrue();
    kubernetes.kubectl(command.group(1).split(" ", -1));
  }

  /** Waits until an assertion holds. A request may fail while the leader changes. */
  void eventually(ThrowingRunnable assertion) {
    try {
      await()
          .atMost(Duration.ofMinutes(5))
          .pollInterval(Duration.ofSeconds(1))
          .ignoreExceptionsInstanceOf(IOException.class)
          .untilAsserted(assertion);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage() + "\n" + logs() + kubernetes.describePods(), e);
    }
  }
}
