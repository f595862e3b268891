// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a frame cannot be decoded or encoded. Forwarding it could leak broker addresses or
 * bypass filters, so the caller must log the message and close the connection.
 */
public final class MalformedFrameException extends Exception {

  private static final long serialVersionUID = 1L;

  public MalformedFrameException(short key, short version, String detail, Throwable cause) {
    super(responseMessage(key, version, detail), cause);
  }

  public MalformedFrameException(short key, short version, String detail) {
    super(responseMessage(key, version, detail));
  }

  private MalformedFrameException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  static MalformedFrameException forRequest(
      short key, short version, String detail, @Nullable Throwable cause) {
    return new MalformedFrameException(
        "Invalid request for %s version %d: %s".formatted(ApiRegistry.name(key), version, detail),
        cause);
  }

  private static String responseMessage(short key, short version, String detail) {
    return "Invalid response to %s version %d: %s. Check that the broker runs a supported Kafka version."
        .formatted(ApiRegistry.name(key), version, detail);
  }
}
