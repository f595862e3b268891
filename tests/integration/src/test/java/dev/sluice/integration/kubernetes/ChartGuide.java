// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.docs.GuideShell;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;

/** Runs the commands of a guide that installs the roller's chart. */
final class ChartGuide {

  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final String RELEASE = "sluice-roller";

  private final TestKubernetes kubernetes;
  private final GuideShell shell;
  private final List<String> commands = new ArrayList<>();

  ChartGuide(TestKubernetes kubernetes, Path dir, String page) throws Exception {
    this.kubernetes = kubernetes;
    this.shell = GuideShell.create(dir).withEnv("HOME", dir.toString());
    Files.createSymbolicLink(dir.resolve("deploy"), Path.of("../../deploy").toRealPath());
    var ca = TestCertificateAuthority.create("webhook");
    var certificate = ca.issue("webhook", "dns:" + RELEASE + ".kafka.svc");
    kubernetes.kubectl(
        "create",
        "secret",
        "tls",
        "webhook",
        "--cert=" + certificate.writeCertificateChain(dir.resolve("tls.crt")),
        "--key=" + certificate.writePrivateKey(dir.resolve("tls.key")));
    // The values that the guides leave to the reader, and timeouts that suit a test.
    Files.writeString(
        dir.resolve("my-values.yaml"),
        """
      replicaCount: 1
      image: { repository: localhost/sluice, tag: test }
      webhook:
        tls:
          secretName: webhook
          caBundle: |
      %s\
      config:
        policy: { minReadyTime: 500ms }
      """
            .formatted(ca.root().toPem().indent(6)));

    GuidePage.read(page).examples().forEach(example -> commands.add(example.command()));
  }

  /** Removes and returns the first remaining command that has the prefix. */
  String next(String prefix) {
    for (int i = 0; i < commands.size(); i++) {
      if (commands.get(i).startsWith(prefix)) {
        return commands.remove(i);
      }
    }
    throw new AssertionError("No remaining command starts with '" + prefix + "': " + commands);
  }

  /** Runs the {@link #next} command, which must succeed, and returns its output. */
  String runNext(String prefix) throws Exception {
    return run(next(prefix));
  }

  String run(String command) throws Exception {
    try {
      return shell.runSuccessfully(command);
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\n" + rollerLog(), e);
    }
  }

  /** Returns the {@link TestKubernetes#podEvents} without those of the roller's pods. */
  List<String> kafkaPodEvents() {
    return kubernetes.podEvents().stream().filter(event -> !event.contains(RELEASE)).toList();
  }

  List<String> remainingCommands() {
    return List.copyOf(commands);
  }

  /** Waits until an assertion holds, but fails at once if a roll halts. */
  void eventually(ThrowingRunnable assertion) {
    try {
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .failFast(() -> rollerLog().contains("halted"))
          .untilAsserted(assertion);
    } catch (RuntimeException e) {
      throw new AssertionError(e.getMessage() + "\n" + rollerLog() + kubernetes.describePods(), e);
    }
  }

  /** Waits for the end of a healthy roll, which must have printed one note and no warning. */
  void assertRollEndsWithOnlyNote(String... limits) {
    eventually(() -> assertThat(rollerLog()).contains("Roll ended"));
    String log = rollerLog();
    assertThat(log).doesNotContain("Cannot verify", "Not verified");
    assertThat(log.lines().filter(line -> line.contains(" Note: ")))
        .singleElement()
        .asString()
        .contains(limits);
  }

  String rollerLog() {
    var pods = kubernetes.client().pods().withLabel("app.kubernetes.io/name", RELEASE).list();
    return pods.getItems().stream()
        .filter(pod -> pod.getSpec().getNodeName() != null)
        .map(pod -> kubernetes.logs(pod.getMetadata().getName()))
        .collect(Collectors.joining());
  }

  /** Returns the pods that were restarted, after checking that only one was down at a time. */
  static List<String> restartedPods(List<String> events) {
    var pods =
        events.stream()
            .filter(event -> event.startsWith("stop "))
            .map(event -> event.substring("stop ".length()))
            .toList();
    assertThat(events.stream().dropWhile(event -> event.startsWith("start ")))
        .containsExactlyElementsOf(
            pods.stream().flatMap(pod -> List.of("stop " + pod, "start " + pod).stream()).toList());
    return pods;
  }
}
