// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.HeadlessBrowser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;

/**
 * Times what an operator does through the command line, the management API or the dashboard, and
 * prints the median of a few rounds. Operators repeat little, so an operation gets no warm-up.
 */
public final class OperationTimer {

  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final int ROUNDS = 3;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** An operation, or its preparation. */
  public interface Step {
    void run() throws Exception;
  }

  private final String size;
  private final Path sluice;

  /**
   * Creates a timer, and the AOT caches that an installation has.
   *
   * @param size describes what is operated on
   */
  public OperationTimer(String size) throws IOException, InterruptedException {
    this.size = size;
    try (var entries = Files.list(Path.of("../../app/target"))) {
      sluice =
          entries
              .filter(entry -> entry.getFileName().toString().startsWith("sluice-"))
              .map(entry -> entry.resolve("bin/sluice").toAbsolutePath())
              .filter(Files::exists)
              .findFirst()
              .orElseThrow();
    }
    execute(List.of(sluice.resolveSibling("warm-up").toString()), "");
  }

  /** Returns the path of {@code bin/sluice}. */
  public Path sluice() {
    return sluice;
  }

  public void time(String name, Step operation) throws Exception {
    time(name, () -> {}, operation);
  }

  /** Runs the preparation before each round, outside the measurement. */
  public void time(String name, Step preparation, Step operation) throws Exception {
    double[] seconds = new double[ROUNDS];
    for (int round = 0; round < ROUNDS; round++) {
      preparation.run();
      long start = System.nanoTime();
      operation.run();
      seconds[round] = (System.nanoTime() - start) / 1e9;
    }
    Arrays.sort(seconds);
    print(name, seconds[ROUNDS / 2]);
  }

  /** Prints a row of the result. */
  public void print(String name, double seconds) {
    System.out.printf(Locale.ROOT, "| %s | %s | %.2f s |%n", size, name, seconds);
  }

  /** Runs a command of Sluice, which must succeed. */
  public void command(String... arguments) throws IOException, InterruptedException {
    commandWithInput("", arguments);
  }

  /** Runs a command of Sluice that reads its standard input, and must succeed. */
  public void commandWithInput(String input, String... arguments)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(sluice.toString()));
    command.addAll(List.of(arguments));
    execute(command, input);
  }

  private static void execute(List<String> command, String input)
      throws IOException, InterruptedException {
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (var writer = process.outputWriter(StandardCharsets.UTF_8)) {
      writer.write(input);
    }
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s printed %s", command, output).isZero();
  }

  /** Sends a GET request, which must succeed. */
  public static void get(String uri) throws IOException, InterruptedException {
    var response =
        HTTP.send(HttpRequest.newBuilder(URI.create(uri)).build(), BodyHandlers.ofString());
    assertThat(response.statusCode()).as("%s returned %s", uri, response.body()).isEqualTo(200);
  }

  /** Waits until a JavaScript expression is true on the browser's page. */
  public static void awaitPage(HeadlessBrowser browser, String expression) {
    await(expression)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(POLL_INTERVAL)
        // Evaluation fails while the page is navigating.
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .until(() -> browser.evaluate("Boolean(" + expression + ")").asBoolean());
  }

  /** Leaves the dashboard, so that it stops polling and its next load starts from nothing. */
  public static void leavePage(HeadlessBrowser browser) throws Exception {
    browser.open("about:blank");
    awaitPage(browser, "location.href === 'about:blank'");
  }
}
