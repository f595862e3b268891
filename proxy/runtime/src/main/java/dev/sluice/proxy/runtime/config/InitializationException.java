// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

/** Indicates that a generation cannot be initialized. The message is shown to the operator. */
public final class InitializationException extends Exception {

  private static final long serialVersionUID = 1L;

  private final String code;
  private final String message;

  /**
   * Creates an exception.
   *
   * @param code a stable identifier for alerts, such as {@code port_busy}
   */
  public InitializationException(String code, String message) {
    super(message);
    this.code = code;
    this.message = message;
  }

  public String code() {
    return code;
  }

  /** Returns the message, which is never null. */
  public String message() {
    return message;
  }
}
