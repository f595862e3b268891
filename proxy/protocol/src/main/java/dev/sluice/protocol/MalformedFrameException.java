package dev.sluice.protocol;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a frame cannot be decoded or encoded. Forwarding it could leak broker addresses or
 * bypass filters, so the caller must log the message and close the connection.
 */
public final class MalformedFrameException extends Exception {

  private static final long serialVersionUID = 1L;

  MalformedFrameException(short key, short version, String found, Throwable cause) {
    super(message(key, version, found), cause);
  }

  MalformedFrameException(short key, short version, String found) {
    super(message(key, version, found));
  }

  private MalformedFrameException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  static MalformedFrameException request(
      short key, short version, String found, @Nullable Throwable cause) {
    return new MalformedFrameException(
        "expected a request of %s version %d, found %s; check which client sends it"
            .formatted(ApiRegistry.name(key), version, found),
        cause);
  }

  private static String message(short key, short version, String found) {
    return "expected a response to "
        + ApiRegistry.name(key)
        + " version "
        + version
        + ", found "
        + found
        + "; check that the upstream is a Kafka broker of a supported release";
  }
}
