// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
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
        throw new IOException("no recovery thread is visible, and JMX is not configured");
      };

  /**
   * Returns the node's log recovery status.
   *
   * @throws IOException if the status cannot be determined
   */
  LogRecoveryStatus probe(RollNode node) throws IOException, InterruptedException;

  /**
   * Fails if a node rejects the probe's credentials before another accepts them. Returns on the
   * first success, so that a hung node causes no delay. Other failures are normal for a node that
   * is down.
   */
  default void checkCredentials(List<RollNode> nodes) throws IOException, InterruptedException {
    var executor = Executors.newVirtualThreadPerTaskExecutor();
    try {
      var completed = new ExecutorCompletionService<Boolean>(executor);
      for (RollNode node : nodes) {
        var _ = completed.submit(() -> acceptsCredentials(node));
      }
      for (int i = 0; i < nodes.size(); i++) {
        if (completed.take().get()) {
          return;
        }
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException rejection ? rejection : new IOException(e);
    } finally {
      executor.shutdownNow();
    }
  }

  /** Returns false if the node cannot be probed, and throws if it rejects the credentials. */
  private boolean acceptsCredentials(RollNode node) throws IOException, InterruptedException {
    try {
      var _ = probe(node);
      return true;
    } catch (IOException | RuntimeException e) {
      if (e.getCause() instanceof AuthenticationException) {
        throw new IOException(
            "Cannot check log recovery on node " + node.id() + ": " + e.getMessage(), e);
      }
      return false;
    }
  }
}
