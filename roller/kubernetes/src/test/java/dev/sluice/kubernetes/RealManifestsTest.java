package dev.sluice.kubernetes;

import static dev.sluice.kubernetes.RealKubernetesFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Validates the manifests against a real API server. */
@RequiresKubernetes
@Tag("integration")
class RealManifestsTest {

  @TempDir private Path dir;

  @AutoClose private RealKubernetesFixture cluster;

  @BeforeEach
  void setUp() throws Exception {
    cluster = new RealKubernetesFixture();
  }

  @Test
  void shouldAcceptBaseManifests() throws Exception {
    for (String file : List.of("service-account", "role", "role-binding", "deployment")) {
      cluster.apply("base/" + file, "&dryRun=All");
    }
  }

  @Test
  void shouldAcceptPodMonitorAndRejectUnknownField() throws Exception {
    installPodMonitorCrd();
    cluster.apply("prometheus/podmonitor", "&dryRun=All");

    String invalid =
        Files.readString(RealKubernetesFixture.MANIFESTS.resolve("prometheus/podmonitor.yaml"))
            .replace("interval:", "every:");
    assertThatThrownBy(() -> cluster.apply(cluster.parseResource(invalid), "&dryRun=All"))
        .hasMessageContaining("unknown field \"spec.podMetricsEndpoints[0].every\"");
  }

  @ParameterizedTest
  @CsvSource({"base,5", "prometheus,1", "example,5"})
  void shouldAcceptKustomizeOutput(String overlay, int expectedCount) throws Exception {
    installPodMonitorCrd();
    Path rendered = dir.resolve("rendered.yaml");
    Process process =
        new ProcessBuilder(
                "kubectl", "kustomize", RealKubernetesFixture.MANIFESTS.resolve(overlay).toString())
            .redirectErrorStream(true)
            .redirectOutput(rendered.toFile())
            .start();
    int status = process.waitFor();
    String output = Files.readString(rendered);

    assertThat(status).as(output).isZero();
    String[] documents = output.split("\n---\n");
    assertThat(documents).as(output).hasSize(expectedCount);
    for (String document : documents) {
      cluster.apply(cluster.parseResource(document), "&dryRun=All");
    }
  }

  private void installPodMonitorCrd() throws Exception {
    String crdPath = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    if (cluster.admin().raw(crdPath + "/podmonitors.monitoring.coreos.com") == null) {
      String definition = Files.readString(Path.of("src", "test", "resources", "podmonitors.yaml"));
      assertThat(
              cluster
                  .admin()
                  .raw(
                      crdPath + "?fieldValidation=Strict",
                      "POST",
                      cluster.parseResource(definition)))
          .contains("PodMonitor");
    }
    await("the CRD is served")
        .atMost(TIMEOUT)
        .until(
            () ->
                cluster.admin().raw("/apis/monitoring.coreos.com/v1/namespaces/kafka/podmonitors")
                    != null);
  }
}
