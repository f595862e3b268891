package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.GuidePage.Typed;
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
 * @param folder the working directory
 * @param environment additional environment variables
 * @param instead replacements for the addresses and names in the documentation
 * @param hosts the host names that resolve to loopback in the shell
 */
record GuideShell(
    Path folder,
    Duration limit,
    Map<String, String> environment,
    Map<String, String> instead,
    Optional<PrivateHosts> hosts) {

  /** Drain progress is printed once per second, so a fast drain may print none. */
  private static final Pattern PROGRESS = Pattern.compile(".* connections left, .*");

  private static final String STATUS = "exit status ";

  /** Commands that recover from a failure that does not occur in the test. */
  private static final Set<String> REFUSED = Set.of("sluice retry orders");

  static GuideShell in(Path folder) throws IOException {
    var command = SluiceProcess.home().resolve("bin").resolve("sluice");
    Files.createSymbolicLink(folder.resolve("sluice"), command);
    var environment =
        Map.of(
            "JAVA_HOME",
            System.getProperty("java.home"),
            "PATH",
            folder + ":" + System.getenv("PATH"));
    return new GuideShell(folder, Clients.PATIENCE, environment, Map.of(), Optional.empty());
  }

  GuideShell within(Duration other) {
    return new GuideShell(folder, other, environment, instead, hosts);
  }

  GuideShell managedAt(String uri) {
    var more = new HashMap<>(environment);
    more.put("SLUICE_MANAGEMENT", uri);
    return new GuideShell(folder, limit, more, instead, hosts)
        .with("localhost:9190", uri.replaceFirst("https?://", ""));
  }

  GuideShell with(String port, int other) {
    return with("localhost:" + port, "localhost:" + other);
  }

  GuideShell having(String variable, String value) {
    var more = new HashMap<>(environment);
    more.put(variable, value);
    return new GuideShell(folder, limit, more, instead, hosts);
  }

  GuideShell within(PrivateHosts known) {
    return new GuideShell(folder, limit, environment, instead, Optional.of(known));
  }

  GuideShell with(String there, String here) {
    var more = new HashMap<>(instead);
    more.put(there, here);
    return new GuideShell(folder, limit, environment, more, hosts);
  }

  /**
   * Asserts that a command prints every documented line, ignoring numbers, or that it succeeds if
   * no output is documented.
   */
  void type(String page, Typed typed) throws IOException, InterruptedException {
    var said = said(typed.command() + "\necho \"" + STATUS + "$?\"");
    if (typed.answer().isEmpty() && !REFUSED.contains(typed.command())) {
      assertThat(said).as("%s: %s", page, typed.command()).endsWith(STATUS + "0\n");
    }
    var shapes = said.lines().map(GuidePage::shape).toList();
    for (var line : typed.answer()) {
      if (!PROGRESS.matcher(line).matches()) {
        assertThat(shapes)
            .as("%s: %s%nanswered:%n%s", page, typed.command(), said)
            .contains(GuidePage.shape(line));
      }
    }
    assertThat(said)
        .as("%s: %s", page, typed.command())
        .doesNotContain("Unknown option", "not found", "\tat ");
  }

  /** Wraps a command so that it uses the private hosts file, if there is one. */
  List<String> inThere(List<String> program) {
    return hosts.map(known -> known.command(program)).orElse(program);
  }

  /** Runs a command and returns its combined standard output and standard error. */
  String said(String command) throws IOException, InterruptedException {
    var here = here(command);
    var output = Files.createTempFile(folder, "said", ".txt");
    var process = begin(command, output);
    try {
      process.getOutputStream().close();
      boolean ended = process.waitFor(limit.toSeconds(), TimeUnit.SECONDS);
      assertThat(ended).as(here + ": " + Files.readString(output)).isTrue();
      return Files.readString(output);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /** Starts a command in the background. The caller must stop the process. */
  Process begin(String command, Path output) throws IOException {
    var builder =
        new ProcessBuilder(inThere(List.of("bash", "-c", here(command))))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().putAll(environment);
    return builder.start();
  }

  String here(String command) {
    var here = command;
    for (var each : instead.entrySet()) {
      here = here.replace(each.getKey(), each.getValue());
    }
    return here;
  }
}
