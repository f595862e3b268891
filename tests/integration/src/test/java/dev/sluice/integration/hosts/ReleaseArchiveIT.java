// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Unpacks the release archive in an empty directory as the installation guide says, and runs the
 * README's examples with it. Needs the {@code archive} profile.
 */
@OnHosts
class ReleaseArchiveIT {

  private static final String README = "README.md";
  private static final String INSTALL_GUIDE = "docs/install.md";
  private static final String INSTALL_DIR = "path with spaces";

  /** Enough keys to write to every partition. */
  private static final int BATCH_SIZE = 20;

  private final JavaClients proxyClients = new JavaClients("localhost:9192");

  @Test
  void shouldProxyAndRollClusterAsInReadme() throws Exception {
    var archive = Path.of(SluiceProcess.home() + ".tar.gz");
    assumeTrue(Files.exists(archive), "the archive was not built; use -Parchive");
    try (var cluster =
        HostCluster.start(
            KafkaVersion.V4_4,
            "listener.security.protocol.map=CLIENT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT")) {
      var operator = cluster.operator();
      install(operator, archive);
      try (var proxy = operator.start(installed("exec " + example(README, "sluice proxy")))) {
        proxy.awaitOutput("to=\"serving\"");
        var before = cluster.startCounts();

        int produced = planAndRollUnderLoad(operator);

        assertThat(cluster.startsSince(before)).isEqualTo(Map.of(1, 1, 2, 1, 3, 1));
        assertThat(operator.callInNetwork(() -> consume(produced))).hasSize(produced);
      }
    }
  }

  private static void install(HostShell shell, Path archive) throws Exception {
    shell.run("mkdir '" + INSTALL_DIR + "'");
    Path installDir = shell.machinePath("/home/sluice/" + INSTALL_DIR);
    Files.copy(archive, installDir.resolve(archive.getFileName()));

    shell.run("cd '%s' && %s".formatted(INSTALL_DIR, example(INSTALL_GUIDE, "tar")));

    assertThat(List.of("README", "LICENSE", "NOTICE", "licenses/EPL-2.0.txt"))
        .allSatisfy(name -> assertThat(installDir.resolve(name)).isNotEmptyFile());
    assertThat(List.of("checks/check-lag", "hosts/patch-host"))
        .allSatisfy(name -> assertThat(installDir.resolve(name)).isExecutable());
    assertThat(installDir.resolve("README"))
        .content()
        .contains(
            example(README, "sluice proxy"),
            example(README, "sluice roll plan"),
            example(README, "sluice roll run"));
    assertThat(shell.run(installed("command -v sluice"))).contains(INSTALL_DIR);

    shell.run(installed("bin/warm-up"));
    assertThat(installDir.resolve("lib"))
        .isDirectoryContaining("glob:**/proxy-*.aot")
        .isDirectoryContaining("glob:**/roll-*.aot");
  }

  /**
   * Returns the number of records written. The writes also shorten the roll, which observes an idle
   * broker for much longer.
   */
  private int planAndRollUnderLoad(HostShell shell) throws Exception {
    assertThat(shell.run(installed(example(README, "sluice roll plan")))).contains("Next: ");

    var produced = new AtomicInteger();
    try (var roll = shell.start(installed("exec " + example(README, "sluice roll run")));
        var producer = shell.callInNetwork(() -> proxyClients.producer(Map.of()))) {
      await("the end of the roll")
          .atMost(RollTestHarness.ROLL_TIMEOUT)
          .until(
              () -> {
                JavaClients.produce(producer, HostCluster.TOPIC, BATCH_SIZE);
                produced.addAndGet(BATCH_SIZE);
                return roll.exitsWithin(Duration.ZERO);
              });
      assertThat(roll.awaitExit()).as(roll.output()).isZero();
    }
    return produced.get();
  }

  private List<String> consume(int count) {
    try (var consumer = proxyClients.consumer("readme", Map.of())) {
      consumer.subscribe(List.of(HostCluster.TOPIC));
      return JavaClients.consume(consumer, count);
    }
  }

  /** Returns a script that runs the command with the unpacked archive on the path. */
  private static String installed(String command) {
    return "cd '%s'\n%s\n%s".formatted(INSTALL_DIR, example(INSTALL_GUIDE, "export"), command);
  }

  private static String example(String page, String prefix) {
    return GuidePage.read(page).examples().stream()
        .map(CommandExample::command)
        .filter(command -> command.startsWith(prefix))
        .findFirst()
        .orElseThrow(() -> new AssertionError(page + " has no example of " + prefix));
  }
}
