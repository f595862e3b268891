// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

/** The requests that a drain tells apart. */
public enum RequestKind {
  ORDINARY,
  /** Produce with {@code acks=0}. It has no response, so its client never resends it. */
  ACKS_ZERO,
  /** Fetch, which the proxy can answer without records, or send again after a switch. */
  FETCH,
  /** OffsetCommit, which a Java consumer does not retry if it was asynchronous. */
  OFFSET_COMMIT,
  /** JoinGroup or SyncGroup, which may wait minutes for other members. */
  GROUP_WAIT,
  /** ApiVersions, SaslHandshake or SaslAuthenticate. */
  HANDSHAKE
}
