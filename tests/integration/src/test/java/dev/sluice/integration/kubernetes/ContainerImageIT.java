// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import org.junit.jupiter.api.Test;

/** Checks the image that {@code tools/build/image} builds, without the settings of a chart. */
@RequiresKubernetes
class ContainerImageIT {

  @Test
  void shouldRunAsOwnUserWithTrimmedRuntimeAndEpoll() throws Exception {
    String script =
        """
        id; command -v java javac; ls /opt/sluice/lib
        sluice up; echo "up exited with $?"
        SLUICE_LOG_LEVEL=DEBUG sluice proxy --bootstrap-server=kafka.invalid:9092; true
        """;
    try (var kubernetes = new TestKubernetes()) {
      kubernetes.kubectl(
          "run",
          "sluice",
          "--image=" + TestKubernetes.SLUICE_IMAGE,
          "--restart=Never",
          // The kubelet accepts this only if the image's user is numeric.
          "--overrides={\"spec\":{\"securityContext\":{\"runAsNonRoot\":true}}}",
          "--command",
          "--",
          "sh",
          "-c",
          script);
      kubernetes.kubectl(
          "wait", "pod/sluice", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=4m");

      assertThat(kubernetes.kubectl("logs", "sluice"))
          .contains("uid=65532(sluice)", "/opt/sluice/runtime/bin/java\n")
          .contains("sluice-tools archive", "up exited with 1")
          .containsIgnoringCase("transport=\"epoll\"")
          .doesNotContain("javac", "\nkafka\n", ".aot", "Unexpected error");
    }
  }
}
