// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.runtime.connection.UndrainedConnectionInfo;
import java.time.Instant;
import java.util.List;

/**
 * The progress of a drain, restart or reload.
 *
 * @param deadline when the remaining connections are force-closed
 * @param blockedBy a sample of the remaining connections, longest wait first; initially empty
 * @param counts the connections that are done
 */
public record DrainProgress(
    Instant startedAt,
    Instant deadline,
    int remainingConnections,
    List<UndrainedConnectionInfo> blockedBy,
    DrainCounts counts) {
  public DrainProgress {
    blockedBy = List.copyOf(blockedBy);
  }
}
