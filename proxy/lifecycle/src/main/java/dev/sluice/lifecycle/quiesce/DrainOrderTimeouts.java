package dev.sluice.lifecycle.quiesce;

/**
 * Timing settings for {@link DrainOrder}.
 *
 * @param quiesceAllDeadline when all remaining connections start quiescing, in nanoseconds
 * @param reconnectWaitNanos how long to wait for a client to reconnect to a node and receive a
 *     response
 */
public record DrainOrderTimeouts(long quiesceAllDeadline, long reconnectWaitNanos) {

  DrainOrderTimeouts withQuiesceAllDeadline(long deadline) {
    return new DrainOrderTimeouts(deadline, reconnectWaitNanos);
  }
}
