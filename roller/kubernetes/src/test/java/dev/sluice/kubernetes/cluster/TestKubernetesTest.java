package dev.sluice.kubernetes.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the parts of the test cluster that stand in for the kubelet. */
@RequiresKubernetes
@Tag("acceptance")
class TestKubernetesTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final String DEPLOYMENT =
      """
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: shell }
      spec:
        selector: { matchLabels: { app: shell } }
        template:
          metadata: { labels: { app: shell } }
          spec:
            containers:
              - name: shell
                image: example.invalid/tools/shell:1
                env: [ { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } } ]
                args:
                  - -c
                  - |
                    trap 'echo stopping; exit' TERM
                    echo $(POD) 0.0.0.0
                    while true; do cat /etc/shell/greeting; sleep 0.1; done
                volumeMounts: [ { name: config, mountPath: /etc/shell } ]
            volumes: [ { name: config, configMap: { name: shell } } ]
      """;

  @Test
  void shouldRunPodWithUpdatedVolumeAndMoveItWhenNodeIsDrained() throws Exception {
    try (var kubernetes = TestKubernetes.start(2)) {
      kubernetes.registerImage("shell", Image.ofEntryPoint(Path.of("/bin/sh")));
      kubernetes.kubectl("create", "configmap", "shell", "--from-literal=greeting=hello");
      kubernetes.apply(DEPLOYMENT);
      var pod = kubernetes.awaitReadyPods("app=shell", 1).getFirst();
      String name = pod.getMetadata().getName();

      await().atMost(TIMEOUT).until(() -> kubernetes.logs(name).contains("hello"));
      kubernetes.kubectl("patch", "configmap", "shell", "-p", "data: { greeting: goodbye }");
      await().atMost(TIMEOUT).until(() -> kubernetes.logs(name).contains("goodbye"));
      kubernetes.kubectl("drain", pod.getSpec().getNodeName());

      assertThat(kubernetes.logs(name))
          .startsWith(name + " " + pod.getStatus().getPodIP())
          .endsWith("stopping\n");
      assertThat(kubernetes.awaitReadyPods("app=shell", 1).getFirst().getSpec().getNodeName())
          .isNotEqualTo(pod.getSpec().getNodeName());
    }
  }
}
