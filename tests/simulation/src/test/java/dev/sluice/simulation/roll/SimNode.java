// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.snapshot.NodeRole;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The actual state of a simulated node. */
final class SimNode {

  enum State {
    DOWN,
    STARTING,
    RECOVERING,
    UP,
    STOPPING
  }

  /** A problem of a broker process that lasts until it is restarted. */
  enum Defect {
    NONE,
    /** It can fetch from other brokers, but they cannot fetch from it. */
    UNREACHABLE,
    /** It becomes unreachable a while after it has begun to lead. */
    CUT_OFF_LATER,
    /** One other broker cannot fetch from it, as if it lacked that broker's user. */
    LOCKS_OUT_ONE,
    /** Its followers fetch, but fall ever further behind. */
    SLOW_FETCHES,
    OFFLINE_LOG_DIR,
    OLD_VERSION,
    /** It is ready and replicates, but refuses the roller's login. */
    REJECTS_LOGINS,
    /** It serves, but its readiness probe fails and its agent does not answer. */
    WRONG_PROBES;

    boolean holdsBackFollowers() {
      return this == UNREACHABLE
          || this == CUT_OFF_LATER
          || this == LOCKS_OUT_ONE
          || this == SLOW_FETCHES;
    }
  }

  /** What becomes of a broker's two log directories when the roll restarts it. */
  enum StorageFault {
    NONE,
    ONE_EMPTY,
    BOTH_EMPTY,
    ONE_MISSING
  }

  final int id;
  final boolean broker;
  final boolean controller;
  State state = State.UP;

  /** When the current process started, or when the last one exited if the node is down. */
  Instant processStartedAt;

  Instant stateChangedAt;

  /** Incremented to invalidate events that were scheduled for a previous process. */
  int epoch;

  String runningRevision = "r0";
  Defect defect = Defect.NONE;
  Defect defectAtNextStart = Defect.NONE;
  boolean stopCommandKills;

  /** When the defect {@link Defect#CUT_OFF_LATER} begins to show. */
  Instant cutOffAt = Instant.MAX;

  /** The broker that the defect {@link Defect#LOCKS_OUT_ONE} affects. */
  int lockedOutId;

  /** Whether the roll has stopped the last process, and has so brought about the next start. */
  boolean stoppedByRoll;

  /** Whether the roll has brought about the start of the current process. */
  boolean startedByRoll;

  /** Whether the stop command killed the last process, and the next one has not registered yet. */
  boolean killed;

  boolean cannotStart;
  boolean stuckRevision;
  boolean rejectsConfigUpdates;
  boolean uncleanShutdown;
  boolean fenced;
  boolean pendingConfigUpdate;
  boolean staysDown;

  /** Whether the roll's stop command keeps the service manager from starting it again. */
  boolean stoppedByCommand;

  /** Whether the node was already down when that command ran. */
  boolean wasDownBeforeStop;

  /** The dynamic update that it has, by name. */
  String appliedUpdate = "u0";

  /** The revision that it ran before the roll last stopped it, which a rollback brings back. */
  String previousRevision = "r0";

  /** Whether its next start loads the previous revision. */
  boolean reverted;

  /** Whether its file, and its process, have a fault that no revision or digest shows. */
  boolean hasBadFile;

  boolean loadedBadFile;

  boolean caughtUp = true;
  Instant caughtUpAt;
  Instant agentDownUntil;
  Instant agentDownSince;
  Instant platformDownUntil;
  Instant platformDownSince;
  Instant lastFaultAt;
  Duration recoveryDuration = Duration.ZERO;
  int segments;

  StorageFault storageFault = StorageFault.NONE;

  /** Whether the next start finds the storage as {@link #storageFault} says. */
  boolean losesStorageAtStart;

  /** The partitions whose only in-sync replica it had visibly been when the roll stopped it. */
  List<SimPartition> onlyCopies = List.of();

  final int[] directoryIds = new int[2];
  boolean lacksSecondDirectory;
  Instant storageLostAt = Instant.MIN;

  /** When the roll last stopped a process, and which one. */
  Instant stoppedAt = Instant.MIN;

  Instant stoppedProcess = Instant.MIN;
  boolean stopWasKill;

  /** Its replicas fetch slowly, and cannot join the ISR, until this time. */
  Instant catchesUpAt = Instant.MIN;

  /** It answers requests, but fetches nothing, until this time. */
  Instant stalledUntil = Instant.MIN;

  /** No follower can fetch from its current process, although that has no defect. */
  boolean lostItsFollowers;

  /** It rejects the roller's new connections, because the roller's login has expired. */
  boolean rejectsRoller;

  /** Since when it rejects the canary's new connections, because that login has expired. */
  Instant rejectsCanarySince = Instant.MAX;

  /** Whether its process is frozen, as by a long garbage collection. */
  boolean paused;

  /** Whether it has ever crashed too shortly before a stop for the roller to notice. */
  boolean crashedJustBeforeStop;

  /** How the platform identifies its host. Empty if it has a host of its own. */
  Optional<String> bootId = Optional.empty();

  Optional<String> hostName = Optional.empty();

  /** The nodes whose systemd units require this node's unit. */
  final List<SimNode> dependents = new ArrayList<>();

  /** When its latest whileStopped hook began. */
  Instant hookBeganAt = Instant.MAX;

  SimNode(int id, boolean broker, boolean controller, Instant now) {
    this.id = id;
    this.broker = broker;
    this.controller = controller;
    Instant oneHourAgo = now.minus(Duration.ofHours(1));
    this.processStartedAt = oneHourAgo;
    this.stateChangedAt = oneHourAgo;
    this.caughtUpAt = now;
    this.agentDownUntil = oneHourAgo;
    this.agentDownSince = oneHourAgo;
    this.platformDownUntil = oneHourAgo;
    this.platformDownSince = oneHourAgo;
    this.lastFaultAt = oneHourAgo;
  }

  /** Returns the nodes that the stop command would take down with this one. */
  List<SimNode> runningDependents() {
    return dependents.stream()
        .filter(other -> state != State.DOWN && other.state != State.DOWN)
        .toList();
  }

  int bit() {
    return 1 << id;
  }

  /** Every other partition is in the log directory that can fail. */
  boolean hasLost(SimPartition partition) {
    return defect == Defect.OFFLINE_LOG_DIR && (partition.id + id) % 2 == 0;
  }

  boolean locksOut(SimNode follower, Instant now) {
    if (lostItsFollowers) {
      return true;
    }
    return switch (defect) {
      case UNREACHABLE -> true;
      case CUT_OFF_LATER -> !now.isBefore(cutOffAt);
      case LOCKS_OUT_ONE -> follower.id == lockedOutId;
      default -> false;
    };
  }

  int directoryOf(SimPartition partition) {
    return lacksSecondDirectory ? 0 : (partition.id + id) % 2;
  }

  Set<NodeRole> roles() {
    Set<NodeRole> roles = EnumSet.noneOf(NodeRole.class);
    if (broker) {
      roles.add(NodeRole.BROKER);
    }
    if (controller) {
      roles.add(NodeRole.CONTROLLER);
    }
    return roles;
  }

  void transitionTo(State next, Instant now) {
    state = next;
    paused = false;
    lostItsFollowers = false;
    stalledUntil = Instant.MIN;
    stateChangedAt = now;
  }

  boolean isServing() {
    return state == State.UP && !fenced && !paused;
  }

  /** A combined node can vote while its broker is in log recovery. */
  boolean canVote() {
    return controller && !paused && (state == State.UP || state == State.RECOVERING);
  }

  /**
   * Returns whether an observation shows the exit status of the stopped process, and not just its
   * handover. Either can come first, depending on the random time of the stop.
   */
  boolean showsExitStatus(Instant now) {
    boolean exitStatusFirst = stoppedAt.toEpochMilli() % 2 == 0;
    boolean early = now.isBefore(stoppedAt.plusSeconds(5));
    return exitStatusFirst == early;
  }

  boolean isAgentDown(Instant now) {
    return now.isBefore(agentDownUntil) || paused || defect == Defect.WRONG_PROBES;
  }

  boolean isPlatformDown(Instant now) {
    return now.isBefore(platformDownUntil);
  }

  /** Assumes that log recovery proceeds at a constant rate. */
  int remainingSegments(Instant now) {
    long elapsedMs = Duration.between(stateChangedAt, now).toMillis();
    long totalMs = Math.max(1, recoveryDuration.toMillis());
    return (int) Math.max(1, segments - segments * elapsedMs / totalMs);
  }

  @Override
  public String toString() {
    return id
        + " "
        + state
        + (paused ? " paused" : "")
        + (fenced ? " fenced " : " ")
        + runningRevision
        + (defect == Defect.NONE ? "" : " " + defect);
  }
}
