package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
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
class RollCommandIT {

  private static final Duration ROLL_LIMIT = Duration.ofMinutes(8);

  private static final Pattern SERVED = Pattern.compile("(http://127[^/]+)/api/v1/rolls/current");

  @TempDir private Path folder;

  @Test
  void servers_are_rolled_by_commands_and_the_roll_is_told_under_way_halted_and_finished()
      throws Exception {
    try (var bench = RollBench.start(LocalClusterConfig.combined(3), folder)) {
      bench.configure(commands(bench), RollBench.POLICY.replace("Budget: 90s", "Budget: 20s"));
      assertThat(bench.status()).contains("no roll of this cluster is in the journal");

      change(bench, "1");
      int down = halted(bench);

      change(bench, "104857600");
      bench.configure(commands(bench), RollBench.POLICY);
      finished(bench, down);
      assertThat(bench.down()).isEmpty();
      assertThat(bench.starts())
          .as("starts")
          .allSatisfy((id, starts) -> assertThat(starts).isEqualTo(id == down ? 3 : 2));
    }
  }

  /** Asserts that an invalid broker configuration takes down only one node, and returns its ID. */
  private static int halted(RollBench bench) throws Exception {
    try (var roll = bench.run()) {
      assertThat(roll.exitStatus(ROLL_LIMIT)).as(roll.said()).isEqualTo(3);
    }
    assertThat(bench.down()).hasSize(1);
    int down = bench.down().getFirst();
    var last = last(bench);
    assertThat(last.path("how").asText()).isEqualTo("halted");
    assertThat(last.path("sentence").asText()).contains("server " + down);
    assertThat(bench.status()).contains(" halted: " + last.path("sentence").asText());
    return down;
  }

  private static void finished(RollBench bench, int down) throws Exception {
    try (var roll = bench.run("--serve", "0")) {
      roll.awaitErrors("SERVER "); // The table is printed after the action is journaled.
      var served = SERVED.matcher(roll.said());
      assertThat(served.find()).as(roll.said()).isTrue();
      assertThat(last(bench).path("kind").asText()).isEqualTo("acts");
      var seen =
          new ObjectMapper()
              .readTree(
                  RollBench.told(
                      List.of("roll", "status", "--management", served.group(1), "-o", "json")));
      assertThat(seen.path("state").asText()).isNotEmpty().isNotEqualTo("Idle");
      assertThat(seen.path("servers")).hasSize(3);

      assertThat(roll.exitStatus(ROLL_LIMIT)).as(roll.said()).isZero();
      assertThat(RollBench.batches(RollBench.result(roll)))
          .hasSize(3)
          .first()
          .isEqualTo(List.of(down));
    }
    assertThat(last(bench).path("how").asText()).isEqualTo("finished");
    assertThat(bench.status()).contains(" finished: ");
  }

  private static void change(RollBench bench, String segmentBytes) {
    for (var server : bench.kafka().servers()) {
      server.changeProperties(Map.of("log.segment.bytes", segmentBytes));
    }
  }

  private static JsonNode last(RollBench bench) throws Exception {
    var lines = new ObjectMapper().readTree(bench.status("-o", "json")).path("journal");
    assertThat(lines.size()).as("lines of the journal").isPositive();
    return lines.get(lines.size() - 1);
  }

  private String commands(RollBench bench) throws Exception {
    return CommandPlatformConfig.yaml(bench.kafka(), folder);
  }
}
