package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.PrivateHostsFile;
import dev.sluice.integration.fixture.SluiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Runs documented commands in a shell that has the distribution on its path.
 *
 * @param dir the working directory
 * @param environment additional environment variables
 * @param replacements replacements for the addresses and names in the documentation
 * @param hosts the host names that resolve to loopback in the shell
 */
record GuideShell(
    Path dir,
    Duration timeout,
    Map<String, String> environment,
    Map<String, String> replacements,
    Optional<PrivateHostsFile> hosts) {

  /** Drain progress is printed once per second, so a fast drain may print none. */
  private static final Pattern PROGRESS = Pattern.compile(".* connections? remaining, .*");

  private static final String EXIT_STATUS_PREFIX = "exit status ";

  /** Commands that recover from a failure that does not occur in the test. */
  private static final Set<String> ALLOWED_TO_FAIL = Set.of("sluice retry orders");

  static GuideShell create(Path dir) throws IOException {
    var command = SluiceProcess.home().resolve("bin").resolve("sluice");
    Files.createSymbolicLink(dir.resolve("sluice"), command);
    var environment =
        Map.of(
            "JAVA_HOME",
            System.getProperty("java.home"),
            "PATH",
            dir + ":" + System.getenv("PATH"));
    return new GuideShell(dir, JavaClients.TIMEOUT, environment, Map.of(), Optional.empty());
  }

  GuideShell withTimeout(Duration newTimeout) {
    return new GuideShell(dir, newTimeout, environment, replacements, hosts);
  }

  GuideShell withManagementUrl(String uri) {
    var updated = new HashMap<>(environment);
    updated.put("SLUICE_MANAGEMENT_URL", uri);
    return new GuideShell(dir, timeout, updated, replacements, hosts)
        .withReplacement("localhost:9190", uri.replaceFirst("https?://", ""));
  }

  GuideShell withReplacement(String port, int actualPort) {
    return withReplacement("localhost:" + port, "localhost:" + actualPort);
  }

  GuideShell withEnv(String variable, String value) {
    var updated = new HashMap<>(environment);
    updated.put(variable, value);
    return new GuideShell(dir, timeout, updated, replacements, hosts);
  }

  GuideShell withHosts(PrivateHostsFile privateHosts) {
    return new GuideShell(dir, timeout, environment, replacements, Optional.of(privateHosts));
  }

  GuideShell withReplacement(String original, String replacement) {
    var updated = new HashMap<>(replacements);
    updated.put(original, replacement);
    return new GuideShell(dir, timeout, environment, updated, hosts);
  }

  /**
   * Asserts that a command prints every documented line, ignoring numbers, or that it succeeds if
   * no output is documented.
   */
  void runAndVerify(String page, CommandExample example) throws IOException, InterruptedException {
    var output = run(example.command() + "\necho \"" + EXIT_STATUS_PREFIX + "$?\"");
    if (example.expectedOutput().isEmpty() && !ALLOWED_TO_FAIL.contains(example.command())) {
      assertThat(output).as("%s: %s", page, example.command()).endsWith(EXIT_STATUS_PREFIX + "0\n");
    }
    var normalizedLines = output.lines().map(GuidePage::normalize).toList();
    for (var line : example.expectedOutput()) {
      if (!PROGRESS.matcher(line).matches()) {
        assertThat(normalizedLines)
            .as("%s: %s%nanswered:%n%s", page, example.command(), output)
            .contains(GuidePage.normalize(line));
      }
    }
    assertThat(output)
        .as("%s: %s", page, example.command())
        .doesNotContain("Unknown option", "not found", "\tat ");
  }

  /** Wraps a command so that it uses the private hosts file, if there is one. */
  List<String> wrapCommand(List<String> program) {
    return hosts.map(privateHosts -> privateHosts.wrapCommand(program)).orElse(program);
  }

  /** Runs a command and returns its combined standard output and standard error. */
  String run(String command) throws IOException, InterruptedException {
    var localCommand = applyReplacements(command);
    var output = Files.createTempFile(dir, "said", ".txt");
    var process = start(command, output);
    try {
      process.getOutputStream().close();
      boolean exited = process.waitFor(timeout.toSeconds(), TimeUnit.SECONDS);
      assertThat(exited).as(localCommand + ": " + Files.readString(output)).isTrue();
      return Files.readString(output);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /** Starts a command in the background. The caller must stop the process. */
  Process start(String command, Path output) throws IOException {
    var builder =
        new ProcessBuilder(wrapCommand(List.of("bash", "-c", applyReplacements(command))))
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().putAll(environment);
    return builder.start();
  }

  String applyReplacements(String command) {
    var localCommand = command;
    for (var entry : replacements.entrySet()) {
      localCommand = localCommand.replace(entry.getKey(), entry.getValue());
    }
    return localCommand;
  }
}
