// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.docs.GuidePage.CommandExample;
import dev.sluice.integration.fixture.PrivateHostsFile;
import dev.sluice.integration.fixture.SluiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs documented commands in a shell that has the distribution on its path.
 *
 * <p>A test must replace each documented port with a free one, or the command is rejected.
 *
 * <p>With {@code -Dgenerate=true}, the output that a page shows for a command is replaced with the
 * actual output, in which the replacements are undone. To add an example, write any line below it.
 *
 * @param dir the working directory
 * @param environment additional environment variables
 * @param replacements replacements for the addresses and names in the documentation
 * @param hosts the host names that resolve to loopback in the shell
 */
public record GuideShell(
    Path dir,
    Map<String, String> environment,
    Map<String, String> replacements,
    Optional<PrivateHostsFile> hosts) {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** A fast drain may print no progress, and may end before a client has reconnected. */
  private static final Pattern OPTIONAL_LINE =
      Pattern.compile(
          ".* (connections? remaining,|opened during the drain) .*"
              + "|\\S+: (initializing|serving|draining|stopped)");

  private static final Pattern DOCUMENTED_PORT = Pattern.compile("(:|port:? )9\\d{3}\\b");

  private static final String EXIT_STATUS_PREFIX = "exit status ";

  /** Commands that recover from a failure that does not occur in the test. */
  private static final Set<String> ALLOWED_TO_FAIL = Set.of("sluice start orders");

  public static GuideShell create(Path dir) throws IOException {
    var command = SluiceProcess.toolsLauncher(); // Like ./sluice in a checkout.
    Files.createSymbolicLink(dir.resolve("sluice"), command);
    var environment =
        Map.of(
            "JAVA_HOME",
            System.getProperty("java.home"),
            "PATH",
            dir + ":" + System.getenv("PATH"));
    // By default, kcat waits only five seconds for metadata.
    return new GuideShell(dir, environment, Map.of("kcat ", "kcat -m 60 "), Optional.empty());
  }

  GuideShell withManagementUrl(String uri) {
    var updated = new HashMap<>(environment);
    updated.put("SLUICE_MANAGEMENT_URL", uri);
    return new GuideShell(dir, updated, replacements, hosts)
        .withReplacement("localhost:9190", uri.replaceFirst("https?://", ""));
  }

  public GuideShell withReplacement(String port, int actualPort) {
    return withReplacement("localhost:" + port, "localhost:" + actualPort);
  }

  public GuideShell withEnv(String variable, String value) {
    var updated = new HashMap<>(environment);
    updated.put(variable, value);
    return new GuideShell(dir, updated, replacements, hosts);
  }

  /** Resolves the names to loopback, or skips the test if that is not possible. */
  GuideShell withHosts(String... names) throws InterruptedException {
    var privateHosts = PrivateHostsFile.create(dir, names);
    assumeTrue(privateHosts.isSupported(), "unshare cannot create a mount namespace");
    return new GuideShell(dir, environment, replacements, Optional.of(privateHosts));
  }

  public GuideShell withReplacement(String original, String replacement) {
    var updated = new HashMap<>(replacements);
    updated.put(original, replacement);
    return new GuideShell(dir, environment, updated, hosts);
  }

  /**
   * Asserts that a command prints every documented line, ignoring numbers, or that it succeeds if
   * no output is documented.
   */
  void runAndVerify(String page, CommandExample example) throws IOException, InterruptedException {
    var output = runWithStatus(example.command());
    if (example.expectedOutput().isEmpty() && !ALLOWED_TO_FAIL.contains(example.command())) {
      assertThat(output).as("%s: %s", page, example.command()).endsWith(EXIT_STATUS_PREFIX + "0\n");
    }
    verifyOutput(page, example, output.replaceFirst(EXIT_STATUS_PREFIX + "\\d+\n\\z", ""));
  }

  /** Compares the output of a command with the page, or writes it to the page if generating. */
  public void verifyOutput(String page, CommandExample example, String output) throws IOException {
    assertThat(output)
        .as("%s: %s", page, example.command())
        .doesNotContain("Unknown option", "not found", "\tat ");
    var restored = undoReplacements(output).stripTrailing();
    if (Boolean.getBoolean("generate")
        && example.location().isPresent()
        && !example.expectedOutput().isEmpty()) {
      var lines = restored.lines().map(String::stripTrailing);
      example
          .location()
          .get()
          .rewrite(lines.filter(OPTIONAL_LINE.asMatchPredicate().negate()).toList());
      return;
    }
    var normalizedLines =
        Stream.concat(output.lines(), restored.lines()).map(GuidePage::normalize).toList();
    for (var line : example.expectedOutput()) {
      if (!OPTIONAL_LINE.matcher(line).matches()) {
        assertThat(normalizedLines)
            .as("%s: %s%nanswered:%n%s", page, example.command(), output)
            .contains(GuidePage.normalize(line));
      }
    }
  }

  /** Asserts that a command succeeds, and returns its output. */
  public String runSuccessfully(String command) throws IOException, InterruptedException {
    var output = runWithStatus(command);
    assertThat(output).as(command).endsWith(EXIT_STATUS_PREFIX + "0\n");
    return output;
  }

  private String runWithStatus(String command) throws IOException, InterruptedException {
    return run(command + "\necho \"" + EXIT_STATUS_PREFIX + "$?\"");
  }

  /** Writes a documented configuration to {@code sluice.yaml} and starts a proxy with it. */
  SluiceProcess startProxy(String yaml) throws IOException {
    var file = Files.writeString(dir.resolve("sluice.yaml"), applyReplacements(yaml));
    var command =
        wrapCommand(List.of(dir.resolve("sluice").toString(), "proxy", "-c", file.toString()));
    return SluiceProcess.start(
        Path.of(command.getFirst()), command.stream().skip(1).toArray(String[]::new));
  }

  /** Wraps a command so that it uses the private hosts file, if there is one. */
  List<String> wrapCommand(List<String> program) {
    return hosts.map(privateHosts -> privateHosts.wrapCommand(program)).orElse(program);
  }

  /** Runs a command and returns its combined standard output and standard error. */
  public String run(String command) throws IOException, InterruptedException {
    var localCommand = applyReplacements(command);
    var output = Files.createTempFile(dir, "said", ".txt");
    var process = start(command, output);
    try {
      process.getOutputStream().close();
      boolean exited = process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      assertThat(exited).as(localCommand + ": " + Files.readString(output)).isTrue();
      return Files.readString(output);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /** Starts a command in the background. The caller must stop the process. */
  public Process start(String command, Path output) throws IOException {
    var builder =
        new ProcessBuilder(wrapCommand(List.of("bash", "-c", applyReplacements(command))))
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().putAll(environment);
    return builder.start();
  }

  String applyReplacements(String text) {
    var replaced = replace(text, replacements, "");
    assertThat(replaced).as("uses a documented port").doesNotContainPattern(DOCUMENTED_PORT);
    return replaced;
  }

  /**
   * Restores the documented addresses and names, and makes paths relative. A value that precedes
   * another column is padded to its former width, so that tables stay aligned.
   */
  private String undoReplacements(String output) {
    var originals = new HashMap<String, String>();
    new TreeMap<>(replacements).forEach((original, actual) -> originals.put(actual, original));
    originals.remove("");
    originals.putIfAbsent(dir + "/", "");
    return replace(output, originals, " {2,}(?=\\S)");
  }

  /**
   * Replaces in one pass, and prefers the longest match.
   *
   * @param padding a pattern for the spaces after a match that absorb a change of its length
   */
  private static String replace(String text, Map<String, String> replacements, String padding) {
    var keys =
        replacements.keySet().stream()
            .sorted(Comparator.comparingInt(String::length).reversed())
            .map(Pattern::quote)
            .collect(Collectors.joining("|"));
    return Pattern.compile("(" + keys + ")((?:" + padding + ")?)")
        .matcher(text)
        .replaceAll(
            match -> {
              var value = Objects.requireNonNull(replacements.get(match.group(1)));
              int spaces =
                  match.group(2).isEmpty()
                      ? 0
                      : Math.max(1, match.group().length() - value.length());
              return Matcher.quoteReplacement(value + " ".repeat(spaces));
            });
  }
}
