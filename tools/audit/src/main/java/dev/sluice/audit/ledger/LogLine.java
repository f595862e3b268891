// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

/**
 * A client log message.
 *
 * @param logger the last segment of the logger name
 * @param thread the name of the logging thread
 * @param text the formatted message
 */
public record LogLine(Level level, String logger, String thread, String text) {

  /** The severity of a message. */
  public enum Level {
    INFO,
    WARN,
    ERROR
  }
}
