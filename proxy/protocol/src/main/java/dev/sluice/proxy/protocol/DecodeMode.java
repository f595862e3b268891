// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

/** The extent to which the proxy parses a request or response. */
public enum DecodeMode {
  /** Forwarded unchanged; only the header is read. */
  OPAQUE,
  /** Streamed while a few fields are read or rewritten in place. */
  SCANNED,
  /** Fully buffered, decoded, modified and re-encoded. */
  DECODED
}
