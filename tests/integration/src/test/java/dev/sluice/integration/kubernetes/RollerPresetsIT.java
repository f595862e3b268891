// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static dev.sluice.roller.kubernetes.HelmChart.ROLLER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks what the presets render for other names and listeners. The guides' tests install them. */
@Tag("integration")
class RollerPresetsIT {

  @Test
  void shouldNameEveryStrimziAddressAfterCluster() {
    var config = load("clusterName: prod", "strimzi", "strimzi-roll");

    assertThat(config.at("/kafka/bootstrapServers").asText())
        .isEqualTo("prod-kafka-bootstrap:9091");
    assertThat(config.at("/kafka/bootstrapControllers").asText())
        .isEqualTo("{pod}.prod-kafka-brokers.{namespace}.svc:9090");
    assertThat(config.at("/recovery/agent").asText())
        .isEqualTo("https://{pod}.prod-kafka-brokers.{namespace}.svc:8443");
  }

  @Test
  void shouldLeaveConfigurationToStrimziAndNotEvictPastDrainCleaner() {
    var config = load("clusterName: prod", "strimzi", "strimzi-roll");

    assertThat(config.at("/configuration/compare").asText()).isEqualTo("false");
    assertThat(config.at("/platform/kubernetes/action").asText()).isEqualTo("delete");
  }

  @Test
  void shouldRemovePresetSettingThatIsOverriddenWithNull() {
    var config = load("config: { kafka: { tls: { key: null } } }", "strimzi");

    assertThat(config.at("/kafka/tls").fieldNames()).toIterable().containsExactly("trust");
  }

  @Test
  void shouldAppendChartNameToBitnamiReleaseThatLacksIt() {
    assertThat(load("clusterName: prod", "bitnami").at("/kafka/bootstrapServers").asText())
        .isEqualTo("prod-kafka:9092");
  }

  private static JsonNode load(String values, String... presets) {
    var options =
        Stream.concat(
            Stream.of(presets)
                .map(name -> "--values=" + ROLLER.dir().resolve("values-" + name + ".yaml")),
            Stream.of("--set=webhook.certManager.enabled=true"));
    String yaml =
        ROLLER.render(values, options.toArray(String[]::new)).stream()
            .filter(resource -> resource.getKind().equals("ConfigMap"))
            .findFirst()
            .orElseThrow()
            .get("data", "roll.yaml");
    return new ObjectMapper().valueToTree(Serialization.unmarshal(yaml, Map.class));
  }
}
