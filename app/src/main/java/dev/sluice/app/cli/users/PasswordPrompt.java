// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.users;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ConfirmationPrompt;
import dev.sluice.proxy.runtime.login.UsersFile;
import dev.sluice.proxy.runtime.tls.TextFile;
import java.io.Console;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/** Reads a new password, which as an argument would be visible to other processes. */
final class PasswordPrompt {

  private PasswordPrompt() {}

  static String read() throws IOException {
    var password = ConfirmationPrompt.isAvailable() ? ask() : readStandardInput();
    // PLAIN separates its fields with NUL, and U+FFFD replaces bytes that could not be decoded.
    if (!password.matches("[^\\r\\n\\x00\\x{FFFD}]+")
        || password.getBytes(UTF_8).length > UsersFile.MAX_PASSWORD_BYTES) {
      throw new CommandFailedException(
          "The password must be one line of 1 to %d bytes in UTF-8."
              .formatted(UsersFile.MAX_PASSWORD_BYTES));
    }
    return password;
  }

  private static String ask() {
    var console =
        Optional.ofNullable(System.console())
            .filter(Console::isTerminal)
            .orElseThrow(
                () ->
                    new CommandFailedException(
                        "Cannot hide the password while the output is redirected. Pipe it to standard input."));
    var password = console.readPassword("Password: ");
    if (password == null) {
      return "";
    }
    if (!Arrays.equals(password, console.readPassword("Repeat the password: "))) {
      throw new CommandFailedException("The passwords differ.");
    }
    return new String(password);
  }

  private static String readStandardInput() throws IOException {
    // Read twice what the longest password takes in UTF-16, so that a longer one is noticed.
    var input = System.in.readNBytes(4 * UsersFile.MAX_PASSWORD_BYTES);
    try {
      return TextFile.decode(input, UTF_8).replaceFirst("\\r?\\n\\z", "");
    } catch (IOException e) {
      throw new CommandFailedException("The password " + e.getMessage() + ".", e);
    }
  }
}
