package dev.sluice.lifecycle.quiesce;

import java.util.List;
import java.util.SortedSet;

/**
 * The progress of quiescing one client's connections node by node.
 *
 * @param remainingNodes the nodes whose connections have not started quiescing, in order
 * @param reconnectWaitsExpired how often the drain moved on before the client had reconnected
 */
public record ClientDrainState(
    ConnectionDrainKey.ClientKey client,
    List<NodeConnections> remainingNodes,
    Progress progress,
    DrainOrderTimeouts pacing,
    int reconnectWaitsExpired) {

  public ClientDrainState {
    remainingNodes = List.copyOf(remainingNodes);
  }

  /** Returns when all remaining connections start quiescing, in nanoseconds. */
  long quiesceAllDeadline() {
    return pacing.quiesceAllDeadline();
  }

  /** Returns whether all of the client's connections have started quiescing. */
  public boolean isDone() {
    return progress instanceof Progress.Done;
  }

  /** The client's connections to one node. */
  public record NodeConnections(int nodeId, List<Long> connectionIds) {
    public NodeConnections {
      connectionIds = List.copyOf(connectionIds);
    }
  }

  /** The condition the drain is waiting for. */
  public sealed interface Progress {

    /** Waiting for the client's staggered start time. */
    record NotStarted(long startAt) implements Progress {}

    /**
     * Waiting for the connections to a node to close.
     *
     * @param open the IDs of the connections that are still open
     * @param reconnected whether the client has received a response from this node through the new
     *     generation
     * @param deadline when to move on to the next node regardless
     */
    record Closing(int nodeId, SortedSet<Long> open, boolean reconnected, long deadline)
        implements Progress {}

    /** Waiting for the client to reconnect to the node and receive a response. */
    record AwaitingReconnect(int nodeId, long deadline) implements Progress {}

    /** Waiting for the reconnected client to register that the node is up. */
    record Settling(long deadline) implements Progress {}

    /** All connections have started quiescing. */
    record Done() implements Progress {}
  }
}
