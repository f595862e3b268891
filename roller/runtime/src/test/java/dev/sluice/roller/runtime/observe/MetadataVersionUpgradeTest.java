// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.runtime.client.MetadataVersion;
import dev.sluice.roller.runtime.observe.MetadataVersionUpgrade.NodeLevels;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetadataVersionUpgradeTest {
  @ParameterizedTest
  @CsvSource({
    "21, --metadata 3.9-IV0",
    "25, --release-version 4.0-IV3",
    "33, --release-version 4.4-IV2",
    "90, --feature metadata.version=90"
  })
  void shouldSuggestHighestVersionThatEveryNodeSupports(int supported, String option) {
    assertThat(
            message(Set.of(), new NodeLevels(14, 99), new NodeLevels(14, supported)).orElseThrow())
        .startsWith("metadata.version is 3.6-IV2, and every node supports")
        .endsWith("kafka-features.sh --bootstrap-server kafka:9092 upgrade " + option);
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
    assertThat(message(Set.of(), new NodeLevels(21, 33), new NodeLevels(21, 21))).isEmpty();
  }

  @Test
  void shouldSuggestNothingWhenOneNodeHasNotSeenFinalization() {
    assertThat(message(Set.of(), new NodeLevels(21, 33), new NodeLevels(33, 33))).isEmpty();
  }

  @Test
  void shouldNameUncheckedControllers() {
    assertThat(message(Set.of(101), new NodeLevels(21, 33)).orElseThrow())
        .contains("every running broker supports 4.4-IV2", "nodes [101]")
        .doesNotContain("every node");
  }

  private static Optional<String> message(Set<Integer> unchecked, NodeLevels... nodes) {
    return MetadataVersionUpgrade.find(List.of(nodes), new TreeSet<>(unchecked))
        .map(upgrade -> upgrade.message("kafka:9092"));
  }
}
