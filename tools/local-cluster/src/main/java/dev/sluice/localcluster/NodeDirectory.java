// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The on-disk layout of one node. */
record NodeDirectory(int id, Path root) {

  static final String START_DELAY_FILE = "start.delay";

  /** Long enough to distinguish the revisions of one node. */
  private static final int REVISION_BYTES = 6;

  /** The number of bytes read from the end of a log. */
  private static final int TAIL_BYTES = 256 << 10;

  private static final Pattern ERROR_PATTERN =
      Pattern.compile(" ERROR |Exception|^Error|OutOfMemory");

  /** Returns the file that configures the node at its next start. */
  Path propertiesFile() {
    return root.resolve("server.properties");
  }

  /** Returns the Java argument file with the JVM options, classpath, main class and arguments. */
  Path argumentsFile() {
    return root.resolve("java.args");
  }

  Path logDir() {
    return root.resolve("data");
  }

  Path logFile() {
    return root.resolve("server.log");
  }

  /** Returns the file that captures standard output and error, such as JVM errors. */
  Path outputFile() {
    return root.resolve("server.out");
  }

  /** Returns the file to which the agent writes its port once it is listening. */
  Path agentPortFile() {
    return root.resolve("agent.port");
  }

  /** Returns the optional file that says how long the JVM waits before it starts Kafka. */
  Path startDelayFile() {
    return root.resolve(START_DELAY_FILE);
  }

  void updateProperties(Map<String, String> changes) {
    Properties updated = PropertiesFile.read(propertiesFile());
    changes.forEach(updated::setProperty);
    PropertiesFile.write(propertiesFile(), updated);
  }

  /** Returns a hash of the properties and arguments. */
  String revision() {
    try {
      return hash(Files.readAllBytes(argumentsFile()), Files.readAllBytes(propertiesFile()));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read the node configuration in " + root, e);
    }
  }

  private static String hash(byte[] arguments, byte[] properties) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(arguments);
      digest.update(properties);
      return HexFormat.of().formatHex(digest.digest(), 0, REVISION_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is unavailable", e);
    }
  }

  /** Returns up to {@code maxLines} lines from the end of both the output file and the log. */
  List<String> lastLines(int maxLines) {
    return Stream.of(outputFile(), logFile())
        .flatMap(file -> takeLast(maxLines, readTail(file)).stream())
        .toList();
  }

  /** Returns the last {@code maxLines} error lines of the output file and the log. */
  List<String> lastErrors(int maxLines) {
    return takeLast(
        maxLines,
        Stream.of(outputFile(), logFile())
            .flatMap(file -> readTail(file).stream())
            .filter(line -> ERROR_PATTERN.matcher(line).find())
            .toList());
  }

  private static List<String> takeLast(int maxLines, List<String> lines) {
    return lines.subList(Math.max(0, lines.size() - maxLines), lines.size());
  }

  private static List<String> readTail(Path file) {
    if (!Files.exists(file)) {
      return List.of();
    }
    try (var channel = Files.newByteChannel(file)) {
      channel.position(Math.max(0, channel.size() - TAIL_BYTES));
      var in = Channels.newInputStream(channel);
      var text = new String(in.readNBytes(TAIL_BYTES), StandardCharsets.UTF_8);
      return text.lines().toList();
    } catch (IOException e) {
      return List.of("(could not read " + file + ": " + e.getMessage() + ")");
    }
  }
}
