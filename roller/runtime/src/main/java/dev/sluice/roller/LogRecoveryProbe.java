package dev.sluice.roller;

import dev.sluice.planner.snapshot.LogRecoveryStatus;
import java.io.IOException;

/**
 * Checks whether a node is in log recovery. Implementations must be thread-safe and enforce their
 * own timeouts.
 */
@FunctionalInterface
public interface LogRecoveryProbe {

  /** Always fails, so that a node is never restarted merely for being unresponsive. */
  LogRecoveryProbe NONE =
      _ -> {
        throw new IOException("no recovery probe is configured");
      };

  /**
   * Returns the node's log recovery status.
   *
   * @throws IOException if the status cannot be determined
   */
  LogRecoveryStatus probe(RollNode node) throws IOException, InterruptedException;
}
