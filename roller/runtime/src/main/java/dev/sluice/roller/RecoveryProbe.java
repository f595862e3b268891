package dev.sluice.roller;

import dev.sluice.planner.snapshot.RecoveryStatus;
import java.io.IOException;

/**
 * Checks whether a node is in log recovery. Implementations must be thread-safe and enforce their
 * own timeouts.
 */
@FunctionalInterface
public interface RecoveryProbe {

  /** Always fails, so that a node is never restarted merely for being unresponsive. */
  RecoveryProbe NONE =
      _ -> {
        throw new IOException("no recovery probe is configured");
      };

  /**
   * Returns the node's log recovery status.
   *
   * @throws IOException if the status cannot be determined
   */
  RecoveryStatus probe(NodeConfig node) throws IOException, InterruptedException;
}
