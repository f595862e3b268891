// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Properties;
import java.util.stream.Collectors;

/** Reads and atomically writes properties files that only their owner can access. */
final class PropertiesFile {

  private PropertiesFile() {}

  static Properties read(Path file) {
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(file)) {
      properties.load(reader);
      return properties;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read properties file " + file, e);
    }
  }

  static String readRequired(Path file, String name) {
    String value = read(file).getProperty(name);
    if (value == null) {
      throw new IllegalStateException("Missing property %s in %s".formatted(name, file));
    }
    return value;
  }

  /** Writes the properties sorted and without a timestamp, so that the output is deterministic. */
  static void write(Path file, Properties properties) {
    try {
      StringWriter writer = new StringWriter();
      properties.store(writer, null);
      String content =
          writer
              .toString()
              .lines()
              .filter(line -> !line.startsWith("#"))
              .sorted()
              .collect(Collectors.joining("\n", "", "\n"));
      Path tempFile = file.resolveSibling(file.getFileName() + ".new");
      Files.deleteIfExists(tempFile);
      Files.createFile(
          tempFile,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      Files.writeString(tempFile, content);
      Files.move(
          tempFile, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw new UncheckedIOException("Could not write " + file, e);
    }
  }
}
