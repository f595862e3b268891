// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.scan;

/** Receives the error codes of a Produce or Fetch response while the response is scanned. */
@FunctionalInterface
public interface ErrorCodeListener {

  ErrorCodeListener NONE = _ -> {};

  /** Called for each error of a partition or of the whole response. The code is never 0. */
  void onErrorCode(short code);
}
