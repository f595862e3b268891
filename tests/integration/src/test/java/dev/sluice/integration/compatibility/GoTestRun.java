// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.Subprocess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Runs a test binary that {@code go test -c} has built. Closing kills the process. */
final class GoTestRun implements AutoCloseable {

  enum Outcome {
    PASS,
    FAIL,
    SKIP,
    /** The test was excluded, or the binary crashed or timed out before the test ended. */
    NO_RESULT
  }

  /** Does not match the results of subtests, which are indented. */
  private static final Pattern RESULT = Pattern.compile("(?m)^--- (PASS|FAIL|SKIP): (\\w+) ");

  private final Path binary;
  private final Path outputFile;
  private final Process process;

  /**
   * Starts the tests.
   *
   * @param excluded the names of top-level tests that must not run
   * @param logDirectory receives the results and the log of the tests
   */
  GoTestRun(Path binary, Map<String, String> environment, Set<String> excluded, Path logDirectory)
      throws IOException {
    this.binary = binary;
    this.outputFile = Files.createDirectories(logDirectory).resolve("results.txt");
    var skip = "-test.skip=^(" + String.join("|", excluded) + ")$";
    var builder =
        new ProcessBuilder(
                binary.toString(), "-test.v", "-test.parallel=4", "-test.timeout=20m", skip)
            .redirectOutput(outputFile.toFile())
            .redirectError(logDirectory.resolve("log.txt").toFile());
    builder.environment().putAll(environment);
    this.process = builder.start();
  }

  boolean endsWithin(Duration timeout) throws InterruptedException {
    return process.waitFor(timeout);
  }

  /** Waits for the run to end, and returns an outcome for every top-level test in the binary. */
  Map<String, Outcome> awaitOutcomes() throws IOException, InterruptedException {
    process.waitFor();
    var listing = Subprocess.run(List.of(binary.toString(), "-test.list=^Test"), "");
    assertThat(listing.exitStatus()).as(listing.output()).isZero();
    var outcomes = new TreeMap<String, Outcome>();
    listing.output().lines().forEach(name -> outcomes.put(name, Outcome.NO_RESULT));
    var result = RESULT.matcher(Files.readString(outputFile, StandardCharsets.ISO_8859_1));
    while (result.find()) {
      outcomes.put(result.group(2), Outcome.valueOf(result.group(1)));
    }
    return outcomes;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
