// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the guides for starting and operating the proxy as one session, and compares the output
 * with the documentation.
 *
 * <p>Addresses, the topic and the cluster ID are replaced, and the drain timeouts are raised.
 */
@Tag("acceptance")
class GuideCommandsIT {

  private static final String GETTING_STARTED = "docs/proxy/getting-started.md";
  private static final String RELOAD = "docs/proxy/reload.md";
  private static final String DRAIN = "docs/proxy/drain.md";
  private static final String CONFIG_FILE = "sluice.yaml";
  private static final String TUTORIAL_LIMITS = "limits: { maxConnections: 5000 }";

  /** The bootstrap port, the automatic broker ports and the management port. */
  private static final int PORTS = 66;

  /** {@code UpCommandIT}, {@code DemoCommandIT} and the build itself cover these. */
  private static final Set<String> TESTED_ELSEWHERE =
      Set.of(
          "./sluice up",
          "./sluice reload",
          "./sluice drain payments",
          "./sluice demo",
          "mvn verify");

  @TempDir private Path dir;
  private final List<SluiceProcess> proxies = new ArrayList<>();

  @AfterEach
  void stopProxies() throws IOException {
    for (var proxy : proxies) {
      proxy.close();
    }
  }

  @Test
  void shouldShowOnlyTestedProxyCommandsInReadme() {
    assertThat(commands("README.md"))
        .filteredOn(command -> !TESTED_ELSEWHERE.contains(command))
        .filteredOn(command -> !command.contains("sluice roll "))
        .isNotEmpty()
        .isSubsetOf(commands(GETTING_STARTED));
  }

  private static List<String> commands(String page) {
    return GuidePage.read(page).examples().stream().map(CommandExample::command).toList();
  }

  @Test
  @ExtendWith(SharedClusterExtension.class)
  void shouldMatchDocumentedOutput(LocalCluster kafka) throws Exception {
    Subprocess.assumeInstalled("kcat", "curl");
    int port = FreePorts.allocateRange(PORTS);
    var topic = new JavaClients(kafka.bootstrapServers()).createTopic();
    var shell = createShell(kafka, port).withReplacement("greetings", topic);

    var clients = new JavaClients("localhost:" + port);
    followTutorial(shell, clients, topic);
    try (var producer = clients.producer(Map.of(CommonClientConfigs.CLIENT_ID_CONFIG, "shop"))) {
      JavaClients.produce(producer, topic, 1);
      verifyPage(shell, "docs/proxy/monitoring.md");
      verifyPage(shell, "docs/proxy/troubleshooting.md");
      editConfig(TUTORIAL_LIMITS, "limits: { maxConnections: 20000 }");
      Files.copy(dir.resolve(CONFIG_FILE), dir.resolve("new.yaml"));
      verifyPage(shell, RELOAD);
      shell.runSuccessfully("sluice reload"); // Rejects a wrong checksum.
      for (var example : GuidePage.read(DRAIN).examples()) {
        if (example.command().startsWith("sluice drain")) {
          JavaClients.produce(producer, topic, 1); // Reconnects after the restart.
        }
        shell.runAndVerify(DRAIN, example);
      }
    }
    assertThat(proxies.getLast().awaitExit()).isZero();
  }

  private GuideShell createShell(LocalCluster kafka, int port) throws IOException {
    int managementPort = port + PORTS - 1;
    var brokers = kafka.bootstrapServers().split(",", -1);
    var shell =
        GuideShell.create(dir)
            .withManagementUrl("http://127.0.0.1:" + managementPort)
            .withReplacement("port: 9190", "port: " + managementPort)
            .withReplacement("9192", port)
            .withReplacement("azV9Wo5OQzGm7kS1xq3pTw", kafka.clusterId())
            .withReplacement(
                "--bootstrap-server kafka-1:9092",
                "--bootstrap-server %s --listen localhost:%d --management-port %d"
                    .formatted(brokers[0], port, managementPort));
    for (int nodeId = 1; nodeId <= brokers.length; nodeId++) {
      shell =
          shell
              .withReplacement("kafka-" + nodeId + ":9092", brokers[nodeId - 1])
              .withReplacement(String.valueOf(9193 + nodeId), port + 1 + nodeId);
    }
    return shell;
  }

  /** Follows the tutorial, with a Java client in place of the consumer that its reader starts. */
  private void followTutorial(GuideShell shell, JavaClients clients, String topic)
      throws Exception {
    var examples = GuidePage.read(GETTING_STARTED).examples();
    int reloadIndex = commands(GETTING_STARTED).indexOf("sluice reload");
    for (var example : examples.subList(0, reloadIndex)) {
      var command = example.command();
      if (command.startsWith("sluice proxy") && !command.contains("--print-config")) {
        replaceProxy(shell, command);
      } else {
        shell.runAndVerify(GETTING_STARTED, example);
      }
    }
    assertThat(GuidePage.findBlock(GETTING_STARTED, "limits:")).contains(TUTORIAL_LIMITS);
    addToVirtualCluster(TUTORIAL_LIMITS);
    try (var producer = clients.producer(Map.of())) {
      JavaClients.produce(producer, topic, 1);
      for (var example : examples.subList(reloadIndex, examples.size())) {
        shell.runAndVerify(GETTING_STARTED, example);
      }
      JavaClients.produce(producer, topic, 1); // Reconnects after the drain.
    }
    awaitHealthy(shell);
  }

  private static void verifyPage(GuideShell shell, String page) throws Exception {
    for (var example : GuidePage.read(page).examples()) {
      shell.runAndVerify(page, example);
    }
  }

  private void replaceProxy(GuideShell shell, String command) throws Exception {
    if (!proxies.isEmpty()) {
      proxies.getLast().signal("TERM");
      proxies.getLast().awaitExit();
    }
    if (command.contains(CONFIG_FILE)) {
      // The documented drains complete, so they must not time out on a slow machine.
      addToVirtualCluster("drainTimeout: 1h");
      appendToConfig("network: { proxy: { shutdownTimeout: 1h } }\n");
    }
    var arguments =
        Stream.of(shell.applyReplacements(command).split(" ", -1))
            .skip(1)
            .map(word -> word.equals(CONFIG_FILE) ? dir.resolve(word).toString() : word);
    proxies.add(SluiceProcess.start(arguments.toArray(String[]::new)));
    proxies.getLast().awaitOutput("Management API is listening");
    awaitHealthy(shell);
  }

  private static void awaitHealthy(GuideShell shell) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(
            () ->
                assertThat(shell.run("sluice status kafka"))
                    .contains("serving  healthy", "broker 3 at")
                    .doesNotContain("unknown"));
  }

  private void appendToConfig(String yaml) throws IOException {
    Files.writeString(dir.resolve(CONFIG_FILE), yaml, StandardOpenOption.APPEND);
  }

  private void addToVirtualCluster(String setting) throws IOException {
    var name = "  - name: kafka\n";
    editConfig(name, name + "    " + setting + "\n");
  }

  private void editConfig(String original, String replacement) throws IOException {
    var file = dir.resolve(CONFIG_FILE);
    Files.writeString(file, Files.readString(file).replace(original, replacement));
  }
}
