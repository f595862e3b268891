package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.fixture.LoopbackSshServer;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@code sluice roll} commands from the guides against a cluster with the documented node
 * IDs.
 */
@Tag("acceptance")
class RollGuideIT {

  private static final Set<ProcessRole> COMBINED_ROLES =
      Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER);
  private static final Map<Integer, Integer> NO_RESTARTS = Map.of(1, 0, 3, 0, 4, 0);
  private static final Map<Integer, Integer> ALL_RESTARTED = Map.of(1, 1, 3, 1, 4, 1);
  private static final Map<Integer, Integer> SELECTED_RESTARTED = Map.of(1, 0, 3, 1, 4, 1);

  @TempDir private Path dir;

  @Test
  void shouldRunEveryDocumentedRollCommand() throws Exception {
    var nodes = Stream.of(1, 3, 4).map(id -> new LocalNodeConfig(id, COMBINED_ROLES)).toList();
    try (var sshd = LoopbackSshServer.start(dir);
        var harness = RollTestHarness.start(LocalClusterConfig.of(nodes), dir)) {
      sshd.manage(harness.kafka());
      harness.configure(RollTestHarness.PLAN_POLICY);
      Files.writeString(dir.resolve("client.properties"), "");
      var shell =
          GuideShell.create(dir)
              .withEnv("XDG_STATE_HOME", dir.resolve("xdg-state").toString())
              .withReplacement("kafka-1:9092", harness.kafka().bootstrapServers())
              .withReplacement(
                  "--systemd-unit kafka", "--systemd-unit kafka@{id} " + sshd.sluiceOptions())
              .withReplacement(
                  "{host} sudo systemctl restart kafka",
                  "-o %s {host} systemctl restart kafka@{id}"
                      .formatted(String.join(" -o ", sshd.clientOptions())));
      int commandCount = 0;
      for (var page :
          List.of(
              "roller/rolling-restart.md",
              "roller/config-changes.md",
              "roller/migrating-from-strimzi.md",
              "troubleshooting.md")) {
        for (var example : GuidePage.read("docs/" + page).examples()) {
          if (example.command().contains("sluice roll ")) {
            verifyExample(harness, shell, page, example);
            commandCount++;
          }
        }
      }
      assertThat(commandCount).as("commands run").isGreaterThanOrEqualTo(9);
    }
  }

  private static void verifyExample(
      RollTestHarness harness, GuideShell shell, String page, CommandExample example)
      throws Exception {
    var before = harness.startCounts();
    var output = shell.runSuccessfully(example.command());
    assertThat(output)
        .as("%s: %s", page, example.command())
        .contains(expectedOutput(example.command()))
        .doesNotContain("\tat ");
    var restartCounts = harness.startCounts();
    restartCounts.replaceAll((id, starts) -> starts - before.getOrDefault(id, 0));
    assertThat(restartCounts)
        .as("restarts by " + example.command())
        .isEqualTo(expectedRestarts(example.command()));
  }

  private static String expectedOutput(String command) {
    if (command.contains("roll check")) {
      return "can be stopped";
    }
    return command.contains("status")
        ? " roll requested: "
        : command.contains("plan") ? "Next: " : "done";
  }

  private static Map<Integer, Integer> expectedRestarts(String command) {
    if (command.contains("roll plan")) {
      return NO_RESTARTS;
    }
    if (command.contains("roll exec")) {
      return Map.of(1, 0, 3, 1, 4, 0);
    }
    if (command.contains("--node 3,4")) {
      return SELECTED_RESTARTED;
    }
    return command.contains("--reason") ? ALL_RESTARTED : NO_RESTARTS;
  }
}
