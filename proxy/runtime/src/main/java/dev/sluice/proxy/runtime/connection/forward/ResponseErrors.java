// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.scan.ErrorCodeListener;
import dev.sluice.proxy.protocol.scan.ErrorCodeScanner;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.LastError;
import dev.sluice.proxy.runtime.metrics.KafkaError;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Counts the error codes of the broker's response that is being read. Only the broker's own bytes
 * are scanned, so an answer of the proxy or of a filter never counts.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ResponseErrors implements ErrorCodeListener {

  private final ConnectionState state;
  private final ClientInfo clientInfo;

  /** Created lazily, because only the old versions of Produce and Fetch need it. */
  private @Nullable ErrorCodeScanner scanner;

  private boolean scanning;
  private short apiKey;

  /** The most serious error of the current response so far. */
  private @Nullable KafkaError worst;

  ResponseErrors(ConnectionState state, ClientInfo clientInfo) {
    this.state = state;
    this.clientInfo = clientInfo;
  }

  /**
   * Starts a response.
   *
   * @param bodyBytes its size without the length prefix
   */
  void start(short key, short version, int bodyBytes) {
    apiKey = key;
    worst = null;
    scanning = ErrorCodeScanner.scans(key, version);
    if (scanning) {
      if (scanner == null) {
        scanner = new ErrorCodeScanner(this);
      }
      scanner.start(key, version, bodyBytes);
    }
  }

  /** Scans the next bytes, unless the scan for node endpoints reports this response's errors. */
  void feed(ByteBuf in, int from, int to) {
    if (scanning && scanner != null) {
      scanner.feed(in, from, to);
    }
  }

  @Override
  public void onErrorCode(short code) {
    var error = KafkaError.forCode(code);
    state.metrics().recordKafkaError(apiKey, error);
    if (worst == null || error.kind().compareTo(worst.kind()) > 0) {
      worst = error;
    }
  }

  /** Records the outcome of the response, once all its bytes have been scanned. */
  void complete() {
    var recent = state.metrics().recentErrors(apiKey);
    if (recent == null) {
      return;
    }
    if (worst == null) {
      recent.recordSuccess();
      return;
    }
    recent.recordFailure(worst, clientInfo.clientId());
    var now = state.context().proxy().clock().instant();
    clientInfo.setLastError(new LastError(ApiRegistry.name(apiKey), worst.name(), now));
  }
}
