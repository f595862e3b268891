package dev.sluice.roller;

import dev.sluice.planner.snapshot.LogRecoveryStatus;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import org.apache.kafka.common.errors.AuthenticationException;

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

  /**
   * Fails if a node rejects the probe's credentials. Other failures are normal for a node that is
   * down.
   */
  default void checkCredentials(List<RollNode> nodes) throws IOException, InterruptedException {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = nodes.stream().map(node -> executor.submit(() -> probe(node))).toList();
      for (int i = 0; i < nodes.size(); i++) {
        try {
          results.get(i).get();
        } catch (ExecutionException e) {
          if (e.getCause() instanceof IOException failure
              && failure.getCause() instanceof AuthenticationException) {
            throw new IOException(
                "Cannot check log recovery on node "
                    + nodes.get(i).id()
                    + ": "
                    + failure.getMessage(),
                e);
          }
        }
      }
    }
  }
}
