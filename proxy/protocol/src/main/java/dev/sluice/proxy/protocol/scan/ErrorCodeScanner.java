// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.scan;

import dev.sluice.proxy.protocol.MalformedFrameException;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Reports the error codes of a streamed Produce or Fetch response whose version has no node
 * endpoints. In newer versions, the scan for the endpoints reports them.
 *
 * <p>Such a response is forwarded whatever it holds, so a malformed one only ends the scan. Does
 * not allocate for a valid response. Not thread-safe; use one instance per connection.
 */
public final class ErrorCodeScanner {

  private final ResponseScanner scanner;
  private @Nullable ScanPlan plan;

  public ErrorCodeScanner(ErrorCodeListener listener) {
    this.scanner = new ResponseScanner(listener);
  }

  /** Returns whether this class scans the responses of an API version. */
  public static boolean scans(short key, short version) {
    return ScanPlan.forErrorCodes(key, version) != null;
  }

  /**
   * Starts a response, discarding any unfinished one.
   *
   * @param bodyBytes the response size without the length prefix
   */
  public void start(short key, short version, int bodyBytes) {
    plan = ScanPlan.forErrorCodes(key, version);
    scanner.start(key, version, bodyBytes);
  }

  /** Scans the next chunk, which must lie within the response, without moving buffer indexes. */
  public void feed(ByteBuf in, int from, int to) {
    if (plan == null) {
      return;
    }
    try {
      scanner.advance(plan, in, from, to);
    } catch (MalformedFrameException _) {
      plan = null;
    }
  }
}
