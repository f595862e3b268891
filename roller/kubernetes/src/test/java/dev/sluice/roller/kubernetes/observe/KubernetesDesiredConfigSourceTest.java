// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.kubernetes.SimApiServer;
import dev.sluice.roller.kubernetes.SimKubelet;
import dev.sluice.roller.kubernetes.SimStrimzi;
import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.DesiredConfigSource;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests reading desired configs from ConfigMaps and Secrets. */
@Tag("integration")
class KubernetesDesiredConfigSourceTest {

  private static final RollNode COMBINED = node(7, NodeRole.BROKER, NodeRole.CONTROLLER);
  private static final String PASSWORD = "hunter2";

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient admin = apiServer.client();

  @BeforeEach
  void setUp() {
    new SimStrimzi(admin).applyKafka(true);
    new SimStrimzi(admin).createBrokerPodSet();
  }

  @AfterEach
  void tearDown() {
    admin.close();
    apiServer.close();
  }

  @Test
  void shouldReturnEmptyWithoutConfigLocation() throws Exception {
    assertThat(configSource(Optional.empty()).load(COMBINED)).isEmpty();
  }

  @Test
  void shouldExpandRoleIdAndPodPlaceholders() throws Exception {
    createConfigMap("kafka-combined", "server-7-mine-broker-7.properties", "num.partitions=3");

    assertThat(values(location(false, "kafka-{role}", "server-{id}-{pod}.properties"), COMBINED))
        .containsExactly(Map.entry("num.partitions", "3"));
    assertThatThrownBy(
            () ->
                values(
                    location(false, "kafka-{role}", "server-{id}"), node(7, NodeRole.CONTROLLER)))
        .hasMessage(
            "ConfigMap kafka/kafka-controller with the desired configuration does not exist");
  }

  @Test
  void shouldReadConfigMapOfStrimziPodWhileItIsRecreated() throws Exception {
    createConfigMap(SimStrimzi.POD, "server.config", "num.partitions=3");
    admin
        .pods()
        .inNamespace(SimKubelet.NAMESPACE)
        .withName(SimStrimzi.POD)
        .withGracePeriod(0)
        .delete();

    assertThat(admin.pods().inNamespace(SimKubelet.NAMESPACE).list().getItems()).isEmpty();
    assertThat(values(ConfigLocation.STRIMZI, COMBINED))
        .containsExactly(Map.entry("num.partitions", "3"));
  }

  @Test
  void shouldLeaveUnreportedValuesToStrimziOnlyInItsOwnConfigMap() throws Exception {
    createConfigMap(SimStrimzi.POD, "server.config", "super.users=User:a");
    createConfigMap("other", "server.config", "super.users=User:a");
    var other = location(false, "other", "server.config");

    assertThat(configSource(Optional.of(ConfigLocation.STRIMZI)).loadedValues(COMBINED))
        .contains(Map.of("super.users", "User:a"));
    assertThat(configSource(Optional.of(other)).loadedValues(COMBINED)).isEmpty();
  }

  @Test
  void shouldReadSecretWithoutLeakingValuesInErrors() throws Exception {
    createSecret("kafka-broker", "server.properties", "ssl.key.password=" + PASSWORD);
    createSecret("broken", "server.properties", "ssl.key.password=" + PASSWORD + "\\u00zz");

    assertThat(
            values(location(true, "kafka-{role}", "server.properties"), node(7, NodeRole.BROKER)))
        .containsExactly(Map.entry("ssl.key.password", PASSWORD));
    assertThatThrownBy(() -> values(location(true, "kafka-broker", "other"), COMBINED))
        .hasMessage(
            "Key other not found in Secret kafka/kafka-broker; available keys: [server.properties]");
    assertThatThrownBy(() -> values(location(true, "broken", "server.properties"), COMBINED))
        .hasMessageContaining(
            "Key server.properties in Secret kafka/broken (malformed Unicode escape")
        .satisfies(e -> assertThat(e.toString()).doesNotContain(PASSWORD));
  }

  @Test
  void shouldReadBytesOfMountedFileLikeAnyOtherPropertiesFile() throws Exception {
    createConfigMap("text", "a", "broker.rack=ü");
    createSecret("marked", "a", "\ufeffbroker.rack=ü");
    String latin1 =
        Base64.getEncoder().encodeToString("broker.rack=ü".getBytes(StandardCharsets.ISO_8859_1));
    var binary = new ConfigMapBuilder().withNewMetadata().withName("binary").endMetadata();
    admin
        .resource(binary.addToBinaryData("a", latin1).build())
        .inNamespace(SimKubelet.NAMESPACE)
        .create();

    assertThat(values(location(false, "text", "a"), COMBINED)).containsEntry("broker.rack", "Ã¼");
    assertThat(values(location(true, "marked", "a"), COMBINED)).containsEntry("broker.rack", "ü");
    assertThat(values(location(false, "binary", "a"), COMBINED)).containsEntry("broker.rack", "ü");
  }

  @Test
  void shouldReportMissingSecretPermission() {
    apiServer.reject(
        "GET /api/v1/namespaces/kafka/secrets/", KubernetesApiException.FORBIDDEN, "no");

    assertThatThrownBy(() -> values(location(true, "kafka-broker", "any"), COMBINED))
        .hasMessageStartingWith("Missing permission to get secrets in namespace kafka");
  }

  @Test
  void shouldPreferPodAnnotationOverSettings() throws Exception {
    createConfigMap("kafka-combined", "server.properties", "num.partitions=3");
    createConfigMap("this-one", "server.properties", "num.partitions=5");
    annotate("configmap/this-one/server.properties");

    assertThat(values(location(false, "kafka-{role}", "server.properties"), COMBINED))
        .containsExactly(Map.entry("num.partitions", "5"));
  }

  @Test
  void shouldRejectMalformedAnnotation() {
    for (String invalid : List.of("this-one", "configmap/this-one", "file/etc/kafka")) {
      annotate(invalid);

      assertThatThrownBy(() -> configSource(Optional.empty()).load(COMBINED))
          .isInstanceOf(IOException.class)
          .hasMessage(
              "Invalid value '%s' in annotation sluice.dev/configuration: use configmap/NAME/KEY or secret/NAME/KEY"
                  .formatted(invalid));
    }
  }

  private Map<String, String> values(ConfigLocation location, RollNode node) throws Exception {
    return configSource(Optional.of(location)).load(node).orElseThrow().values();
  }

  private DesiredConfigSource configSource(Optional<ConfigLocation> location) {
    var settings =
        new PodRollSettings(
            Optional.empty(),
            Optional.empty(),
            List.of(PodNodeMapping.strimzi(SimStrimzi.CLUSTER)),
            "kafka",
            RestartMethod.EVICT,
            location);
    var api = new NamespacedApi(admin, SimKubelet.NAMESPACE);
    return new KubernetesDesiredConfigSource(
        api, new PodSnapshotReader(api, settings), settings, Set.of());
  }

  private static ConfigLocation location(boolean secret, String name, String key) {
    return new ConfigLocation(secret, name, key);
  }

  private static RollNode node(int id, NodeRole... roles) {
    return new RollNode(id, Set.of(roles), Optional.empty());
  }

  private void createConfigMap(String name, String key, String text) {
    var map =
        new ConfigMapBuilder()
            .withNewMetadata()
            .withName(name)
            .withNamespace(SimKubelet.NAMESPACE)
            .endMetadata()
            .withData(new TreeMap<>(Map.of(key, text)))
            .build();
    admin.configMaps().inNamespace(SimKubelet.NAMESPACE).resource(map).create();
  }

  private void createSecret(String name, String key, String text) {
    var secret =
        new SecretBuilder()
            .withNewMetadata()
            .withName(name)
            .withNamespace(SimKubelet.NAMESPACE)
            .endMetadata()
            .addToData(
                key, Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)))
            .build();
    admin.secrets().inNamespace(SimKubelet.NAMESPACE).resource(secret).create();
  }

  private void annotate(String configuration) {
    admin
        .pods()
        .inNamespace(SimKubelet.NAMESPACE)
        .withName(SimStrimzi.POD)
        .edit(
            pod ->
                new PodBuilder(pod)
                    .editMetadata()
                    .addToAnnotations(Annotations.CONFIGURATION, configuration)
                    .endMetadata()
                    .build());
  }
}
