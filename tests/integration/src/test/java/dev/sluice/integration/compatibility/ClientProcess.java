// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A client that speaks the protocol in {@code tools/audit/clients/README.md}. Its output is kept in
 * files for diagnosis. Closing kills the process. Not thread-safe.
 */
public final class ClientProcess implements AutoCloseable {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Matches the line of a Go, Python, Node.js or Java stack trace that names the error. */
  private static final Pattern FATAL_ERROR = Pattern.compile("^(Exception in thread |[\\w.]+: )");

  private final Path stdout;
  private final Path stderr;
  private final Process process;
  private final List<JsonNode> events = new ArrayList<>();

  /**
   * Starts the client.
   *
   * @param output the path of the output files, without their extension
   */
  public ClientProcess(List<String> command, Map<String, Object> startCommand, String output)
      throws IOException {
    stdout = Path.of(output + ".jsonl");
    stderr = Path.of(output + ".log");
    process =
        new ProcessBuilder(command)
            .redirectOutput(stdout.toFile())
            .redirectError(stderr.toFile())
            .start();
    send(startCommand);
  }

  void stop() throws IOException {
    send(Map.of("command", "stop"));
  }

  private void send(Map<String, Object> command) throws IOException {
    process.getOutputStream().write((JSON.writeValueAsString(command) + "\n").getBytes(UTF_8));
    process.getOutputStream().flush();
  }

  boolean isDone() {
    return events("done").findAny().isPresent();
  }

  /** Returns whether the process has exited without completing its task. */
  boolean hasCrashed() {
    return !process.isAlive() && !isDone();
  }

  /** Returns the events of one type so far. */
  public Stream<JsonNode> events(String type) {
    try {
      var text = Files.readString(stdout);
      var completeLines = text.substring(0, text.lastIndexOf('\n') + 1).lines();
      for (var line : completeLines.skip(events.size()).toList()) {
        events.add(JSON.readTree(line));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return List.copyOf(events).stream().filter(event -> event.path("event").asText().equals(type));
  }

  /** Returns the error that ended the process, or else the last one that the client reported. */
  public Optional<String> lastError() {
    List<String> errorLines;
    try {
      errorLines = Files.readAllLines(stderr);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return last(errorLines.stream().filter(FATAL_ERROR.asPredicate()))
        .or(() -> last(events("exception").map(event -> event.path("text").asText())))
        .or(() -> last(events("log").map(event -> event.path("text").asText())));
  }

  private static Optional<String> last(Stream<String> lines) {
    return lines.reduce((_, later) -> later);
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
