// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs Kroxylicious and Sluice side by side with the configuration from the migration guide.
 *
 * <p>{@code kroxylicious/fetch} downloads Kroxylicious from Maven Central.
 */
@Tag("acceptance")
@ExtendWith(SharedClusterExtension.class)
class KroxyliciousGuideIT {

  private static final String PAGE = "docs/proxy/migrating-from-kroxylicious.md";
  private static final Path KROXYLICIOUS_DIR = Path.of("kroxylicious").toAbsolutePath();
  private static final Path CLASS_PATH = KROXYLICIOUS_DIR.resolve("target").resolve("class-path");

  /** Each proxy has a bootstrap port, three broker ports and a management port. */
  private static final int PORTS = 5;

  private static final int MANAGEMENT_PORT_OFFSET = 4;

  private static final String DOCUMENTED_BROKER = "localhost:9092";

  @TempDir private Path dir;
  private final int kroxyliciousPort = FreePorts.allocateRange(2 * PORTS);
  private final int sluicePort = kroxyliciousPort + PORTS;

  @BeforeAll
  static void fetchKroxylicious() throws Exception {
    Subprocess.assumeInstalled("kcat", "curl");
    var fetch = Subprocess.run(List.of(KROXYLICIOUS_DIR.resolve("fetch").toString()), "");
    assumeTrue(Files.exists(CLASS_PATH), "Kroxylicious is not available: " + fetch.output());
  }

  @Test
  void shouldRunBothProxiesWithSameConfig(LocalCluster kafka) throws Exception {
    var bootstrapServers = kafka.bootstrapServers();
    var shell =
        GuideShell.create(dir)
            .withReplacement("localhost:9192", "localhost:" + sluicePort)
            .withReplacement(DOCUMENTED_BROKER, bootstrapServers)
            .withReplacement("--duration 30s", "--duration 10s --rate 20");
    var topic = new JavaClients(bootstrapServers).createTopic(1, 3);
    var yaml =
        GuidePage.blocks(PAGE).stream()
            .filter(block -> block.language().equals("yaml"))
            .findFirst()
            .orElseThrow()
            .text();
    writeConfig("theirs.yaml", yaml, kroxyliciousPort, bootstrapServers);
    writeConfig("proxy.yaml", yaml, sluicePort, bootstrapServers);
    try (var kroxylicious = new KroxyliciousProcess();
        var sluice = SluiceProcess.start("proxy", "-c", dir.resolve("proxy.yaml").toString())) {
      sluice.awaitOutput("to=\"serving\"");
      sluice.awaitOutput("Management API is listening");
      kroxylicious.awaitServing(shell);
      assertDelivered(shell, topic, kroxyliciousPort, sluicePort, "Kroxylicious to Sluice");
      assertDelivered(shell, topic, sluicePort, kroxyliciousPort, "Sluice to Kroxylicious");
      for (int port : List.of(kroxyliciousPort, sluicePort)) {
        assertThat(shell.run("curl -s localhost:" + (port + MANAGEMENT_PORT_OFFSET) + "/metrics"))
            .as("metrics of the proxy on port " + port)
            .contains("# TYPE ");
      }
      for (var example : GuidePage.read(PAGE).examples()) {
        shell.runAndVerify(PAGE, example);
      }
    }
  }

  /** Writes the documented configuration with the given ports. */
  private void writeConfig(String name, String yaml, int port, String bootstrapServers)
      throws IOException {
    assertThat(yaml).contains("port: 9190", "localhost:9192", DOCUMENTED_BROKER);
    Files.writeString(
        dir.resolve(name),
        yaml.replace("port: 9190", "port: " + (port + MANAGEMENT_PORT_OFFSET))
            .replace("localhost:9192", "localhost:" + port)
            .replace(DOCUMENTED_BROKER, bootstrapServers));
  }

  private static void assertDelivered(
      GuideShell shell, String topic, int producerPort, int consumerPort, String value)
      throws Exception {
    var produced =
        shell.run(
            "echo '%s' | kcat -P -b localhost:%d -t %s".formatted(value, producerPort, topic));
    assertThat(shell.run("kcat -C -e -q -b localhost:%d -t %s".formatted(consumerPort, topic)))
        .as("producer output: " + produced)
        .contains(value + "\n");
  }

  private final class KroxyliciousProcess implements AutoCloseable {

    private final Path logFile = dir.resolve("theirs.log");
    private final Process process;

    KroxyliciousProcess() throws IOException {
      process =
          new ProcessBuilder(
                  Subprocess.javaCommand(
                      Files.readString(CLASS_PATH).strip(),
                      KROXYLICIOUS_DIR.resolve("RunKroxylicious.java").toString(),
                      dir.resolve("theirs.yaml").toString()))
              .redirectErrorStream(true)
              .redirectOutput(logFile.toFile())
              .start();
    }

    void awaitServing(GuideShell shell) {
      await("Kroxylicious is serving")
          .atMost(Duration.ofMinutes(3))
          .untilAsserted(
              () ->
                  assertThat(shell.run("kcat -L -m 2 -b localhost:" + kroxyliciousPort))
                      .as("%s, output: %s", process, Files.readString(logFile))
                      .contains("broker 1 at localhost:"));
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }
}
