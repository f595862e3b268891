package dev.sluice.proxy.tls;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Indicates that a key or certificate cannot be used. The message names the configuration key,
 * starting at {@code tls}, and contains no secrets.
 */
public final class TlsMaterialException extends Exception {

  private static final long serialVersionUID = 1L;

  private final String message;

  TlsMaterialException(String message) {
    super(message);
    this.message = message;
  }

  /** Returns the message, which is never null. */
  public String message() {
    return message;
  }

  static TlsMaterialException unreadable(String configKey, Path file) {
    var actual =
        Files.isDirectory(file)
            ? "a directory"
            : Files.exists(file) ? "one that this process may not read" : "none";
    return new TlsMaterialException(
        "expected %s to be a file that can be read, found %s at %s; correct the path, or put it there"
            .formatted(configKey, actual, file));
  }

  static TlsMaterialException of(String configKey, String expected, String actual, String remedy) {
    return new TlsMaterialException(
        "expected %s to be %s, found %s; %s".formatted(configKey, expected, actual, remedy));
  }
}
