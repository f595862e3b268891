package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.CommandPlatformConfig;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.LocalClusterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rolls a cluster through the {@code command} platform and checks {@code sluice roll status}. */
@Tag("acceptance")
class CommandPlatformRollIT {

  private static final Duration ROLL_TIMEOUT = Duration.ofMinutes(8);

  private static final Pattern STATUS_URL =
      Pattern.compile("(http://127[^/]+)/api/v1/rolls/current");

  @TempDir private Path dir;

  @Test
  void shouldReportStatusOfHaltedRunningAndFinishedRolls() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir)) {
      harness.configure(
          platformYaml(harness),
          RollTestHarness.POLICY.replace(
              "restartProgressTimeout: 90s", "restartProgressTimeout: 20s"));
      assertThat(harness.status()).contains("The journal contains no roll of this cluster");

      setSegmentBytes(harness, "1");
      int downNodeId = assertRollHalts(harness);

      setSegmentBytes(harness, "104857600");
      harness.configure(platformYaml(harness), RollTestHarness.POLICY);
      assertRollFinishes(harness, downNodeId);
      assertThat(harness.downNodeIds()).isEmpty();
      assertThat(harness.startCounts())
          .as("starts")
          .allSatisfy((id, starts) -> assertThat(starts).isEqualTo(id == downNodeId ? 3 : 2));
    }
  }

  /** Asserts that an invalid broker configuration takes down only one node, and returns its ID. */
  private static int assertRollHalts(RollTestHarness harness) throws Exception {
    try (var roll = harness.startRoll()) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(3);
    }
    assertThat(harness.downNodeIds()).hasSize(1);
    int downNodeId = harness.downNodeIds().getFirst();
    var lastEntry = lastJournalEntry(harness);
    assertThat(lastEntry.path("how").asText()).isEqualTo("halted");
    assertThat(lastEntry.path("sentence").asText()).contains("node " + downNodeId);
    // The journal has fractional seconds, but the command prints whole ones.
    var reason =
        lastEntry
            .path("sentence")
            .asText()
            .replaceFirst("^halted: ", "")
            .replaceAll("\\.\\d+Z", "Z");
    assertThat(harness.status()).contains(" halted: " + reason);
    return downNodeId;
  }

  private static void assertRollFinishes(RollTestHarness harness, int downNodeId) throws Exception {
    try (var roll = harness.startRoll("--management-port", "0")) {
      roll.awaitAnyOutput("NODE "); // The table is printed after the action is journaled.
      var matcher = STATUS_URL.matcher(roll.output());
      assertThat(matcher.find()).as(roll.output()).isTrue();
      assertThat(lastJournalEntry(harness).path("kind").asText()).isEqualTo("acts");
      var status =
          new ObjectMapper()
              .readTree(
                  RollTestHarness.runSluice(
                      List.of(
                          "roll", "status", "--management-url", matcher.group(1), "-o", "json")));
      assertThat(status.path("state").asText()).isNotEmpty().isNotEqualTo("idle");
      assertThat(status.path("nodes")).hasSize(3);

      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      assertThat(RollTestHarness.batches(RollTestHarness.result(roll)))
          .hasSize(3)
          .first()
          .isEqualTo(List.of(downNodeId));
    }
    assertThat(lastJournalEntry(harness).path("how").asText()).isEqualTo("finished");
    assertThat(harness.status()).contains(" finished: ");
  }

  private static void setSegmentBytes(RollTestHarness harness, String segmentBytes) {
    for (var node : harness.kafka().nodes()) {
      node.updateProperties(Map.of("log.segment.bytes", segmentBytes));
    }
  }

  private static JsonNode lastJournalEntry(RollTestHarness harness) throws Exception {
    var lines = new ObjectMapper().readTree(harness.status("-o", "json")).path("journal");
    assertThat(lines.size()).as("journal entries").isPositive();
    return lines.get(lines.size() - 1);
  }

  private String platformYaml(RollTestHarness harness) throws Exception {
    return CommandPlatformConfig.yaml(harness.kafka(), dir);
  }
}
