// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.UnaryOperator;

/** Changes Kafka's StatefulSet with Helm, and waits for the roll with read access only. */
final class Pipeline {
  private static final String NAME = "pipeline";
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private final TestKubernetes kubernetes;
  private final Path chart;
  private final Deque<String> manifests = new ArrayDeque<>();

  /** Makes the existing StatefulSet a Helm release, and grants what the guide lists. */
  Pipeline(TestKubernetes kubernetes, KafkaStatefulSets kafka, Path dir) throws IOException {
    this.kubernetes = kubernetes;
    this.chart = dir.resolve("kafka");
    Files.createDirectories(chart.resolve("templates"));
    Files.writeString(
        chart.resolve("Chart.yaml"), "{ apiVersion: v2, name: kafka, version: 1.0.0 }");
    manifests.add(kafka.initialManifest());
    upgrade(UnaryOperator.identity());
    kubernetes.kubectl("create", "serviceaccount", NAME);
    kubernetes.kubectl(
        "create",
        "role",
        NAME,
        "--verb=get,list",
        "--resource=configmaps,pods,statefulsets,leases");
    kubernetes.kubectl(
        "create", "rolebinding", NAME, "--role=" + NAME, "--serviceaccount=kafka:" + NAME);
  }

  /**
   * Other tests patch the StatefulSet and undo that, which leaves them as managers of its fields.
   */
  void upgrade(UnaryOperator<String> edit) throws IOException {
    manifests.add(edit.apply(manifests.getLast()));
    Files.writeString(chart.resolve("templates/statefulset.yaml"), manifests.getLast());
    kubernetes.helm(
        "upgrade",
        "--install",
        "--wait",
        "--take-ownership",
        "--force-conflicts",
        "kafka",
        chart.toString());
  }

  /** Adds fields, as one line of YAML, to Kafka's container. */
  void upgradeContainer(String field) throws IOException {
    upgrade(yaml -> yaml.replaceFirst("( +)args:", "$1" + field + "\n$0"));
  }

  void rollBack() {
    manifests.removeLast();
    kubernetes.helm("rollback", "--force-conflicts", "kafka");
  }

  SluiceProcess startWait(String option) throws IOException {
    return SluiceProcess.start(
        kubernetes.serviceAccountEnvironment(NAME), "roll", "status", option);
  }

  /** Runs {@code sluice roll status --wait}, and returns its output. */
  String awaitRoll(int expectedStatus) throws Exception {
    try (var wait = startWait("--wait")) {
      return awaitExit(wait, expectedStatus);
    }
  }

  static String awaitExit(SluiceProcess wait, int expectedStatus) throws InterruptedException {
    int status = wait.awaitExit(TIMEOUT);
    System.out.println(wait.output());
    assertThat(status).as(wait.output()).isEqualTo(expectedStatus);
    return wait.output();
  }
}
