package dev.sluice.proxy;

/** Indicates that a generation cannot be initialized. The message is shown to the operator. */
final class InitializationException extends Exception {

  private static final long serialVersionUID = 1L;

  private final String code;
  private final String sentence;

  /**
   * Creates an exception.
   *
   * @param code a stable identifier for alerts, such as {@code port-busy}
   */
  InitializationException(String code, String message) {
    super(message);
    this.code = code;
    this.sentence = message;
  }

  String code() {
    return code;
  }

  /** Returns the message, which is never null. */
  String sentence() {
    return sentence;
  }
}
