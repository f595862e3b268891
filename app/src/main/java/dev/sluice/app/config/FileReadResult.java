// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import dev.sluice.app.config.ConfigIssue.Severity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** The content of a configuration file, or the reason it could not be read. */
public sealed interface FileReadResult {

  /** The maximum size of a configuration file. */
  int MAX_BYTES = 4 * 1024 * 1024;

  /**
   * The content of a readable file.
   *
   * @param directory the base for relative paths in the file
   */
  record Text(String text, Path directory) implements FileReadResult {}

  record Unreadable(ConfigIssue issue) implements FileReadResult {}

  static FileReadResult read(Path file) {
    try {
      if (Files.size(file) > MAX_BYTES) {
        return unreadable(
            "file size of " + Files.size(file) + " bytes exceeds the limit of " + MAX_BYTES);
      }
      var bytes = ByteBuffer.wrap(Files.readAllBytes(file));
      var text = StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
      return new Text(text, Objects.requireNonNullElse(file.toAbsolutePath().getParent(), file));
    } catch (CharacterCodingException _) {
      return unreadable("file is not valid UTF-8");
    } catch (IOException _) {
      var message =
          Files.isDirectory(file)
              ? "path is a directory, not a file"
              : Files.exists(file) ? "file is not readable" : "file does not exist";
      return unreadable(message);
    }
  }

  private static FileReadResult unreadable(String message) {
    return new Unreadable(new ConfigIssue(Severity.ERROR, "", 1, 1, message));
  }
}
