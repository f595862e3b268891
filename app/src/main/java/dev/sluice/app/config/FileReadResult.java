// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.proxy.runtime.tls.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/** The content of a configuration file, or the reason it could not be read. */
public sealed interface FileReadResult {

  /**
   * The content of a readable file.
   *
   * @param directory the base for relative paths in the file
   */
  record Text(String text, Path directory) implements FileReadResult {}

  record Unreadable(ConfigIssue issue) implements FileReadResult {}

  static FileReadResult read(Path file) {
    try {
      var text = TextFile.read(file, TextFile.MAX_BYTES);
      return new Text(text, Objects.requireNonNullElse(file.toAbsolutePath().getParent(), file));
    } catch (IOException e) {
      return new Unreadable(new ConfigIssue(Severity.ERROR, "", 1, 1, "file " + e.getMessage()));
    }
  }
}
