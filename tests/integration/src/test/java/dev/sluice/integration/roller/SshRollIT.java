package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.LoopbackSshServer;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rolls a cluster with skewed clocks through a real sshd, on a terminal and without a configuration
 * file.
 */
@Tag("acceptance")
class SshRollIT {

  @TempDir private Path dir;

  @Test
  void shouldRestartEachNodeOnceAfterConfirmation() throws Exception {
    try (var sshd = LoopbackSshServer.start(dir);
        var harness =
            RollTestHarness.start(
                LocalClusterConfig.combined(3).withProperty("broker.rack", "east"), dir)) {
      sshd.manage(harness.kafka());
      var cluster =
          " --bootstrap-server %s --state-dir %s"
              .formatted(harness.kafka().bootstrapServers(), dir);
      var run =
          "run" + cluster + " --reason patch --ssh " + sshd.sluiceOptions() + " --systemd-unit ";

      assertThat(roll("plan" + cluster, "", 0))
          .containsPattern("1 +\\S*broker\\S* +(localhost|127.0.0.1) +east +ready")
          .contains("3 batches");
      assertThat(roll(run + "typo{id}", "y", 1)).contains("typo1.service (not-found)");
      assertThat(roll(run + "kafka@1", "y", 1)).containsIgnoringCase("nodes 1 and 2");
      assertThat(roll(run + "kafka@{id} >/dev/null", "", 1))
          .contains("3 batches", "[y/N]", "not confirmed");
      assertThat(harness.startCounts().values()).containsOnly(1);

      var hook = " \"systemctl show 'kafka@{id}' | grep ActiveState >> ~/../states\"";
      var hooks = " --before-stop" + hook + " --while-stopped" + hook + " --after-ready" + hook;
      assertThat(roll(run + "kafka@{id} --node 1" + hooks, "y", 0)).contains("[y/N]");
      assertThat(Files.readAllLines(dir.resolve("states")))
          .containsExactly("ActiveState=active", "ActiveState=inactive", "ActiveState=active");
      assertThat(roll(run + "kafka@{id} --node 2,3 --yes", "n", 0)).doesNotContain("[y/N]");

      assertThat(harness.startCounts().values()).containsOnly(2);
      assertThat(harness.downNodeIds()).isEmpty();
      assertThat(roll("status" + cluster, "", 0)).contains(" finished: ");
    }
  }

  /** Runs {@code sluice roll} on a pseudoterminal, types the answer and returns the output. */
  private static String roll(String arguments, String answer, int exitStatus) throws Exception {
    try (var process =
        SluiceProcess.start(
            Path.of("/bin/sh"),
            "-c",
            "echo \"$0\" | script -qec \"$1\" /dev/null",
            answer,
            SluiceProcess.home() + "/bin/sluice roll " + arguments)) {
      try {
        assertThat(process.awaitExit(Duration.ofMinutes(4)))
            .as(process.output())
            .isEqualTo(exitStatus);
        return process.output();
      } finally {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
      }
    }
  }
}
