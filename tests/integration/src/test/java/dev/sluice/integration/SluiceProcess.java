package dev.sluice.integration;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs the built distribution in a child process. Closing kills the process. */
final class SluiceProcess implements AutoCloseable {

  private static final Duration START_LIMIT = Duration.ofSeconds(90);
  private static final Duration END_LIMIT = Duration.ofSeconds(60);

  private final Process process;
  private final Path output;
  private final Path errors;

  private SluiceProcess(Process process, Path output, Path errors) {
    this.process = process;
    this.output = output;
    this.errors = errors;
  }

  /** Returns the root directory of the distribution. */
  static Path home() {
    try (var folders = Files.newDirectoryStream(Path.of("../..", "app", "target"), "sluice-*")) {
      for (var folder : folders) {
        if (Files.isExecutable(folder.resolve("bin").resolve("sluice"))) {
          return folder.toRealPath();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    throw new IllegalStateException(
        "Expected the distribution in app/target, found none; build with -pl tests/integration -am");
  }

  static SluiceProcess start(String... arguments) throws IOException {
    return start(home().resolve("bin").resolve("sluice"), arguments);
  }

  /** Starts {@code sluice} with additional environment variables. */
  static SluiceProcess start(Map<String, String> environment, String... arguments)
      throws IOException {
    return start(environment, home().resolve("bin").resolve("sluice"), arguments);
  }

  static SluiceProcess start(Path script, String... arguments) throws IOException {
    return start(Map.of(), script, arguments);
  }

  /** Starts the given launcher with additional environment variables. */
  static SluiceProcess start(Map<String, String> environment, Path script, String... arguments)
      throws IOException {
    var command = new ArrayList<String>(List.of(script.toString()));
    command.addAll(List.of(arguments));
    var output = Files.createTempFile("sluice", ".out");
    var errors = Files.createTempFile("sluice", ".err");
    var builder =
        new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().putAll(environment);
    return new SluiceProcess(builder.start(), output, errors);
  }

  /** Waits until standard output or standard error contains the string. */
  void awaitOutput(String expected) {
    await(expected)
        .atMost(START_LIMIT)
        .untilAsserted(
            () -> {
              if (!said().contains(expected)) {
                throw new AssertionError("Expected '" + expected + "', it said so far: " + said());
              }
            });
  }

  /** Waits until standard output or standard error contains any of the strings. */
  void awaitErrors(String... expected) {
    await(String.join(" or ", expected))
        .atMost(START_LIMIT)
        .untilAsserted(
            () -> {
              var said = said();
              if (List.of(expected).stream().noneMatch(said::contains)) {
                throw new AssertionError(
                    "Expected one of " + List.of(expected) + ", it said so far: " + said);
              }
            });
  }

  /** Returns standard output followed by standard error. */
  String said() {
    try {
      return Files.readString(output) + Files.readString(errors);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String out() throws IOException {
    return Files.readString(output);
  }

  long pid() {
    return process.pid();
  }

  List<ProcessHandle> children() {
    return process.toHandle().descendants().toList();
  }

  /** Sends INT, TERM or another signal. */
  void signal(String name) throws InterruptedException {
    Child.run(List.of("kill", "-" + name, Long.toString(process.pid())), "");
  }

  /** Waits for the process to exit and returns its exit status. */
  int exitStatus() throws InterruptedException {
    return exitStatus(END_LIMIT);
  }

  boolean endsWithin(Duration time) throws InterruptedException {
    return process.waitFor(time.toMillis(), TimeUnit.MILLISECONDS);
  }

  int exitStatus(Duration limit) throws InterruptedException {
    if (!process.waitFor(limit.toSeconds(), TimeUnit.SECONDS)) {
      throw new AssertionError("Expected it to end, found it running; it said: " + said());
    }
    return process.exitValue();
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly();
    Files.delete(output);
    Files.delete(errors);
  }
}
