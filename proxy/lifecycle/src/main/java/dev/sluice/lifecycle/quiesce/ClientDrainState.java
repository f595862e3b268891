package dev.sluice.lifecycle.quiesce;

import java.util.List;
import java.util.SortedSet;

/**
 * The progress of quiescing one client's connections node by node.
 *
 * @param ahead the nodes whose connections have not started quiescing, in order
 * @param waitsRanOut how often the drain moved on before the client had reconnected
 */
public record ClientDrainState(
    ConnectionKey.ClientKey client,
    List<Stop> ahead,
    Standing standing,
    DrainPacing pacing,
    int waitsRanOut) {

  public ClientDrainState {
    ahead = List.copyOf(ahead);
  }

  /** Returns when all remaining connections start quiescing, in nanoseconds. */
  long markBy() {
    return pacing.markBy();
  }

  /** Returns whether all of the client's connections have started quiescing. */
  public boolean isDone() {
    return standing instanceof Standing.Done;
  }

  /** The client's connections to one node. */
  public record Stop(int node, List<Long> connections) {
    public Stop {
      connections = List.copyOf(connections);
    }
  }

  /** The condition the drain is waiting for. */
  public sealed interface Standing {

    /** Waiting for the client's staggered start time. */
    record NotBegun(long beginAt) implements Standing {}

    /**
     * Waiting for the connections to a node to close.
     *
     * @param open the IDs of the connections that are still open
     * @param returned whether the client has received a response from this node through the new
     *     generation
     * @param until when to move on to the next node regardless
     */
    record Closing(int node, SortedSet<Long> open, boolean returned, long until)
        implements Standing {}

    /** Waiting for the client to reconnect to the node and receive a response. */
    record AwaitingReturn(int node, long until) implements Standing {}

    /** Waiting for the reconnected client to register that the node is up. */
    record Settling(long until) implements Standing {}

    /** All connections have started quiescing. */
    record Done() implements Standing {}
  }
}
