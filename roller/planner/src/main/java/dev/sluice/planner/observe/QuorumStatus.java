package dev.sluice.planner.observe;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The state of the metadata quorum, as reported by its leader or, if there is none, by all
 * controllers.
 *
 * @param leader the active controller; empty only if every controller reported that there is none
 * @param observers the replicas that fetch the log but do not vote
 * @param fetchTimeout the quorum's {@code controller.quorum.fetch.timeout.ms}; positive
 */
public record QuorumStatus(
    OptionalInt leader, List<Replica> voters, List<Replica> observers, Duration fetchTimeout) {

  /** The zero UUID, which Kafka reports for the voters of a static quorum. */
  public static final UUID NO_DIRECTORY_ID = new UUID(0, 0);

  /** Indicates that a replica's last caught-up time is unknown. */
  public static final long UNKNOWN_TIMESTAMP = -1;

  public QuorumStatus {
    Objects.requireNonNull(leader, "leader");
    voters = List.copyOf(voters);
    observers = List.copyOf(observers);
    if (!fetchTimeout.isPositive()) {
      throw new IllegalArgumentException(
          "fetchTimeout must be positive: " + fetchTimeout.toMillis() + "ms");
    }
  }

  /** Returns whether a node's process, which has the given uptime, is caught up with the leader. */
  public boolean isCaughtUp(int nodeId, Duration uptime) {
    // Within a fetch timeout of the start, the last fetch may be that of the previous process.
    return uptime.compareTo(fetchTimeout) > 0 && isCaughtUp(nodeId);
  }

  /** Returns whether a node was caught up with the leader within the last fetch timeout. */
  public boolean isCaughtUp(int nodeId) {
    long leaderTimeMs =
        leader.isPresent() ? lastCaughtUpTimeMs(leader.getAsInt()) : UNKNOWN_TIMESTAMP;
    long oldestMs = leaderTimeMs - fetchTimeout.toMillis();
    return leaderTimeMs != UNKNOWN_TIMESTAMP && lastCaughtUpTimeMs(nodeId) >= oldestMs;
  }

  /** Returns whether a node is known to fetch the metadata log, and to have fallen behind. */
  public boolean isLagging(int nodeId) {
    return lastCaughtUpTimeMs(nodeId) != UNKNOWN_TIMESTAMP && !isCaughtUp(nodeId);
  }

  private long lastCaughtUpTimeMs(int nodeId) {
    return Stream.concat(voters.stream(), observers.stream())
        .filter(replica -> replica.id() == nodeId)
        .mapToLong(Replica::lastCaughtUpTimeMs)
        .max()
        .orElse(UNKNOWN_TIMESTAMP);
  }

  /**
   * A replica of the metadata log, identified by node ID and directory ID.
   *
   * @param lastCaughtUpTimeMs when the replica was last caught up, by the leader's clock, or {@link
   *     #UNKNOWN_TIMESTAMP}
   */
  public record Replica(int id, UUID directoryId, long lastCaughtUpTimeMs) {
    public Replica {
      Objects.requireNonNull(directoryId, "directoryId");
    }
  }
}
