package dev.sluice.proxy.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Optional;

/** The source of a password. Its string representation never contains the password. */
public sealed interface PasswordSource {

  /** A password in the first line of a file. */
  record InFile(FileReference file) implements PasswordSource {}

  /** A password given in the configuration, directly or through an environment variable. */
  record Given(String value) implements PasswordSource {

    /** Returns a digest of the password, so that configuration fingerprints detect a change. */
    @Override
    public String toString() {
      return "Given[" + FileReference.digestOf(value.getBytes(StandardCharsets.UTF_8)) + "]";
    }
  }

  /** Returns the file that contains the password, if any. */
  default Optional<FileReference> inFile() {
    return this instanceof InFile(var file) ? Optional.of(file) : Optional.empty();
  }

  /**
   * Reads the password. Blocking.
   *
   * @param key the configuration key, for error messages
   */
  default char[] characters(String key) throws TlsMaterialException {
    return switch (this) {
      case Given(var value) -> value.toCharArray();
      case InFile(var file) -> firstLine(file, key);
    };
  }

  private static char[] firstLine(FileReference file, String key) throws TlsMaterialException {
    try (var lines = Files.lines(file.path(), StandardCharsets.UTF_8)) {
      return lines.findFirst().orElse("").toCharArray();
    } catch (IOException | RuntimeException _) {
      throw TlsMaterialException.unreadable(key + ".passwordFile", file.path());
    }
  }
}
