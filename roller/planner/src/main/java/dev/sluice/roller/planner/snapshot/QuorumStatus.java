// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The state of the metadata quorum, as reported by its leader or, if there is none, by all
 * controllers.
 *
 * @param leader the active controller; empty only if every controller reported that there is none
 * @param observers the replicas that fetch the log but do not vote, without those of a directory
 *     that their node no longer uses
 * @param fetchTimeout the quorum's {@code controller.quorum.fetch.timeout.ms}; positive
 */
public record QuorumStatus(
    OptionalInt leader, List<Replica> voters, List<Replica> observers, Duration fetchTimeout) {

  /**
   * The zero UUID, which Kafka reports for the voters of a static quorum (RaftUtil.toReplicaState).
   */
  public static final UUID NO_DIRECTORY_ID = new UUID(0, 0);

  /** Indicates that a replica's last caught-up time is unknown. */
  public static final long UNKNOWN_TIMESTAMP = -1;

  /**
   * Creates a status.
   *
   * @throws IllegalArgumentException if {@code fetchTimeout} is not positive
   */
  public QuorumStatus {
    Objects.requireNonNull(leader, "leader");
    voters = List.copyOf(voters);
    observers = withoutFormerDirectories(voters, observers);
    if (!fetchTimeout.isPositive()) {
      throw new IllegalArgumentException(
          "fetchTimeout must be positive: " + fetchTimeout.toMillis() + "ms");
    }
  }

  /**
   * The leader lists an observer for five minutes after its last fetch, and a removed voter becomes
   * an observer (LeaderState.observerStates, LeaderState.updateVoterAndObserverStates). A node with
   * a new disk therefore has several entries, and uses the directory that fetched last.
   */
  private static List<Replica> withoutFormerDirectories(
      List<Replica> voters, List<Replica> observers) {
    Map<Integer, Long> lastFetchByNode = new HashMap<>();
    for (Replica voter : voters) {
      lastFetchByNode.put(voter.id(), voter.lastFetchTimeMs());
    }
    for (Replica observer : observers) {
      lastFetchByNode.merge(observer.id(), observer.lastFetchTimeMs(), Math::max);
    }

    List<Replica> current = new ArrayList<>();
    for (Replica observer : observers) {
      long lastFetchMs = Objects.requireNonNull(lastFetchByNode.get(observer.id()));
      if (observer.lastFetchTimeMs() == lastFetchMs) {
        current.add(observer);
      }
    }
    return List.copyOf(current);
  }

  /**
   * Returns whether the voter's node now fetches with another directory ID. It has then lost the
   * voter's log, and is only an observer (KIP-853).
   */
  public boolean hasReplacedDirectory(Replica voter) {
    if (voter.directoryId().equals(NO_DIRECTORY_ID)) {
      // A static voter is identified by its node ID (LeaderState.ReplicaState.matchesKey).
      return false;
    }
    for (Replica observer : observers) {
      if (observer.id() == voter.id() && !observer.directoryId().equals(voter.directoryId())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether a node's process, which has the given uptime, fetches as a voter or observer.
   */
  public boolean isFetching(int nodeId, Duration uptime) {
    // Within a fetch timeout of the start, the last fetch may be that of the previous process.
    return uptime.compareTo(fetchTimeout) > 0 && replicas(nodeId).anyMatch(this::isCaughtUp);
  }

  /**
   * Returns whether a node was caught up with the leader within the last fetch timeout. A voter is
   * identified by its directory too (KIP-853), so an observer with its node ID does not count.
   */
  public boolean isCaughtUp(int nodeId) {
    Optional<Replica> voter = voter(nodeId);
    if (voter.isEmpty()) {
      return hasCaughtUpObserver(nodeId);
    }
    return isCaughtUp(voter.get()) && !hasReplacedDirectory(voter.get());
  }

  public Optional<Replica> voter(int nodeId) {
    return voters.stream().filter(voter -> voter.id() == nodeId).findFirst();
  }

  /** Returns whether a node keeps up with the leader, from a directory that has no vote. */
  public boolean hasCaughtUpObserver(int nodeId) {
    Optional<Replica> voter = voter(nodeId);
    for (Replica observer : observers) {
      boolean votes = voter.isPresent() && voter.get().directoryId().equals(observer.directoryId());
      if (observer.id() == nodeId && !votes && isCaughtUp(observer)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the leader lists a node that has fallen behind. A new leader has no caught-up
   * time for a replica until that replica catches up
   * (LeaderState.ReplicaState.updateFollowerState).
   */
  public boolean isLagging(int nodeId) {
    boolean listed = leader.isPresent() && replicas(nodeId).findAny().isPresent();
    return listed && replicas(nodeId).noneMatch(this::isCaughtUp);
  }

  private boolean isCaughtUp(Replica replica) {
    long leaderTimeMs =
        leader.isEmpty()
            ? UNKNOWN_TIMESTAMP
            : replicas(leader.getAsInt())
                .mapToLong(Replica::lastCaughtUpTimeMs)
                .max()
                .orElse(UNKNOWN_TIMESTAMP);
    return leaderTimeMs != UNKNOWN_TIMESTAMP
        && replica.lastCaughtUpTimeMs() >= leaderTimeMs - fetchTimeout.toMillis();
  }

  private Stream<Replica> replicas(int nodeId) {
    return Stream.concat(voters.stream(), observers.stream())
        .filter(replica -> replica.id() == nodeId);
  }

  /**
   * A replica of the metadata log, identified by node ID and directory ID.
   *
   * @param lastCaughtUpTimeMs when the replica was last caught up, by the leader's clock, or {@link
   *     #UNKNOWN_TIMESTAMP}
   * @param lastFetchTimeMs when the replica last fetched, likewise
   */
  public record Replica(int id, UUID directoryId, long lastCaughtUpTimeMs, long lastFetchTimeMs) {

    public Replica {
      Objects.requireNonNull(directoryId, "directoryId");
    }

    /** Creates a replica that was caught up at its last fetch. */
    public Replica(int id, UUID directoryId, long lastCaughtUpTimeMs) {
      this(id, directoryId, lastCaughtUpTimeMs, lastCaughtUpTimeMs);
    }

    /** Returns the directory ID as Kafka's tools print it. */
    public String directoryName() {
      byte[] bytes = HexFormat.of().parseHex(directoryId.toString().replace("-", ""));
      return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
  }
}
