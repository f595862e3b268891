// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.io.IOException;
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
    try {
      return TextFile.readFirstLine(file.path()).toCharArray();
    } catch (IOException e) {
      var name = FileReference.describeSecretFile(file.path());
      throw TlsMaterialException.of(
          configKey + ".passwordFile", "File " + name + " " + e.getMessage() + ".");
    }
  }

  /** Returns a copy whose file, if it has one, is replaced. */
  default PasswordSource withFiles(UnaryOperator<FileReference> replacement) {
    return this instanceof FromFile(var file) ? new FromFile(replacement.apply(file)) : this;
  }
}
