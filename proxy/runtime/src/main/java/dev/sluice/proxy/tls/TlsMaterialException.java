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
    return unreadable(configKey, file, file.toString());
  }

  static TlsMaterialException unreadable(String configKey, Path file, String displayName) {
    var reason =
        Files.isDirectory(file)
            ? "is a directory"
            : Files.exists(file) ? "permission denied" : "no such file";
    return of(configKey, "Cannot read " + displayName + " (" + reason + ").");
  }

  static TlsMaterialException of(String configKey, String problem) {
    return new TlsMaterialException(configKey + ": " + problem);
  }
}
