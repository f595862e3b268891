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
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the introductory and reload guides in order and compares their output with
 * the documentation.
 *
 * <p>Only the ports are replaced.
 */
@Tag("acceptance")
class GuideCommandsIT {

  private static final int UP_PORTS = 104;
  private static final int PAYMENTS_PORT_OFFSET = 100;

  /** The management and gateway ports of the proxy that the reader configures. */
  private static final int TUTORIAL_PROXY_PORTS = 66;

  /** The bootstrap port and the ports of nodes 0 to 3. */
  private static final int RELOAD_GATEWAY_PORTS = 5;

  /** Maps commands that cannot run here to the place where they are tested. */
  private static final Map<String, String> SKIPPED_COMMANDS =
      Map.of(
          "./sluice proxy --bootstrap-server kafka-1:9092",
          "getting-started.md, in the background; elsewhere it would take the port 9190",
          "./sluice proxy -c sluice.yaml",
          "getting-started.md, in the background",
          "./sluice up",
          "the setup of this test",
          "./sluice demo",
          "DemoCommandIT",
          "mvn verify",
          "the build itself",
          "./sluice reload",
          "getting-started.md, against a proxy that has a configuration file");

  @TempDir private Path dir;
  private int port;
  private String bootstrapServers = "";

  @Test
  void shouldMatchDocumentedOutputInIntroductoryGuides() throws Exception {
    Subprocess.assumeInstalled("kcat", "curl");
    port = FreePorts.allocateRange(UP_PORTS + TUTORIAL_PROXY_PORTS);
    var shell = GuideShell.create(dir);
    // The sample clients would make the outcomes in the drain reports vary.
    try (var up =
        SluiceProcess.start(
            SluiceProcess.toolsLauncher(),
            "up",
            "--no-traffic",
            "--base-port",
            "" + port,
            "--management-port",
            "0")) {
      up.awaitOutput("Press Ctrl-C to stop.");
      bootstrapServers = up.output().replaceFirst("(?s).*\\nKafka +(\\S+)\n.*", "$1");
      var localShell =
          shell
              .withManagementUrl(up.managementUrl())
              .withReplacement("localhost:9092", bootstrapServers)
              .withReplacement("9192", port)
              .withReplacement("9292", port + PAYMENTS_PORT_OFFSET)
              .withReplacement("9290", port + UP_PORTS)
              .withReplacement("-port 9290", "-port " + (port + UP_PORTS))
              .withReplacement("9392", port + UP_PORTS + 1);
      awaitHealthy(localShell, "localhost:9190");
      extendDrainTimeouts(up, localShell);
      verifyPage(localShell, "README.md");
      assertThat(localShell.run("kcat -b localhost:9192 -L"))
          .contains("greetings")
          .doesNotContain("sample-");
      try (var _ = new KcatConsumers()) {
        verifyPage(localShell, "docs/proxy/getting-started.md");
        verifyPage(localShell, "docs/proxy/operations.md");
        verifyPage(localShell, "docs/troubleshooting.md");
      }
    }
  }

  private static void awaitHealthy(GuideShell shell, String managementAddress) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(
            () ->
                assertThat(shell.run("sluice status --management-url http://" + managementAddress))
                    .contains("serving  healthy")
                    .doesNotContain("unknown", "initializing"));
  }

  /** The documented drains complete, so they must not time out on a slow machine. */
  private static void extendDrainTimeouts(SluiceProcess up, GuideShell shell) throws Exception {
    var file = Path.of(up.output().replaceFirst("(?s).*\\nconfig +(\\S+) .*", "$1"));
    Files.writeString(
        file, Files.readString(file).replaceAll("drainTimeout: \\w+", "drainTimeout: 1h"));
    shell.runSuccessfully("sluice reload");
  }

  /** The guide previews a file with a higher connection limit and then applies it. */
  @Test
  @ExtendWith(SharedClusterExtension.class)
  void shouldMatchDocumentedOutputInReloadGuide(LocalCluster kafka) throws Exception {
    port = FreePorts.allocateRange(2 * RELOAD_GATEWAY_PORTS);
    int managementPort = FreePorts.allocate();
    bootstrapServers = kafka.bootstrapServers();
    Files.writeString(dir.resolve("token"), "test-token");
    var file = Files.writeString(dir.resolve("proxy.yaml"), yaml(managementPort, 10_000));
    var next = Files.writeString(dir.resolve("next.yaml"), yaml(managementPort, 20_000));
    var shell = GuideShell.create(dir).withManagementUrl("http://127.0.0.1:" + managementPort);
    try (var proxy = SluiceProcess.start("proxy", "-c", file.toString())) {
      proxy.awaitAnyOutput("Management API is listening");
      proxy.awaitAnyOutput("virtualCluster=\"orders\" from=\"initializing\" to=\"serving\"");
      var clients = new JavaClients("127.0.0.1:" + port);
      try (var first = clients.admin();
          var second = clients.admin()) {
        assertThat(JavaClients.getResult(first.describeCluster().nodes())).isNotEmpty();
        assertThat(JavaClients.getResult(second.describeCluster().nodes())).isNotEmpty();
        for (var example : GuidePage.read("docs/proxy/reload.md").examples()) {
          if (!example.command().contains("next.yaml")) {
            Files.copy(next, file, StandardCopyOption.REPLACE_EXISTING);
          }
          shell.runAndVerify("docs/proxy/reload.md", withoutClientRows(example));
        }
      }
    }
  }

  /** Removes the rows of the guide's example applications, which this test does not run. */
  private static CommandExample withoutClientRows(CommandExample example) {
    return new CommandExample(
        example.command(),
        example.expectedOutput().stream()
            .filter(line -> !line.startsWith("billing ") && !line.startsWith("checkout "))
            .toList());
  }

  private String yaml(int managementPort, int maxConnections) {
    var cluster =
        """
          - name: %s
            targetCluster: { bootstrapServers: "%s" }
            gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodeIdRanges: [ { name: all, start: 0, end: 3 } ] } } ]
            limits: { maxConnections: %d }
        """;
    return """
        management: { port: %d, tokenFile: token }
        reload: { watch: false }
        virtualClusters:
        %s%s"""
        .formatted(
            managementPort,
            cluster.formatted("orders", bootstrapServers, port, maxConnections),
            cluster.formatted("payments", bootstrapServers, port + RELOAD_GATEWAY_PORTS, 10_000));
  }

  /** Writes the tutorial's configuration file with free ports. */
  private void writeTutorialConfig() throws IOException {
    var page = Files.readString(Path.of("../..", "docs/proxy/getting-started.md"));
    var yaml = Pattern.compile("```yaml\\n(.*?)```", Pattern.DOTALL).matcher(page);
    assertThat(yaml.find()).isTrue();
    var localYaml =
        yaml.group(1)
            .replace("port: 9290", "port: " + (port + UP_PORTS))
            .replace("localhost:9392", "localhost:" + (port + UP_PORTS + 1))
            .replace("localhost:9092", bootstrapServers);
    Files.writeString(dir.resolve("sluice.yaml"), localYaml);
  }

  private void verifyPage(GuideShell shell, String name) throws Exception {
    var proxies = new ArrayList<SluiceProcess>();
    try {
      for (var example : GuidePage.read(name).examples()) {
        if (name.endsWith("getting-started.md")
            && example.command().startsWith("./sluice proxy")
            && !example.command().contains("--print-config")) {
          // Each proxy replaces the previous one on the same ports.
          if (!proxies.isEmpty()) {
            proxies.getLast().signal("TERM");
            proxies.getLast().awaitExit();
          }
          writeTutorialConfig();
          var arguments =
              Stream.of(shell.applyReplacements(example.command()).split(" ", -1))
                  .skip(1)
                  .map(word -> word.endsWith(".yaml") ? dir.resolve(word).toString() : word);
          proxies.add(SluiceProcess.start(arguments.toArray(String[]::new)));
          proxies.getLast().awaitOutput("Management API is listening");
          awaitHealthy(shell, "localhost:9290");
        } else {
          verifyExample(shell, name, example);
        }
      }
    } finally {
      for (var proxy : proxies) {
        proxy.close();
      }
    }
  }

  private void verifyExample(GuideShell shell, String page, CommandExample example)
      throws Exception {
    if (SKIPPED_COMMANDS.containsKey(example.command())
        || example.command().contains("sluice roll ")) {
      return;
    }
    if (example.expectedOutput().stream().anyMatch(line -> line.contains("is already in use"))) {
      shell.runAndVerify(page, new CommandExample("./sluice drain payments", List.of()));
      try (var _ = new ServerSocket(port + PAYMENTS_PORT_OFFSET)) {
        shell.runAndVerify(page, example);
      }
    } else {
      shell.runAndVerify(page, example);
    }
  }

  /** Consumes through each virtual cluster so that the commands have connections to report. */
  private final class KcatConsumers implements AutoCloseable {

    private final List<Process> processes = new ArrayList<>();

    KcatConsumers() throws IOException {
      for (int gatewayPort : List.of(port, port + PAYMENTS_PORT_OFFSET)) {
        processes.add(
            new ProcessBuilder(
                    "kcat", "-b", "localhost:" + gatewayPort, "-C", "-t", "greetings", "-u")
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("read-" + gatewayPort).toFile())
                .start());
      }
      for (int gatewayPort : List.of(port, port + PAYMENTS_PORT_OFFSET)) {
        await("kcat has consumed from port " + gatewayPort)
            .atMost(JavaClients.TIMEOUT)
            .until(() -> Files.readString(dir.resolve("read-" + gatewayPort)).contains("hello"));
      }
    }

    @Override
    public void close() {
      processes.forEach(Process::destroyForcibly);
    }
  }
}
