// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills the roller while the hooks of a real roll are running. */
@Tag("acceptance")
class MaintenanceHooksIT {
  private static final List<String> HOOKS = List.of("beforeStop", "whileStopped", "afterReady");

  /** Blocks until the test writes an exit status to the pipe that is named after the hook. */
  private static final String HOOK_SCRIPT =
      """
    cd "$(dirname "$0")"
    echo "$1 $2" >>runs
    mkfifo "$1"
    status=$(timeout 600 cat "$1")
    rm "$1"
    echo "output of $1"
    exit "$status"
    """;

  @TempDir private Path dir;
  private RollTestHarness harness;
  private Map<Integer, Integer> initialStarts = Map.of();

  @BeforeEach
  void startCluster() throws Exception {
    harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir).withoutLock();
    initialStarts = harness.startCounts();
  }

  @AfterEach
  void stopCluster() {
    harness.close();
  }

  @Test
  void shouldResumeAfterRollerIsKilledInEachHook() throws Exception {
    configure();
    killRollerDuring("beforeStop");
    assertThat(harness.downNodeIds()).isEmpty();
    endHook("beforeStop", 0);

    killRollerDuring("whileStopped");
    try (var roll = startRoll()) {
      awaitWaitingFor("whileStopped", roll);
      endHook("whileStopped", 7);
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(3);
      assertThat(roll.stdout())
          .contains(
              "whileStopped hook of node 2 exited with status 7: output of whileStopped",
              "node 2 was left stopped");
    }
    try (var roll = harness.startRoll("--reason", "patch", "--node", "2", "--no-resume")) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(1);
      assertThat(roll.output()).contains("node 2 is unfinished at the whileStopped hook");
    }
    assertThat(harness.plan(0, "--reason", "patch", "--node", "2").toString())
        .contains("whileStopped hook of node 2");
    assertThat(harness.downNodeIds()).containsExactly(2);
    killRollerDuring("whileStopped");
    endHook("whileStopped", 0);

    killRollerDuring("afterReady");
    try (var roll = startRoll()) {
      awaitWaitingFor("afterReady", roll);
      endHook("afterReady", 0);
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
    }

    assertThat(Files.readAllLines(dir.resolve("runs")))
        .containsExactly("beforeStop 2", "whileStopped 2", "whileStopped 2", "afterReady 2");
    assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(2, 1));
  }

  private void configure() throws IOException {
    Path script = Files.writeString(dir.resolve("hook.sh"), HOOK_SCRIPT);
    String hooks =
        HOOKS.stream()
            .map(hook -> "%s: { command: [sh, '%s', %s, '{id}'] }".formatted(hook, script, hook))
            .collect(Collectors.joining(", ", "    hooks: { ", " }"));
    harness.configure(
        CommandPlatformConfig.yaml(harness.kafka(), dir)
            .replaceFirst(
                "restart:(.*) restart,(.*)", "stop:$1 stop,$2\n    start:$1 start,$2\n" + hooks),
        RollTestHarness.POLICY);
  }

  private SluiceProcess startRoll() throws IOException {
    return harness.startRoll("--reason", "patch", "--node", "2");
  }

  private void killRollerDuring(String hook) throws Exception {
    try (var roll = startRoll()) {
      await()
          .atMost(ROLL_TIMEOUT)
          .until(() -> Files.exists(dir.resolve(hook)) || roll.exitsWithin(Duration.ZERO));
      assertThat(dir.resolve(hook)).as(roll.output()).exists();
      roll.signal("KILL");
      roll.awaitExit();
    }
  }

  private static void awaitWaitingFor(String hook, SluiceProcess roll) {
    var line = "(running the|waiting:) " + hook + " hook";
    await()
        .atMost(ROLL_TIMEOUT)
        .untilAsserted(() -> assertThat(roll.output()).containsPattern(line));
  }

  private void endHook(String hook, int exitStatus) throws IOException {
    Files.writeString(dir.resolve(hook), Integer.toString(exitStatus));
  }
}
