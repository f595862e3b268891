// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the handling of StatefulSet update strategies. */
class StatefulSetMapperTest {

  private static final String ON_DELETE = "{ type: OnDelete }";
  private static final String ROLLING = "{ type: RollingUpdate }";

  @Test
  void shouldUseUpdateRevisionForAllPodsWithOnDelete() {
    assertThat(desiredRevisions(owner(ON_DELETE, "two"))).containsExactly("two", "two", "two");
    assertThat(owner(ON_DELETE, "two").forbiddenReason()).isEmpty();
  }

  @Test
  void shouldForbidRestartDuringRollingUpdate() {
    assertThat(owner(ROLLING, "two").forbiddenReason().orElse(""))
        .startsWith("StatefulSet kafka is running its own rolling update");
    assertThat(owner(partition(2), "two").forbiddenReason()).isPresent();
    assertThat(owner(ROLLING, "one").forbiddenReason()).as("no update is pending").isEmpty();
  }

  @Test
  void shouldJudgeRollingUpdateByPodsBecauseUndoMakesRevisionsEqual() {
    assertThat(owner(ROLLING, "one", 2, "two").forbiddenReason()).isPresent();
    assertThat(owner(partition(2), "two", 2, "two").forbiddenReason())
        .as("the partition is done")
        .isEmpty();
  }

  @Test
  void shouldCreatePodsInOrderByDefault() {
    assertThat(owner(ON_DELETE, "one").predecessorsOf("kafka-6"))
        .containsExactly("kafka-4", "kafka-5");
  }

  @Test
  void shouldUseCurrentRevisionForPodsBelowPartition() {
    assertThat(desiredRevisions(owner(partition(3), "two"))).containsExactly("one", "one", "one");
    assertThat(owner(partition(3), "two").forbiddenReason()).isEmpty();
    assertThat(desiredRevisions(owner(partition(2), "two"))).containsExactly("one", "one", "two");
  }

  @Test
  void shouldNotRollBackUpdatedPodWhenPartitionIsRaised() {
    var owner = owner(partition(3), "two");

    assertThat(owner.desiredRevision("kafka-6", "two")).contains("two");
    assertThat(owner.desiredRevision("kafka-4", "one")).contains("one");
  }

  @Test
  void shouldForbidRestartWhenGenerationIsNotObserved() {
    var owner = owner(ON_DELETE, "two", 1);

    assertThat(owner.desiredRevision("kafka-4", "one")).isEmpty();
    assertThat(owner.forbiddenReason().orElse(""))
        .contains("has not yet observed the latest generation");
  }

  private static String partition(int partition) {
    return "{ type: RollingUpdate, rollingUpdate: { partition: %d } }".formatted(partition);
  }

  /** Returns the desired revisions in pod order. Ordinals start at 4. */
  private static List<String> desiredRevisions(PodOwnerInfo owner) {
    assertThat(owner.podLabels()).containsOnlyKeys("kafka-4", "kafka-5", "kafka-6");
    return owner.podLabels().keySet().stream()
        .map(pod -> owner.desiredRevision(pod, "one"))
        .flatMap(Optional::stream)
        .toList();
  }

  private static PodOwnerInfo owner(String strategy, String updateRevision) {
    return owner(strategy, updateRevision, 2);
  }

  private static PodOwnerInfo owner(
      String strategy, String updateRevision, int observedGeneration) {
    return owner(strategy, updateRevision, observedGeneration, "one");
  }

  /** The last pod has the given revision, and the others have revision {@code one}. */
  private static PodOwnerInfo owner(
      String strategy, String updateRevision, int observedGeneration, String lastPodRevision) {
    List<PodInfo> pods =
        List.of(pod("kafka-4", "one"), pod("kafka-5", "one"), pod("kafka-6", lastPodRevision));
    return StatefulSetMapper.toOwnerInfo(
        Serialization.unmarshal(
            """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: { name: kafka, namespace: kafka, generation: 2 }
            spec:
              replicas: 3
              ordinals: { start: 4 }
              updateStrategy: %s
              template: { metadata: { labels: { app: kafka } } }
            status: { observedGeneration: %d, currentRevision: one, updateRevision: %s }
            """
                .formatted(strategy, observedGeneration, updateRevision),
            StatefulSet.class),
        pods);
  }

  private static PodInfo pod(String name, String revision) {
    String yaml =
        "metadata: { name: %s, labels: { controller-revision-hash: %s } }"
            .formatted(name, revision);
    return ResourceMapper.toPodInfo(Serialization.unmarshal(yaml, Pod.class), "kafka");
  }
}
