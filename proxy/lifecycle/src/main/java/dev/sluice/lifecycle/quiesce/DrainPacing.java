package dev.sluice.lifecycle.quiesce;

/**
 * How fast {@link DrainOrder} goes on.
 *
 * @param markBy when whatever is ahead is marked at once, in nanoseconds
 * @param reconnectWait how long a client may take to come back to a node and be answered there, in
 *     nanoseconds
 */
public record DrainPacing(long markBy, long reconnectWait) {

  DrainPacing markBy(long sooner) {
    return new DrainPacing(sooner, reconnectWait);
  }
}
