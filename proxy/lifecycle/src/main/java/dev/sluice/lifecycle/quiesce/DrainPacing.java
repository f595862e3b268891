package dev.sluice.lifecycle.quiesce;

/**
 * Timing settings for {@link DrainOrder}.
 *
 * @param startDeadline when all remaining connections start quiescing, in nanoseconds
 * @param reconnectWaitNanos how long to wait for a client to reconnect to a node and receive a
 *     response
 */
public record DrainPacing(long startDeadline, long reconnectWaitNanos) {

  DrainPacing withStartDeadline(long deadline) {
    return new DrainPacing(deadline, reconnectWaitNanos);
  }
}
