// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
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
 * @param observers the replicas that fetch the log but do not vote
 * @param fetchTimeout the quorum's {@code controller.quorum.fetch.timeout.ms}; positive
 */
public record QuorumStatus(
    OptionalInt leader, List<Replica> voters, List<Replica> observers, Duration fetchTimeout) {

  /** The zero UUID, which Kafka reports for the voters of a static quorum. */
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
    observers = List.copyOf(observers);
    if (!fetchTimeout.isPositive()) {
      throw new IllegalArgumentException(
          "fetchTimeout must be positive: " + fetchTimeout.toMillis() + "ms");
    }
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
    return voter(nodeId).map(this::isCaughtUp).orElseGet(() -> hasCaughtUpObserver(nodeId));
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

  /** Returns whether a node is known to fetch the metadata log, and to have fallen behind. */
  public boolean isLagging(int nodeId) {
    return replicas(nodeId).anyMatch(replica -> replica.lastCaughtUpTimeMs() != UNKNOWN_TIMESTAMP)
        && replicas(nodeId).noneMatch(this::isCaughtUp);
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
   */
  public record Replica(int id, UUID directoryId, long lastCaughtUpTimeMs) {
    public Replica {
      Objects.requireNonNull(directoryId, "directoryId");
    }

    /** Returns the directory ID as Kafka's tools print it. */
    public String directoryName() {
      byte[] bytes = HexFormat.of().parseHex(directoryId.toString().replace("-", ""));
      return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
  }
}
