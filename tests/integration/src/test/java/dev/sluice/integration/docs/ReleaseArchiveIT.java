package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.LoopbackSshServer;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Unpacks the release archive in an empty directory as the installation guide says, and runs the
 * README's examples with it. Needs the {@code archive} profile.
 */
@Tag("acceptance")
class ReleaseArchiveIT {

  private static final String README = "README.md";
  private static final String INSTALL_GUIDE = "docs/install.md";

  /** The bootstrap port and the automatic broker ports. */
  private static final int GATEWAY_PORTS = 65;

  /** Enough keys to write to every partition. */
  private static final int BATCH_SIZE = 20;

  @TempDir private Path dir;
  private final Path installDir;

  ReleaseArchiveIT(@TempDir Path parent) throws Exception {
    installDir = Files.createDirectory(parent.resolve("path with spaces"));
  }

  @Test
  void shouldProxyAndRollClusterAsInReadme() throws Exception {
    var shell = GuideShell.create(dir).withEnv("XDG_STATE_HOME", dir.resolve("state").toString());
    install(shell);
    try (var sshd = LoopbackSshServer.start(dir);
        var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir)) {
      sshd.manage(harness.kafka());
      var localShell =
          shell
              .withReplacement("kafka-1:9092", harness.kafka().bootstrapServers())
              .withReplacement(
                  "--systemd-unit kafka", "--systemd-unit kafka@{id} " + sshd.sluiceOptions());
      var address = "localhost:" + FreePorts.allocateRange(GATEWAY_PORTS);
      var ports = " --listen %s --management-port %d".formatted(address, FreePorts.allocate());
      var log = dir.resolve("proxy.log");
      var proxy =
          localShell.start(installed("exec " + example(README, "sluice proxy") + ports), log);
      try {
        await()
            .atMost(JavaClients.TIMEOUT)
            .untilAsserted(() -> assertThat(log).content().contains("to=\"serving\""));
        var before = harness.startCounts();
        planAndRollUnderLoad(localShell, new JavaClients(address));
        assertThat(harness.startsSince(before)).isEqualTo(Map.of(1, 1, 2, 1, 3, 1));
      } finally {
        proxy.destroyForcibly().waitFor();
      }
    }
  }

  private void install(GuideShell shell) throws Exception {
    var archive = Path.of(SluiceProcess.home() + ".tar.gz");
    assumeTrue(Files.exists(archive), "the archive was not built; use -Parchive");
    Files.copy(archive, installDir.resolve(archive.getFileName()));

    shell.runSuccessfully("cd '%s' && %s".formatted(installDir, example(INSTALL_GUIDE, "tar")));

    assertThat(List.of("README", "LICENSE", "NOTICE", "licenses/EPL-2.0.txt"))
        .allSatisfy(name -> assertThat(installDir.resolve(name)).isNotEmptyFile());
    assertThat(installDir.resolve("README"))
        .content()
        .contains(
            example(README, "sluice proxy"),
            example(README, "sluice roll plan"),
            example(README, "sluice roll run"));
    assertThat(shell.run(installed("command -v sluice"))).startsWith(installDir.toString());

    shell.runSuccessfully(installed("bin/warm-up"));
    assertThat(installDir.resolve("lib")).isDirectoryContaining("glob:**/proxy-*.aot");
  }

  /** The writes also shorten the roll, which observes an idle broker for much longer. */
  private void planAndRollUnderLoad(GuideShell shell, JavaClients clients) throws Exception {
    var topic = clients.createTopic();
    assertThat(shell.runSuccessfully(installed(example(README, "sluice roll plan"))))
        .contains("Next: ");

    var produced = new AtomicInteger();
    var log = dir.resolve("roll.log");
    var roll = shell.start(installed("exec " + example(README, "sluice roll run")), log);
    try (var producer = clients.producer(Map.of())) {
      await("the end of the roll")
          .atMost(RollTestHarness.ROLL_TIMEOUT)
          .until(
              () -> {
                JavaClients.produce(producer, topic, BATCH_SIZE);
                produced.addAndGet(BATCH_SIZE);
                return !roll.isAlive();
              });
      assertThat(roll.exitValue()).as(Files.readString(log)).isZero();
    } finally {
      roll.destroyForcibly().waitFor();
    }

    try (var consumer = clients.consumer("readme", Map.of())) {
      consumer.subscribe(List.of(topic));
      assertThat(JavaClients.consume(consumer, produced.get())).hasSize(produced.get());
    }
  }

  /** Returns a script that runs the command with the unpacked archive on the path. */
  private String installed(String command) {
    return "cd '%s'\n%s\n%s".formatted(installDir, example(INSTALL_GUIDE, "export"), command);
  }

  private static String example(String page, String prefix) {
    return GuidePage.read(page).examples().stream()
        .map(CommandExample::command)
        .filter(command -> command.startsWith(prefix))
        .findFirst()
        .orElseThrow(() -> new AssertionError(page + " has no example of " + prefix));
  }
}
