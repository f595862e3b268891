// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.function.UnaryOperator;

/** The source of a password. Its string representation never contains the password. */
public sealed interface PasswordSource {

  /** A password in the first line of a file. */
  record FromFile(FileReference file) implements PasswordSource {}

  /** A password given in the configuration, directly or through an environment variable. */
  record Inline(String value) implements PasswordSource {

    /** Hides the password. */
    @Override
    public String toString() {
      return "Inline[hidden]";
    }
  }

  /**
   * Reads the password. Blocking.
   *
   * @param configKey the configuration key, for error messages
   */
  default char[] read(String configKey) throws TlsMaterialException {
    return switch (this) {
      case Inline(var value) -> value.toCharArray();
      case FromFile(var file) -> readFirstLine(file, configKey);
    };
  }

  private static char[] readFirstLine(FileReference file, String configKey)
      throws TlsMaterialException {
    try (var lines = Files.lines(file.path(), StandardCharsets.UTF_8)) {
      return lines.findFirst().orElse("").toCharArray();
    } catch (IOException | RuntimeException _) {
      throw TlsMaterialException.unreadable(
          configKey + ".passwordFile", file.path(), FileReference.describeSecretFile(file.path()));
    }
  }

  /** Returns a copy whose file, if it has one, is replaced. */
  default PasswordSource withFiles(UnaryOperator<FileReference> replacement) {
    return this instanceof FromFile(var file) ? new FromFile(replacement.apply(file)) : this;
  }
}
