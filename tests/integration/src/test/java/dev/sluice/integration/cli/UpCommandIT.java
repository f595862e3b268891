// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.integration.docs.PlaygroundGuides;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code sluice up} from the tools archive, and the documented examples that use it. */
@Tag("integration")
class UpCommandIT {

  private static final int PORTS = 104;

  @Test
  @Tag("acceptance")
  void shouldServeClientsMatchGuidesAndStopAllProcessesOnSigint(@TempDir Path dir)
      throws Exception {
    var port = FreePorts.allocateRange(PORTS);
    var link = Files.createSymbolicLink(dir.resolve("my sluice"), SluiceProcess.toolsLauncher());
    try (var up =
        SluiceProcess.start(link, "up", "--base-port", "" + port, "--management-port", "0")) {
      up.awaitOutput("Press Ctrl-C to stop.");
      var managementUrl = up.managementUrl();

      assertThat(up.output()).contains("--management-port 9191", "roll at http://127.0.0.1:9191");
      assertThat(up.output()).contains("'" + link + "' status", "'" + link + "' roll run");
      assertThat(runSluice("status", "--management-url", managementUrl))
          .contains("orders    serving", "payments  serving");
      assertThat(runSluice("reload", "--management-url", managementUrl))
          .contains("Reload unchanged");
      try (var config =
          URI.create(managementUrl + "/api/v1/virtual-clusters/orders/config")
              .toURL()
              .openStream()) {
        assertThat(config).asString(StandardCharsets.UTF_8).contains("name: orders");
      }
      awaitSampleTraffic(port);
      new PlaygroundGuides(dir, up, port).verify();

      var children = up.descendants();
      assertThat(children).isNotEmpty();
      up.signal("INT");
      // On a slow machine, the drain of the sample traffic can time out.
      assertThat(up.awaitExit()).as(up.output()).isIn(ExitStatus.SUCCESS, ExitStatus.FORCE_CLOSED);
      assertThat(up.output()).doesNotContain("clientId=", "\tat ");
      await("all child processes have exited")
          .atMost(JavaClients.TIMEOUT)
          .until(() -> children.stream().noneMatch(ProcessHandle::isAlive));
    }
  }

  @Test
  void shouldReportPortInUseBeforeStarting() throws Exception {
    var port = FreePorts.allocateRange(PORTS);
    try (var _ = new ServerSocket(port + 2);
        var up =
            SluiceProcess.start(
                SluiceProcess.toolsLauncher(),
                "up",
                "--base-port",
                "" + port,
                "--management-port",
                "0")) {
      assertThat(up.awaitExit()).isEqualTo(1);
      assertThat(up.output())
          .contains((port + 2) + " (virtual cluster orders, node 2)")
          .doesNotContain("Starting", "\tat ");
    }
  }

  /** A committed offset above zero shows that records have been produced and consumed. */
  private static void awaitSampleTraffic(int port) {
    try (var admin = new JavaClients("localhost:" + port).admin()) {
      for (var group : List.of("fulfillment", "fraud-detector")) {
        await("the sample consumer " + group + " has committed an offset")
            .atMost(JavaClients.TIMEOUT)
            .ignoreExceptions()
            .until(
                () -> admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get(),
                offsets -> offsets.values().stream().anyMatch(offset -> offset.offset() > 0));
      }
    }
  }

  private static String runSluice(String... arguments) throws IOException, InterruptedException {
    try (var process = SluiceProcess.start(arguments)) {
      assertThat(process.awaitExit()).as(process.output()).isZero();
      return process.stdout();
    }
  }
}
