package dev.sluice.lifecycle.quiesce;

/**
 * Timing settings for {@link DrainOrder}.
 *
 * @param markBy when all remaining connections start quiescing, in nanoseconds
 * @param reconnectWait how long to wait for a client to reconnect to a node and receive a response
 */
public record DrainPacing(long markBy, long reconnectWait) {

  DrainPacing markBy(long sooner) {
    return new DrainPacing(sooner, reconnectWait);
  }
}
