package dev.sluice.roller.platform;

import java.io.IOException;
import java.io.Reader;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The directory in which the supervisor keeps a node's configuration and logs. */
record ProcessDirectory(Path root) {

  private static final int REVISION_BYTES = 6;
  private static final int TAIL_BYTES = 64 << 10;
  private static final Pattern ERROR = Pattern.compile(" ERROR |Exception");

  Path propertiesFile() {
    return root.resolve("server.properties");
  }

  /** Returns a hash of the JVM arguments and properties for the next start. */
  String desiredRevision(Predicate<String> ignoredKeys) throws IOException {
    return revision(root.resolve("java.args"), propertiesFile(), ignoredKeys);
  }

  /** Returns a hash of the JVM arguments and properties used for the last start. */
  String runningRevision(Predicate<String> ignoredKeys) throws IOException {
    return revision(root.resolve("started.args"), root.resolve("started.properties"), ignoredKeys);
  }

  static Map<String, String> readProperties(Path file) throws IOException {
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(file)) {
      properties.load(reader);
    }
    Map<String, String> values = new TreeMap<>();
    properties.forEach((key, value) -> values.put(key.toString(), value.toString()));
    return values;
  }

  /** Returns up to the given number of lines from each of the JVM's output and the server log. */
  List<String> logTail(int maxLines) {
    List<String> logLines = new ArrayList<>();
    for (String name : List.of("server.out", "server.log")) {
      List<String> lines = tail(root.resolve(name));
      logLines.addAll(lines.subList(Math.max(0, lines.size() - maxLines), lines.size()));
    }
    return logLines;
  }

  /** Returns the last line that mentions an error, or the last line if none does. */
  String lastError() {
    List<String> logLines = logTail(Integer.MAX_VALUE);
    return logLines.reversed().stream()
        .filter(line -> ERROR.matcher(line).find())
        .findFirst()
        .orElse(logLines.isEmpty() ? "it said nothing" : logLines.getLast())
        .strip();
  }

  private static String revision(Path arguments, Path properties, Predicate<String> ignoredKeys)
      throws IOException {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(Files.readAllBytes(arguments));
      readProperties(properties)
          .forEach(
              (key, value) -> {
                if (!ignoredKeys.test(key)) {
                  digest.update((key + "=" + value + "\n").getBytes(StandardCharsets.UTF_8));
                }
              });
      return HexFormat.of().formatHex(digest.digest(), 0, REVISION_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  private static List<String> tail(Path file) {
    if (!Files.exists(file)) {
      return List.of();
    }
    try (var channel = Files.newByteChannel(file)) {
      channel.position(Math.max(0, channel.size() - TAIL_BYTES));
      byte[] bytes = Channels.newInputStream(channel).readNBytes(TAIL_BYTES);
      return new String(bytes, StandardCharsets.UTF_8).lines().toList();
    } catch (IOException e) {
      return List.of("(could not read " + file + ": " + e.getMessage() + ")");
    }
  }
}
