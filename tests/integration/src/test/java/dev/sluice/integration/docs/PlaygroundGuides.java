// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Follows the pages whose examples run against {@code sluice up}, and compares the output with the
 * documentation.
 *
 * <p>Ports and paths are replaced, and the drain timeouts are raised.
 */
public final class PlaygroundGuides {

  private static final String LIFECYCLE = "docs/proxy/lifecycle.md";
  private static final String README = "README.md";

  /** The bootstrap port and the automatic broker ports. */
  private static final int GATEWAY_PORTS = 65;

  private final Path dir;
  private final Path configFile;
  private final GuideShell shell;

  /**
   * Prepares a shell in the directory.
   *
   * @param up a running {@code sluice up} that has printed its addresses
   * @param basePort the value of its {@code --base-port}
   */
  public PlaygroundGuides(Path dir, SluiceProcess up, int basePort) throws IOException {
    var configLine = Pattern.compile("(?m)^config +(.*sluice\\.yaml)").matcher(up.output());
    int secondManagementPort = FreePorts.allocate();
    this.dir = dir;
    this.configFile = Path.of(configLine.results().findFirst().orElseThrow().group(1));
    this.shell =
        GuideShell.create(dir)
            .withManagementUrl(up.managementUrl())
            .withReplacement("9192", basePort)
            .withReplacement("9292", basePort + 100)
            .withReplacement("9390", secondManagementPort)
            .withReplacement("port: 9390", "port: " + secondManagementPort)
            .withReplacement("9392", FreePorts.allocateRange(GATEWAY_PORTS))
            .withReplacement("Port: 9493", "Port: " + FreePorts.allocateRange(GATEWAY_PORTS))
            .withReplacement("roll.yaml", configFile.resolveSibling("roll.yaml").toString());
  }

  /** Follows the lifecycle guide and the README, which leaves Kafka node 3 stopped. */
  public void verify() throws Exception {
    Subprocess.assumeInstalled("curl");
    // The documented drains complete, so they must not time out on a slow machine.
    editConfig(yaml -> yaml.replaceAll("drainTimeout: .*", "drainTimeout: 1h"));
    shell.runSuccessfully("sluice reload");

    verifyLifecycleGuide();
    shell.runSuccessfully("sluice start payments");
    verifyReadme();
  }

  private void verifyLifecycleGuide() throws Exception {
    var proxies = new ArrayList<Process>();
    try {
      for (var example : GuidePage.read(LIFECYCLE).examples()) {
        switch (example.command()) {
          case "./sluice up" -> awaitOutput("sluice status", "serving  healthy", 2);
          case "./sluice reload" -> {
            editConfig(yaml -> yaml.replaceFirst("maxConnections: \\d+", "maxConnections: 20000"));
            shell.runAndVerify(LIFECYCLE, example);
          }
          case "./sluice proxy -c second.yaml" -> {
            writeSecondConfig();
            proxies.add(shell.start("exec " + example.command(), dir.resolve("second.log")));
            awaitOutput(
                "sluice status --management-url http://localhost:9390",
                "serving  healthy|invoices  failed",
                2);
          }
          default -> shell.runAndVerify(LIFECYCLE, example);
        }
      }
    } finally {
      for (var proxy : proxies) {
        proxy.destroyForcibly().waitFor();
      }
    }
  }

  private void verifyReadme() throws Exception {
    for (var example : GuidePage.read(README).examples()) {
      if (example.command().equals("./sluice reload")) {
        editConfig(yaml -> yaml.replace("maxConnections: 20000", "maxConnections: 30000"));
      }
      if (example.command().startsWith("./sluice roll plan")) {
        shell.runSuccessfully(
            "bash '%s' '%s' stop 3"
                .formatted(configFile.resolveSibling("server.sh"), configFile.getParent()));
        awaitOutput(example.command(), "needed by the quorum: of 3 voters only \\{1, 2}", 2);
      }
      if (!example.expectedOutput().isEmpty()) {
        shell.runAndVerify(README, example);
      }
    }
  }

  private void editConfig(UnaryOperator<String> edit) throws IOException {
    Files.writeString(configFile, edit.apply(Files.readString(configFile)));
  }

  private void writeSecondConfig() throws IOException {
    var block =
        GuidePage.blocks(LIFECYCLE).stream()
            .filter(candidate -> candidate.text().contains("virtualClusters:"))
            .findFirst()
            .orElseThrow();
    Files.writeString(dir.resolve("second.yaml"), shell.applyReplacements(block.text()));
  }

  /** Repeats a command until the given number of its output lines contain the pattern. */
  private void awaitOutput(String command, String pattern, int lines) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(
            () -> {
              var output = shell.run(command);
              assertThat(output.lines().filter(Pattern.compile(pattern).asPredicate()))
                  .as("%s answered:%n%s", command, output)
                  .hasSize(lines);
            });
  }
}
