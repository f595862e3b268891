// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.docs.GuideShell;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.PodRollTestHarness;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the roller's Kubernetes guide. */
@RequiresKubernetes
class KubernetesGuideIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final String PLAN = "sluice roll plan";
  private static final String SERVE = "sluice roll serve";
  private static final String PATCH = "kubectl patch statefulset";

  private static final String DOCUMENTED_STATEFUL_SET = "kafka-broker";

  private static final String ACTUAL_STATEFUL_SET = "combined";

  /** Expected output by command prefix. */
  private static final Map<String, String> EXPECTED_OUTPUT =
      Map.ofEntries(
          Map.entry(PLAN, "revision changed from 'combined-"),
          Map.entry("sluice roll run", "done"),
          Map.entry(SERVE, "Readiness probe: http://"),
          Map.entry("kubectl annotate pod", "pod/combined-0 annotated"),
          Map.entry("kubectl annotate statefulset", "statefulset.apps/combined annotated"),
          Map.entry(PATCH, "statefulset.apps/combined patched"),
          Map.entry("helm install", "STATUS: deployed"),
          Map.entry("kubectl get deployment", "/2"),
          Map.entry("kubectl get lease", "lease.coordination.k8s.io/sluice-roll-"),
          Map.entry("kubectl get event", "RollRestart"),
          Map.entry("kubectl auth can-i", "yes"));

  @TempDir private Path dir;

  @Test
  void shouldRunEveryCommandInKubernetesGuide() throws Exception {
    try (var kubernetes = new TestKubernetes();
        var kafka = KafkaStatefulSets.combined(kubernetes, 3)) {
      var _ = new PodRollTestHarness(kubernetes, kafka, dir);
      var shell = createShell();
      kafka.updateRevision("two");
      Set<String> verifiedPrefixes = new HashSet<>();
      for (var example : GuidePage.read("docs/roller/kubernetes.md").examples()) {
        var prefix =
            EXPECTED_OUTPUT.keySet().stream()
                .filter(example.command()::startsWith)
                .findFirst()
                .orElseThrow(
                    () -> new AssertionError("No expected output for " + example.command()));
        if (prefix.equals(PATCH)) {
          assertRollerSuggestsCommand(example.command(), kafka, shell);
        }
        if (prefix.equals(SERVE)) {
          verifyServe(kubernetes, shell, example.command());
        } else {
          assertThat(shell.runSuccessfully(example.command()))
              .contains(EXPECTED_OUTPUT.get(prefix))
              .doesNotContainPattern("\\bunknown\\b");
        }
        verifiedPrefixes.add(prefix);
      }
      assertThat(verifiedPrefixes).isEqualTo(EXPECTED_OUTPUT.keySet());
      assertCommandEffects(kafka, shell);
    }
  }

  /**
   * Asserts that the roller rejects the RollingUpdate strategy and suggests the documented command.
   */
  private static void assertRollerSuggestsCommand(
      String command, KafkaStatefulSets kafka, GuideShell shell) throws Exception {
    // The partition limits the controller's update to the last pod, whose stop is held up.
    Path hold = Files.createFile(kafka.volume("combined-2").resolve("hold"));
    shell.runSuccessfully(
        PATCH
            + " combined -p 'spec: { updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 2 } } }'");
    shell.runSuccessfully(
        "kubectl wait pod/combined-2 --for=jsonpath={.metadata.deletionTimestamp} --timeout=4m");
    assertThat(shell.run(PLAN + " -c roll.yaml --reason test"))
        .contains(
            "is running its own rolling update; switch it to OnDelete: "
                + command.replace(DOCUMENTED_STATEFUL_SET, ACTUAL_STATEFUL_SET));

    Files.delete(hold);
    await("the last pod is updated")
        .atMost(TIMEOUT)
        .until(() -> kafka.isReadyAtRevision("combined-2", "two"));
  }

  private static void assertCommandEffects(KafkaStatefulSets kafka, GuideShell shell)
      throws Exception {
    assertThat(kafka.creationCounts()).containsOnly(2);
    assertThat(shell.runSuccessfully("kubectl get statefulset combined -o yaml"))
        .contains("type: OnDelete");
    assertThat(shell.run(PLAN + " -c roll.yaml"))
        .contains("annotation strimzi.io/manual-rolling-update on pod combined-0")
        .contains("annotation sluice.dev/restart on StatefulSet combined: new disks");
  }

  /** Asserts that the process acquires the lease and releases it on SIGTERM. */
  private void verifyServe(TestKubernetes kubernetes, GuideShell shell, String command)
      throws Exception {
    var output = Files.createTempFile(dir, "serve", ".txt");
    var process = shell.start("exec " + command, output);
    try {
      await("a roller holds the lease")
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> {
                assertThat(Files.readString(output)).contains(EXPECTED_OUTPUT.get(SERVE));
                assertThat(PodRollTestHarness.leaseHolder(kubernetes))
                    .as(Files.readString(output))
                    .isNotEmpty();
              });
      process.destroy();
      assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .as(Files.readString(output))
          .isTrue();
      assertThat(PodRollTestHarness.leaseHolder(kubernetes)).as(Files.readString(output)).isEmpty();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /**
   * Creates a shell that has the charts and the documented values, and maps the documented names to
   * those of the test cluster.
   */
  private GuideShell createShell() throws Exception {
    var shell =
        GuideShell.create(dir)
            .withEnv("HOME", dir.toString())
            .withReplacement(DOCUMENTED_STATEFUL_SET, ACTUAL_STATEFUL_SET)
            .withReplacement("--bind-address 0.0.0.0", "--bind-address 127.0.0.1 --port 0");
    var manifests = Path.of("../..", "deploy", "helm").toRealPath();
    shell.runSuccessfully("mkdir deploy && cp -r " + manifests + " deploy/");
    var guide = Files.readString(Path.of("../../docs/roller/kubernetes.md"));
    Files.writeString(
        dir.resolve("values.yaml"), guide.split("```yaml illustration", -1)[1].split("```", -1)[0]);
    return shell;
  }
}
