package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the alerts, systemd units, shell completion and images. Does not need a container engine.
 */
@Tag("acceptance")
class PackagingIT {

  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final Path MONITORING_DIR = ROOT.resolve("deploy/monitoring");
  private static final Path SYSTEMD_DIR = ROOT.resolve("deploy/systemd");
  private static final Path DOCKERFILE = ROOT.resolve("deploy/Dockerfile");
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final Pattern QUOTED_STRING = Pattern.compile("\"([^\"]*)\"");

  private static final String PROXY_CONFIG =
      """
      management: { port: 0 }
      virtualClusters:
        - name: orders
          targetCluster: { bootstrapServers: "127.0.0.1:1" }
          gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodeIdRanges: [ { name: all, start: 0, end: 0 } ] } } ]
      """;

  @TempDir private Path dir;

  @Test
  void shouldValidateAndFireEveryPrometheusAlert() throws Exception {
    var promtool = assumeInstalled("promtool", "prometheus");

    var checkResult = Subprocess.run(List.of(promtool, "check", "rules", alertsFile()), "");
    assertThat(checkResult.exitStatus()).as(checkResult.output()).isZero();
    var tests = "test/prometheus-alerts-test.yaml";
    var testResult =
        Subprocess.run(
            List.of(promtool, "test", "rules", MONITORING_DIR.resolve(tests).toString()), "");
    assertThat(testResult.exitStatus()).as(testResult.output()).isZero();
    var alertNames =
        Pattern.compile("alert: (\\w+)").matcher(Files.readString(Path.of(alertsFile()))).results();
    var testSource = Files.readString(MONITORING_DIR.resolve(tests));
    assertThat(alertNames.map(alert -> alert.group(1)))
        .as("alerts, each of which fires in a test")
        .isNotEmpty()
        .allMatch(name -> testSource.contains("alertname: " + name + "\n"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"sluice-proxy.service", "sluice-roll.service"})
  void shouldPassSystemdVerification(String name) throws Exception {
    var systemd = assumeInstalled("systemd-analyze", "systemd");
    var unit =
        Files.readString(SYSTEMD_DIR.resolve(name))
            .replace("/opt/sluice", SluiceProcess.home() + "");
    var unitFile = Files.writeString(dir.resolve(name), unit);

    var result = Subprocess.run(List.of(systemd, "verify", "--man=no", unitFile.toString()), "");
    assertThat(result.exitStatus()).as(result.output()).isZero();
    assertThat(result.output()).as("warnings").isEmpty();
    var invalidUnitFile =
        Files.writeString(unitFile, unit.replace("KillMode=mixed", "KillMode=sometimes"));
    assertThat(
            Subprocess.run(List.of(systemd, "verify", "--man=no", invalidUnitFile.toString()), "")
                .output())
        .contains("sometimes");
  }

  @Test
  void shouldCompleteCommandsAndOptionsInFish() throws Exception {
    var fish = assumeInstalled("fish", "fish");
    var script = dir.resolve("sluice.fish");
    Files.writeString(script, RollTestHarness.runSluice(List.of("completion", "fish")));

    assertThat(complete(fish, script, "sluice ro")).contains("roll\t");
    assertThat(complete(fish, script, "sluice roll pl"))
        .contains("plan\tShow the state of each node");
    assertThat(complete(fish, script, "sluice roll plan --rea")).contains("--reason\t");
    assertThat(complete(fish, script, "sluice status -o ya")).contains("yaml");
    assertThat(complete(fish, script, "sluice status --rea")).doesNotContain("--reason");
  }

  private static String complete(String fish, Path script, String line) throws Exception {
    var command = "source '%s'; complete -C '%s'".formatted(script, line);
    return Subprocess.run(List.of(fish, "--no-config", "-c", command), "").output();
  }

  /** Emulates each Dockerfile instruction with a temporary directory as the file system root. */
  @Test
  void shouldStartAndStopProxyInstalledByDockerfile() throws Exception {
    var root = Files.createDirectories(dir.resolve("root"));
    var launchInstructions = new HashMap<String, List<String>>();
    for (var instruction : Files.readAllLines(DOCKERFILE)) {
      var words = instruction.split(" ", 2);
      switch (words[0]) {
        case "#" -> {}
        case "FROM" -> assertThat(words[1]).matches("eclipse-temurin:25-jdk");
        case "ADD" -> emulateAdd(words[1].split(" ", -1), root);
        case "RUN" -> runShell(root, relocatePaths(root, words[1]));
        case "USER" -> assertThat(Files.readAllLines(root.resolve("users"))).contains(words[1]);
        case "ENTRYPOINT", "CMD" -> launchInstructions.put(words[0], parseExecForm(words[1]));
        default -> throw new AssertionError("Unsupported Dockerfile instruction: " + instruction);
      }
    }
    var command = new ArrayList<>(launchInstructions.getOrDefault("ENTRYPOINT", List.of()));
    command.addAll(launchInstructions.getOrDefault("CMD", List.of()));
    command.replaceAll(word -> relocatePaths(root, word));
    var configFile = Path.of(command.getLast());
    Files.createDirectories(Optional.ofNullable(configFile.getParent()).orElseThrow());
    Files.writeString(configFile, PROXY_CONFIG.formatted(FreePorts.allocateRange(2)));
    assertStartsAndStops(Path.of(command.getFirst()), command.subList(1, command.size()));
  }

  /** Unpacks the distribution archive as {@code ADD} does. */
  private void emulateAdd(String[] operands, Path root) throws Exception {
    var home = SluiceProcess.home();
    var context = Files.createDirectories(dir.resolve("context"));
    var archive = context.resolve(home.getFileName() + ".tar.gz");
    runShell(
        root,
        "tar czf '%s' --exclude '*.aot' -C '%s' '%s'"
            .formatted(archive, home.getParent(), home.getFileName()));
    var destination = relocatePaths(root, operands[1]);
    runShell(
        root,
        "mkdir -p '%s' && tar xzf '%s'/%s -C '%s'"
            .formatted(destination, context, operands[0], destination));
  }

  @Test
  void shouldUseBundledRuntimeInImage() throws Exception {
    var root = Files.createDirectories(dir.resolve("root"));
    runShell(root, "'" + ROOT.resolve("tools/build/image") + "'");
    var image = ROOT.resolve("app/target/image").resolve(SluiceProcess.home().getFileName());
    var file = dir.resolve("proxy.yaml");
    Files.writeString(file, PROXY_CONFIG.formatted(FreePorts.allocateRange(2)));

    var java =
        assertStartsAndStops(image.resolve("bin/sluice"), List.of("proxy", "-c", file.toString()));
    assertThat(java).startsWith(image.toString());
    assertThat(image.resolveSibling(image.getFileName() + "-image.tar.gz")).isNotEmptyFile();
  }

  /**
   * Asserts that the launcher execs the JVM, so that signals reach it, and returns the path of the
   * JVM.
   */
  private static String assertStartsAndStops(Path script, List<String> arguments) throws Exception {
    try (var proxy = SluiceProcess.start(script, arguments.toArray(String[]::new))) {
      proxy.awaitAnyOutput("Management API is listening");
      var java =
          ProcessHandle.of(proxy.pid()).flatMap(handle -> handle.info().command()).orElse("");
      assertThat(java).endsWith("/java");
      proxy.signal("TERM");
      assertThat(proxy.awaitExit()).as(proxy.output()).isZero();
      return java;
    }
  }

  private void runShell(Path root, String command) throws Exception {
    var binDir = Files.createDirectories(dir.resolve("programs"));
    // This stub only records the user name.
    var useradd =
        Files.writeString(
            binDir.resolve("useradd"),
            "#!/bin/sh\nfor name; do :; done; echo \"$name\" >> '" + root + "/users'\n");
    assertThat(useradd.toFile().setExecutable(true)).isTrue();
    var output = dir.resolve("said.txt");
    var builder =
        new ProcessBuilder("bash", "-c", command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().merge("PATH", binDir.toString(), (path, stubDir) -> stubDir + ":" + path);
    var process = builder.start();
    try {
      boolean exited = process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      assertThat(exited).as(command + ": " + Files.readString(output)).isTrue();
      assertThat(process.exitValue()).as(command + ": " + Files.readString(output)).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  private static String relocatePaths(Path root, String command) {
    return command.replaceAll("(^|[ '])(/opt/|/etc/)", "$1" + root + "$2");
  }

  private static List<String> parseExecForm(String words) {
    return QUOTED_STRING.matcher(words).results().map(word -> word.group(1)).toList();
  }

  private static String alertsFile() {
    return MONITORING_DIR.resolve("prometheus-alerts.yaml").toString();
  }

  /** Returns the path of a tool, or skips the test if the tool is not installed. */
  private static String assumeInstalled(String name, String debianPackage) {
    var program = Subprocess.findOnPath(name);
    if (program.isEmpty()) {
      System.err.printf(
          "SKIPPED: PackagingIT, %s is not installed (Debian package %s)%n", name, debianPackage);
    }
    assumeTrue(program.isPresent(), name);
    return program.orElseThrow().toString();
  }
}
