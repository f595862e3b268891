// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Validates what the charts render, with their optional resources, against a real API server. */
@RequiresKubernetes
class RealManifestsTest {

  private static final String OPTIONAL_VALUES =
      """
      podMonitor: { enabled: true, labels: { release: prometheus } }
      tokenSecret: api
      secretMounts: { extra: extra }
      imagePullSecrets: [ { name: registry } ]
      podLabels: { team: data }
      podAnnotations: { note: any }
      nodeSelector: { pool: tools }
      tolerations: [ { operator: Exists } ]
      priorityClassName: high
      extraArgs: [ --log-format=json ]
      extraVolumes: [ { name: filters, emptyDir: {} } ]
      extraVolumeMounts: [ { name: filters, mountPath: /opt/sluice/filters } ]
      """;

  private static final String WEBHOOK =
      "--set=webhook.enabled=true,webhook.tls.secretName=tls,webhook.tls.caBundle=-----BEGIN CERTIFICATE-----";

  @TempDir private Path dir;

  @AutoClose private TestKubernetes kubernetes;

  @BeforeEach
  void setUp() throws Exception {
    kubernetes = new TestKubernetes();
    kubernetes.apply(Files.readString(Path.of("src/test/resources/podmonitors.yaml")));
    kubernetes.kubectl(
        "wait", "--for=condition=Established", "crd/podmonitors.monitoring.coreos.com");
  }

  @Test
  void shouldAcceptProxyChartAndRejectUnknownField() throws Exception {
    var manifests =
        toYaml(
            HelmChart.PROXY.render(
                OPTIONAL_VALUES,
                "--set=bootstrapServers=kafka:9092,service.type=LoadBalancer",
                "--set=networkPolicy.managementFrom[0].podSelector.matchLabels.app=prometheus",
                "--set=service.loadBalancerSourceRanges={10.0.0.0/8},service.annotations.a=b"));

    assertThat(validate(manifests))
        .contains("deployment", "service/", "podmonitor", "networkpolicy");
    assertThatThrownBy(() -> validate(manifests.replace("interval:", "every:")))
        .hasMessageContaining("unknown field \"spec.podMetricsEndpoints[0].every\"");
  }

  @Test
  void shouldAcceptRollerChartWithEachPreset() throws Exception {
    assertThat(validate(renderRoller("values-bitnami.yaml", "networkPolicy.enabled=false")))
        .contains("deployment", "podmonitor", "validatingwebhookconfiguration");
    assertThat(validate(renderRoller("values-strimzi.yaml", "networkPolicy.enabled=true")))
        .contains("deployment", "networkpolicy", "validatingwebhookconfiguration");
  }

  private static String renderRoller(String preset, String setting) {
    return toYaml(
        HelmChart.ROLLER.render(
            OPTIONAL_VALUES,
            "--values=" + HelmChart.ROLLER.dir().resolve(preset),
            WEBHOOK,
            "--set=" + setting));
  }

  private static String toYaml(List<GenericKubernetesResource> resources) {
    return resources.stream().map(Serialization::asYaml).collect(Collectors.joining());
  }

  private String validate(String manifests) throws Exception {
    var file = Files.writeString(dir.resolve("manifests.yaml"), manifests);
    return kubernetes.kubectl("create", "--dry-run=server", "--validate=strict", "-f=" + file);
  }
}
