// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.model.RollNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that Strimzi pods are recognized however {@code roll.yaml} selects them. */
@Tag("integration")
class StrimziPodsTest {

  private static final RollNode NODE =
      new RollNode(SimStrimzi.NODE_ID, Set.of(NodeRole.BROKER), Optional.empty());

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient admin = apiServer.client();
  private final SimStrimzi strimzi = new SimStrimzi(admin);

  @BeforeEach
  void setUp() {
    strimzi.createBrokerPodSet();
  }

  @AfterEach
  void tearDown() {
    admin.close();
    apiServer.close();
  }

  static Stream<Arguments> selections() {
    return Stream.of(
        Arguments.of("by Strimzi cluster name", PodNodeMapping.strimzi(SimStrimzi.CLUSTER)),
        Arguments.of("by cluster label", selectByLabel("strimzi.io/cluster", SimStrimzi.CLUSTER)),
        Arguments.of("by another label", selectByLabel("strimzi.io/broker-role", "true")));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("selections")
  void shouldForbidRestartUnlessReconciliationIsPaused(String description, PodNodeMapping selection)
      throws Exception {
    strimzi.applyKafka(false);
    for (RestartMethod action : RestartMethod.values()) {
      assertThat(platform(selection, action).status(NODE).forbiddenReason().orElse(""))
          .contains("kubectl annotate kafka mine -n kafka strimzi.io/pause-reconciliation=true");
      assertThatThrownBy(() -> platform(selection, action).restart(NODE, Optional.empty()))
          .hasMessageContaining("pause it");
    }
    assertThat(apiServer.requests())
        .noneMatch(request -> request.startsWith("DELETE") || request.endsWith("/eviction"));

    strimzi.applyKafka(true);

    assertThat(platform(selection, RestartMethod.EVICT).status(NODE).forbiddenReason()).isEmpty();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("selections")
  void shouldReadDesiredRevisionFromPodSet(String description, PodNodeMapping selection)
      throws Exception {
    strimzi.applyKafka(true);

    PlatformStatus status = platform(selection, RestartMethod.EVICT).status(NODE);

    assertThat(status.runningRevision()).isEqualTo("one");
    assertThat(status.desiredRevision()).isEqualTo("two");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("selections")
  void shouldForbidRestartWhenPodSetIsMissing(String description, PodNodeMapping selection)
      throws Exception {
    strimzi.applyKafka(true);
    admin
        .genericKubernetesResources("core.strimzi.io/v1beta2", PodOwnerKinds.STRIMZI_POD_SET)
        .inNamespace(SimKubelet.NAMESPACE)
        .withName("mine-broker")
        .delete();

    assertThat(platform(selection, RestartMethod.EVICT).status(NODE).forbiddenReason().orElse(""))
        .startsWith("cannot find the StrimziPodSet of pod mine-broker-7");
  }

  @ParameterizedTest
  @CsvSource({
    "true, Ready, True, kubectl wait",
    "true, ReconciliationPaused, False, kubectl wait",
    "false, ReconciliationPaused, True, kubectl annotate"
  })
  void shouldRequireBothPauseAnnotationAndCondition(
      boolean annotated, String type, String status, String remedy) throws Exception {
    strimzi.applyKafka(annotated, type, status);
    var platform = platform(PodNodeMapping.strimzi(SimStrimzi.CLUSTER), RestartMethod.DELETE);

    assertThat(platform.status(NODE).forbiddenReason().orElse("")).contains(remedy);
    assertThatThrownBy(() -> platform.restart(NODE, Optional.empty())).hasMessageContaining(remedy);
  }

  private KubernetesPlatform platform(PodNodeMapping selection, RestartMethod action) {
    var settings =
        new PodRollSettings(
            Optional.empty(),
            Optional.empty(),
            List.of(selection),
            "kafka",
            action,
            Optional.empty());
    var api = new NamespacedApi(admin, SimKubelet.NAMESPACE);
    return new KubernetesPlatform(
        api, new PodSnapshotReader(api, settings), settings, () -> true, Clock.systemUTC());
  }

  private static PodNodeMapping selectByLabel(String key, String value) {
    return new PodNodeMapping(
        new TreeMap<>(Map.of(key, value)),
        Set.of(NodeRole.BROKER),
        new PodNodeMapping.NodeIdSource.Ordinal(0));
  }
}
