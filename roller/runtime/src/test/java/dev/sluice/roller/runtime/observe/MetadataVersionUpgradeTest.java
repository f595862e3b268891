// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.runtime.client.MetadataVersion;
import dev.sluice.roller.runtime.observe.MetadataVersionUpgrade.NodeLevels;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MetadataVersionUpgradeTest {
  @ParameterizedTest
  @ValueSource(ints = {21, 25, 33, 90})
  void shouldSuggestHighestVersionThatEveryNodeSupports(int supported) {
    assertThat(message(Set.of(), levels(14, 99), levels(14, supported)).orElseThrow())
        .startsWith("metadata.version is 3.6-IV2, and every node supports")
        .endsWith(
            "kafka-features.sh --bootstrap-server kafka:9092 upgrade --feature metadata.version="
                + supported);
  }

  @ParameterizedTest
  @CsvSource({
    "11, NONE",
    "14, WITHOUT_LOG_DEFAULTS",
    "20, WITHOUT_LOG_DEFAULTS",
    "21, WITH_LOG_DEFAULTS",
    "90, WITH_LOG_DEFAULTS"
  })
  void shouldTellWhatReleaseCanChangeDynamically(int level, DynamicConfigSupport expected) {
    assertThat(new MetadataVersion(level).dynamicConfigSupport()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "3, before 3.3",
    "4, 3.3",
    "21, 3.9",
    "22, 4.0",
    "25, 4.0",
    "33, 4.4",
    "34, after 4.4"
  })
  void shouldDeriveReleaseFromHighestSupportedLevel(int level, String release) {
    assertThat(new MetadataVersion(level).release()).isEqualTo(release);
  }

  @Test
  void shouldSuggestNothingWhileOneNodeRunsOldVersion() {
    assertThat(message(Set.of(), levels(21, 33), levels(21, 21))).isEmpty();
  }

  @Test
  void shouldSuggestNothingWhenOneNodeHasNotSeenFinalization() {
    assertThat(message(Set.of(), levels(21, 33), levels(33, 33))).isEmpty();
  }

  @Test
  void shouldNameUncheckedControllers() {
    assertThat(message(Set.of(101), levels(21, 33)).orElseThrow())
        .contains("every running broker supports 4.4-IV2", "nodes [101]")
        .doesNotContain("every node");
  }

  @Test
  void shouldAcceptConfluentServerAndSuggestNothing() throws Exception {
    var finalized = new FinalizedVersionRange((short) 121, (short) 121);
    var confluent = NodeLevels.of(Map.of("confluent.metadata.version", finalized), 21);

    assertThat(MetadataVersionProbe.requireKraft(1, confluent)).isEmpty();
    assertThat(message(Set.of(), confluent)).isEmpty();
  }

  @Test
  void shouldRefuseBrokerThatHasFinalizedNeitherVersion() {
    assertThatThrownBy(() -> MetadataVersionProbe.requireKraft(2, NodeLevels.of(Map.of(), 21)))
        .hasMessageStartingWith("Broker 2 runs in ZooKeeper mode");
  }

  private static NodeLevels levels(int finalized, int supported) {
    return new NodeLevels(finalized, supported, false);
  }

  private static Optional<String> message(Set<Integer> unchecked, NodeLevels... nodes) {
    return MetadataVersionUpgrade.find(List.of(nodes), new TreeSet<>(unchecked))
        .map(upgrade -> upgrade.message("kafka:9092"));
  }
}
