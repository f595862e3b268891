// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Indicates that a key or certificate cannot be used. The message names the configuration key,
 * starting at {@code tls}, and contains no secrets.
 */
public final class TlsMaterialException extends Exception {

  private static final long serialVersionUID = 1L;

  private final String configKey;

  /** The part of the message that follows the configuration key. */
  private final String detail;

  private TlsMaterialException(String configKey, String detail) {
    super(configKey + detail);
    this.configKey = configKey;
    this.detail = detail;
  }

  /** Returns the message, which is never null. */
  public String message() {
    return configKey + detail;
  }

  /**
   * Returns the message for a user who did not configure the files in a {@code tls} section.
   *
   * @param settingNames the user's name for each configuration key, such as a command line option
   */
  public String message(Map<String, String> settingNames) {
    return settingNames.getOrDefault(configKey, configKey) + detail;
  }

  static TlsMaterialException unreadable(String configKey, Path file) {
    var reason =
        Files.isDirectory(file)
            ? "is a directory"
            : Files.exists(file) ? "permission denied" : "no such file";
    return of(configKey, "Cannot read " + file + " (" + reason + ").");
  }

  static TlsMaterialException of(String configKey, String problem) {
    return new TlsMaterialException(configKey, ": " + problem);
  }

  static TlsMaterialException required(String configKey, String reason) {
    return new TlsMaterialException(configKey, " is required because " + reason);
  }
}
