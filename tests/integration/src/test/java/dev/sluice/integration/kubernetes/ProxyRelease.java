// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.roller.kubernetes.HelmChart;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import io.fabric8.kubernetes.api.model.Pod;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A release of the proxy's chart with its default values, in front of Kafka's plaintext port. */
final class ProxyRelease {

  static final String NAME = HelmChart.PROXY.chartName();
  static final String HOST = NAME + ".kafka.svc";
  static final String BOOTSTRAP_SERVERS = HOST + ":9192";

  private ProxyRelease() {}

  /** Returns the arguments with which helm installs or upgrades the release, and waits for it. */
  static String[] upgrade(String... options) {
    return Stream.concat(
            Stream.of(
                "upgrade",
                "--install",
                "--wait",
                NAME,
                HelmChart.PROXY.dir().toString(),
                "--set=image.repository=localhost/sluice,image.tag=test",
                // The node has only two cores for all pods.
                "--set=resources.requests.cpu=100m",
                "--set=bootstrapServers=" + KafkaStatefulSets.PLAINTEXT_SERVERS),
            Stream.of(options))
        .toArray(String[]::new);
  }

  static List<Pod> awaitReadyPods(TestKubernetes kubernetes) {
    return kubernetes.awaitReadyPods("app.kubernetes.io/name=" + NAME, 2);
  }

  /** Returns the name of each pod with the number of times that its container was restarted. */
  static Map<String, Integer> restartCounts(TestKubernetes kubernetes) {
    return awaitReadyPods(kubernetes).stream()
        .collect(
            Collectors.toMap(
                pod -> pod.getMetadata().getName(),
                pod -> pod.getStatus().getContainerStatuses().getFirst().getRestartCount()));
  }
}
