// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.SimNode.Defect;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Simulates the nodes, partitions and metadata quorum of a Kafka cluster. */
final class SimKafkaCluster {

  /** How long a crashed broker stays in the ISR. */
  static final Duration SESSION_TIMEOUT = Duration.ofSeconds(9);

  static final Duration FETCH_TIMEOUT = Duration.ofSeconds(2);

  /** {@code replica.lag.time.max.ms}, in the same ratio to {@code minReadyTime} as the defaults. */
  static final int REPLICA_LAG_TIME_MS = 9_000;

  static final Duration REPLICA_LAG_TIME = Duration.ofMillis(REPLICA_LAG_TIME_MS);

  static final String VERSION = "4.4";
  static final int ALL_NODES = -1;

  final List<SimNode> nodes = new ArrayList<>();
  final List<SimPartition> partitions = new ArrayList<>();
  final FaultSelection faults;
  final SeededRandom random;
  final VirtualTime time;
  final Trace trace;
  final SimReplication replication;
  final SimProducers producers;
  final StartOrderChecker startOrder;
  Optional<SimConfigs> configs = Optional.empty();
  Optional<SimClients> clients = Optional.empty();
  boolean hasUnmanagedNode;
  boolean rejectsCredentials;

  /** Whether the faults have ended. */
  boolean healed;

  String desiredUpdate = "u1";
  String desiredRevision = "r0";
  Instant desiredSince;

  /** Counts the changes of the revision, the files and the restart request. */
  int desiredStateChanges;

  /** Whether the brokers begin with a file whose fault shows only after a while. */
  boolean hasLatentFault;

  /** Whether a run without other faults deploys a change that must halt the roll. */
  boolean hasBadChange;

  /** Whether the change is good, and the only faults are {@link BackgroundTrouble}. */
  boolean hasOnlyBackgroundTrouble;

  /** How many partitions a broker gets back between two observations. */
  int electionSliceSize = Integer.MAX_VALUE;

  String badRevision = "";

  /**
   * Whether a broker has stopped fetching for longer than the check timeout. From outside, that
   * looks the same as a leader that locks the broker out.
   */
  boolean hadLongStall;

  int leader = -1;
  Instant leaderlessSince;

  /** The brokers whose default min ISR is 2 instead of 1. */
  final int strictBrokers;

  /** The number of voters that the desired configuration lists although they do not exist. */
  int missingVoters;

  Instant votersChangedAt = Instant.MIN;

  /** From this time until {@link #lockLostUntil}, the lock fails or another roller holds it. */
  Instant lockLostAt = Instant.MIN;

  Instant lockLostUntil = Instant.MIN;
  private final List<Runnable> awaitingController = new ArrayList<>();
  private int nextTopicId;

  SimKafkaCluster(FaultSelection faults, SeededRandom random, VirtualTime time, Trace trace) {
    this.faults = faults;
    this.random = random;
    this.time = time;
    this.trace = trace;
    this.replication = new SimReplication(this);
    this.producers = new SimProducers(this);
    this.startOrder = new StartOrderChecker(this);
    this.desiredSince = time.now();
    this.leaderlessSince = time.now();
    this.strictBrokers =
        faults.differentMinIsrDefaults() ? random.between(1, (1 << faults.nodeCount()) - 1) : 0;
    for (int id = 0; id < faults.nodeCount(); id++) {
      boolean controller = id < faults.controllers() + faults.combined();
      nodes.add(new SimNode(id, id >= faults.controllers(), controller, time.now()));
    }
    leader = random.between(0, faults.controllers() + faults.combined() - 1);
    int topicCount = random.between(0, 10);
    for (int i = 0; i < topicCount; i++) {
      createTopic();
    }
    replication.start();
  }

  int servingMask() {
    int servingMask = 0;
    for (SimNode node : nodes) {
      servingMask |= node.broker && node.isServing() ? 1 << node.id : 0;
    }
    return servingMask;
  }

  int voterCount() {
    return faults.controllers() + faults.combined();
  }

  /** Creates a single-partition topic on live brokers. */
  void createTopic() {
    int servingMask = servingMask();
    int replicationFactor =
        Math.min(Integer.bitCount(servingMask), random.oneOf(List.of(1, 2, 3, 3, 3, 4)));
    if (replicationFactor == 0) {
      return;
    }
    int replicas = 0;
    int preferredLeader = -1;
    while (Integer.bitCount(replicas) < replicationFactor) {
      preferredLeader = random.between(0, nodes.size() - 1);
      replicas |= (1 << preferredLeader) & servingMask;
    }
    int minIsr =
        random.oneIn(6)
            ? Math.max(2, replicationFactor)
            : Math.max(1, replicationFactor - random.between(1, 2));
    var partition =
        new SimPartition(
            nextTopicId++,
            strictBrokers != 0 && random.oneIn(2) ? SimPartition.BROKER_DEFAULT : minIsr,
            strictBrokers,
            replicas,
            preferredLeader,
            faults.writes() && random.oneIn(2),
            time.now());
    partitions.add(partition);
    setLeader(partition, preferredLeader);
  }

  /** Makes a broker the last choice of every replicated partition, so that it leads none. */
  void demote(SimNode node) {
    for (SimPartition partition : partitions) {
      int others = partition.replicas & ~node.bit();
      if (partition.preferredLeader == node.id && others != 0) {
        partition.preferredLeader = Integer.numberOfTrailingZeros(Integer.highestOneBit(others));
        setLeader(partition, partition.preferredLeader);
      }
    }
  }

  /** Returns whether the start of an out-of-sync replica would lead to an unclean election. */
  boolean wouldLoseRecords(SimPartition partition) {
    return partition.allowsUncleanElection
        && (partition.isOffline() || (partition.isr & servingMask()) == 0);
  }

  /** Elects any serving replica of an offline partition, if its topic allows that. */
  private void maybeElectUncleanly(SimPartition partition) {
    if (!partition.isOffline() || !partition.allowsUncleanElection) {
      return;
    }
    for (SimNode node : nodes) {
      if (partition.hasReplica(node.id)
          && node.isServing()
          && !node.hasLost(partition)
          && partition.adding != node.bit()) {
        trace.append(time.now() + " unclean election of node " + node.id + " for " + partition);
        startOrder.beforeUncleanElection(partition, node);
        partition.joinIsr(node.id, time.now());
        partition.isr = node.bit();
        partition.elr = 0;
        partition.changedAt = time.now();
        setLeader(partition, node.id);
        nodes.stream()
            .filter(other -> other != node && partition.hasReplica(other.id))
            .forEach(other -> scheduleReplicaCatchUp(other, other.epoch));
        return;
      }
    }
  }

  /** The lock is stored in Kafka, so it needs a broker and the quorum. */
  boolean isLockAvailable() {
    return leader >= 0 && servingMask() != 0 && !time.now().isBefore(lockLostUntil);
  }

  /** Begins to add a replica, unless the partition has one there or is being reassigned. */
  void reassign(
      SimPartition partition, SimNode target, boolean replacesReplica, Duration copyTime) {
    if (partition.adding != 0 || partition.hasReplica(target.id)) {
      return;
    }
    trace.append(time.now() + " reassigning " + partition + " to " + target);
    partition.removing = replacesReplica ? Integer.highestOneBit(partition.replicas) : 0;
    partition.adding = target.bit();
    partition.replicas |= target.bit();
    partition.copiedAt = time.now().plus(copyTime);
    partition.changedAt = time.now();
    scheduleReplicaCatchUp(target, target.epoch);
  }

  /** Removes the old replica, now that the new replica is in the ISR. */
  private void finishReassignment(SimPartition partition, SimNode target) {
    partition.replicas &= ~partition.removing;
    partition.isr &= ~partition.removing;
    partition.elr &= ~partition.removing;
    if (!partition.hasReplica(partition.preferredLeader)) {
      partition.preferredLeader = target.id;
    }
    if (!partition.hasReplica(partition.leader)) {
      setLeader(partition, target.id);
    }
    partition.adding = 0;
    partition.changedAt = time.now();
  }

  void cancelReassignments() {
    for (SimPartition partition : partitions) {
      if (partition.adding != 0) {
        partition.replicas &= ~partition.adding;
        partition.adding = 0;
        partition.changedAt = time.now();
      }
    }
  }

  /** Freezes a node's process. The node is fenced if the pause outlasts its session. */
  void pause(SimNode node, Duration duration) {
    trace.append(time.now() + " paused for " + duration + ": " + node);
    int epoch = ++node.epoch;
    node.paused = true;
    node.agentDownSince = time.now();
    node.lastFaultAt = time.now();
    leaveQuorum(node);
    afterSessionTimeout(
        () -> {
          if (node.epoch == epoch && node.paused) {
            node.fenced = true;
            leaveIsrs(node);
          }
        });
    time.schedule(
        duration,
        () -> {
          if (node.epoch == epoch) {
            resume(node);
          }
        });
  }

  void resume(SimNode node) {
    if (node.paused) {
      node.paused = false;
      node.lastFaultAt = time.now();
      scheduleVoterCatchUp(node, node.epoch);
      onUnfenced(node, node.epoch);
    }
  }

  /** Drops a broker from the ISRs in which it follows, and lets it catch up only slowly. */
  void throttle(SimNode node, Duration duration) {
    trace.append(time.now() + " throttled for " + duration + ": " + node);
    node.catchesUpAt = time.now().plus(duration);
    dropAsFollower(node);
  }

  /** Keeps a broker from fetching, although it answers requests. */
  void stall(SimNode node, Duration duration) {
    trace.append(time.now() + " stalled for " + duration + ": " + node);

    node.stalledUntil =
        time.now()
            .plus(duration); // A follower that is catching up may have gone without a fetch for a
    // while already.
    boolean lags =
        partitions.stream().anyMatch(partition -> (partition.missingReplicas() & node.bit()) != 0);
    hadLongStall |= lags || duration.compareTo(FaultSelection.TIMEOUTS.checkTimeout()) > 0;
  }

  private void dropAsFollower(SimNode node) {
    for (SimPartition partition : partitions) {
      if (partition.isInSync(node.id) && partition.leader != node.id && !partition.isOffline()) {
        partition.leaveIsr(node.id, time.now());
        partition.changedAt = time.now();
      }
    }
    scheduleReplicaCatchUp(node, node.epoch);
  }

  /** Elects one slice of the node's partitions, and returns whether any of them are left. */
  boolean electPreferredLeader(SimNode node) {
    int elected = 0;
    for (SimPartition partition : partitions) {
      if (leader >= 0
          && partition.preferredLeader == node.id
          && partition.isInSync(node.id)
          && !partition.isOffline()
          && partition.leader != node.id) {
        if (elected++ == electionSliceSize) {
          return true;
        }
        setLeader(partition, node.id);
      }
    }
    return false;
  }

  private void setLeader(SimPartition partition, int nodeId) {
    partition.leader = nodeId;
    partition.leaderSince = time.now();
    replication.onNewLeader(partition);
    if (nodeId < 0) {
      return;
    }
    SimNode node = nodes.get(nodeId);
    partition.stoppedByRoll &= ~node.bit();
    if (node.defect == Defect.CUT_OFF_LATER && node.cutOffAt.equals(Instant.MAX)) {
      node.cutOffAt = time.now().plus(random.durationMs(500, 20_000));
      trace.append(time.now() + " node " + nodeId + " will be cut off at " + node.cutOffAt);
    }
  }

  /** Only the active controller can fence a broker, so the change may have to wait for one. */
  private void afterSessionTimeout(Runnable change) {
    time.schedule(
        SESSION_TIMEOUT,
        () -> {
          if (leader >= 0) {
            change.run();
          } else {
            awaitingController.add(change);
          }
        });
  }

  void setDesiredRevision(String revision) {
    desiredRevision = revision;
    desiredStateChanges++;
    desiredSince = time.now();
  }

  void start(SimNode node) {
    int epoch = ++node.epoch;
    node.cannotStart = false;
    node.defect = node.defectAtNextStart;
    node.cutOffAt = Instant.MAX;
    node.lockedOutId = node.id == nodes.size() - 1 ? node.id - 1 : node.id + 1;
    node.startedByRoll = node.stoppedByRoll;
    node.stoppedByRoll = false;
    if (node.losesStorageAtStart && node.storageFault != SimNode.StorageFault.NONE) {
      loseStorage(node);
    }
    node.losesStorageAtStart = false;
    configs.ifPresent(model -> model.onStart(node));
    node.processStartedAt = time.now();
    node.loadedBadFile = node.hasBadFile;
    node.stoppedByCommand = false;
    if (!node.stuckRevision) {
      node.runningRevision = node.reverted ? node.previousRevision : desiredRevision;
    }
    node.transitionTo(State.STARTING, time.now());
    trace.append(time.now() + " node started: " + node);
    boolean slow = faults.slowStarts() && random.oneIn(6);
    Duration delay = slow ? random.durationMs(40_000, 100_000) : random.durationMs(1_000, 20_000);
    time.schedule(delay, () -> onStarted(node, epoch));
  }

  /**
   * Without directory IDs, only a log that was the only copy at the baseline reveals its loss, so
   * one that became so later is not held against the roller.
   */
  private void loseStorage(SimNode node) {
    boolean both = node.storageFault == SimNode.StorageFault.BOTH_EMPTY;
    for (SimPartition partition : partitions) {
      if (partition.hasReplica(node.id) && (both || node.directoryOf(partition) == 1)) {
        node.storageLostAt = time.now();
        boolean onlyCopy = partition.isr == node.bit();
        partition.emptyReplicas |= onlyCopy ? 0 : node.bit();
        partition.losses += onlyCopy ? 1 : 0;
        if (onlyCopy
            && (node.onlyCopies.contains(partition) || (both && faults.identifiesStorage()))) {
          partition.unreportedLosses |= node.bit();
        }
      }
    }
    node.directoryIds[0] += both ? 1 : 0;
    node.directoryIds[1]++;
    node.lacksSecondDirectory |= node.storageFault == SimNode.StorageFault.ONE_MISSING;
    trace.append(time.now() + " storage fault " + node.storageFault + ": " + node);
  }

  /** Undoes the change to a node's files, as a rollback hook does. */
  void revertFiles(SimNode node) {
    node.reverted = !healed;
    node.hasBadFile = false;
    node.defectAtNextStart = Defect.NONE;
  }

  void startIfDown(SimNode node) {
    if (node.state == State.DOWN) {
      boolean startedByHook = node.hookBeganAt.equals(time.now());
      if (!startedByHook) {
        startOrder.beforeStartCommand(node);
      }
      node.staysDown = false;
      start(node);
    }
  }

  /** Restarts a node for the roller, which could take a baseline if the node was active. */
  void restartForRoll(SimNode node, boolean wasActive) {
    beforeStopForRoll(node, wasActive);
    startOrder.beforeStartCommand(node);
    restart(node);
  }

  /** Like {@link #restartForRoll}, but leaves the node down. */
  void stopForRoll(SimNode node, boolean wasActive) {
    beforeStopForRoll(node, wasActive);
    if (!node.stoppedByCommand) {
      node.wasDownBeforeStop = node.state == State.DOWN;
    }
    node.stoppedByCommand = true;
    node.staysDown &= !hasOnlyBackgroundTrouble; // Its start is now up to the roll.

    if (node.state != State.DOWN) {
      restart(node);
    }
  }

  private void beforeStopForRoll(SimNode node, boolean wasActive) {
    node.stoppedByRoll = true;
    startOrder.forgetStart(node);
    for (SimPartition partition : partitions) {
      if (node.isServing() && partition.isInSync(node.id) && !partition.isOffline()) {
        partition.stoppedByRoll |= node.bit();
      }
    }
    if (wasActive && !node.reverted) {
      node.previousRevision = node.runningRevision;
    }
    Instant cutoff = time.now().minus(RollInvariantChecker.RACE_WINDOW);
    node.crashedJustBeforeStop |= wasActive && node.uncleanShutdown;
    if (node.state != State.DOWN) {
      node.stoppedAt = time.now();
      node.stoppedProcess = node.processStartedAt;
      node.stopWasKill = node.stopCommandKills;
      node.losesStorageAtStart = wasActive;
      node.onlyCopies =
          partitions.stream()
              .filter(
                  partition ->
                      partition.isr == node.bit()
                          && !partition.isOffline()
                          && !node.hasLost(partition))
              .filter(
                  partition ->
                      partition.shrunkAt.isBefore(cutoff)
                          && partition.changedAt.isBefore(cutoff)
                          && partition.leaderSince.isBefore(cutoff))
              .toList();
    }
    if (faults.slowCatchUps() && random.oneIn(2)) {
      node.catchesUpAt = time.now().plus(random.durationMs(60_000, 400_000));
    }
  }

  private void onStarted(SimNode node, int epoch) {
    if (node.epoch != epoch) {
      return;
    }
    if (node.runningRevision.equals(badRevision)) {
      if (random.oneIn(2)) {
        node.epoch++;
        node.cannotStart = true;
        node.processStartedAt = time.now();
        node.transitionTo(State.DOWN, time.now());
        maybeRestartAutomatically(node);
      }
      return; // A node that did not crash hangs in startup.
    }
    if (node.broker && node.uncleanShutdown) {
      node.segments = random.between(3, 60);
      node.recoveryDuration =
          faults.slowRecoveries()
              ? random.durationMs(60_000, 600_000)
              : random.durationMs(2_000, 60_000);
      node.transitionTo(State.RECOVERING, time.now());
      scheduleVoterCatchUp(node, epoch);
      time.schedule(node.recoveryDuration, () -> onRegistered(node, epoch));
    } else {
      onRegistered(node, epoch);
    }
  }

  /** Every third node is in a crash loop for as long as the bad revision is deployed. */
  private void maybeRestartAutomatically(SimNode node) {
    if (node.id % 3 != 0) {
      return;
    }
    int epoch = node.epoch;
    time.schedule(
        Duration.ofSeconds(5),
        () -> {
          boolean stillBad = desiredRevision.equals(badRevision) && !node.reverted;
          if (node.epoch == epoch && !node.stoppedByCommand && stillBad) {
            start(node);
          }
        });
  }

  private void onRegistered(SimNode node, int epoch) {
    if (node.epoch != epoch) {
      return;
    }
    leaveIsrs(node); // The new broker registration replaces the previous one.
    if (node.uncleanShutdown) {
      partitions.forEach(partition -> partition.elr &= ~node.bit()); // It may have lost data.
      node.uncleanShutdown = false;
    }
    node.killed = false;
    node.fenced = node.broker;
    node.transitionTo(State.UP, time.now());
    scheduleVoterCatchUp(node, epoch);
    if (node.broker) {
      time.schedule(random.durationMs(100, 3_000), () -> onUnfenced(node, epoch));
    }
  }

  private void onUnfenced(SimNode node, int epoch) {
    if (node.epoch == epoch) {
      node.fenced = false;
      for (SimPartition partition : partitions) {
        if (partition.isOffline() && partition.isInSync(node.id) && !node.hasLost(partition)) {
          setLeader(partition, node.id);
        }
        maybeElectUncleanly(partition);
      }
      scheduleReplicaCatchUp(node, epoch);
    }
  }

  private void scheduleVoterCatchUp(SimNode node, int epoch) {
    if (!node.controller || node.caughtUp) {
      return;
    }
    time.schedule(
        random.durationMs(200, 8_000),
        () -> {
          if (node.epoch == epoch) {
            node.caughtUp = true;
            maybeScheduleElection();
          }
        });
  }

  /** Retries until the broker has joined the ISR of all its partitions. */
  void scheduleReplicaCatchUp(SimNode node, int epoch) {
    time.schedule(
        random.durationMs(500, 15_000),
        () -> {
          if (node.epoch == epoch && node.isServing()) {
            boolean allInSync = true;
            for (SimPartition partition : partitions) {
              allInSync &= tryJoinIsr(partition, node);
            }
            if (!allInSync) {
              scheduleReplicaCatchUp(node, epoch);
            }
          }
        });
  }

  /** Returns false if the node has to try again. */
  private boolean tryJoinIsr(SimPartition partition, SimNode node) {
    if (!partition.hasReplica(node.id) || partition.isInSync(node.id) || node.hasLost(partition)) {
      return true;
    }
    boolean adding = partition.adding == node.bit();
    Instant caughtUpAt = adding ? partition.copiedAt : node.catchesUpAt;
    boolean keepsUp = replication.canFetch(partition, node) && !replication.fallsBehind(partition);
    if (leader < 0 || !keepsUp || time.now().isBefore(caughtUpAt)) {
      return false;
    }
    partition.joinIsr(node.id, time.now());
    if (adding) {
      finishReassignment(partition, node);
    }
    return true;
  }

  /** Restarts a node without the roller's knowledge. */
  void restartByHand(SimNode node) {
    trace.append(time.now() + " restarted by hand: " + node);
    boolean killedByRoll = node.killed;
    node.stoppedByCommand = false;
    node.lastFaultAt = time.now();
    restart(node);
    node.killed &= killedByRoll;
  }

  /** Stops the node if it is running, then starts it. */
  void restart(SimNode node) {
    if (node.state == State.DOWN) {
      node.staysDown = false;
      start(node);
      return;
    }
    if (node.stopCommandKills) {
      node.killed = true;
      crash(node, false);
      return;
    }
    int epoch = ++node.epoch;
    node.transitionTo(State.STOPPING, time.now());
    leaveIsrs(node);
    leaveQuorum(node);
    time.schedule(
        random.durationMs(200, 5_000),
        () -> {
          if (node.epoch == epoch) {
            onStopped(node);
          }
        });
  }

  private void onStopped(SimNode node) {
    int epoch = ++node.epoch;
    node.processStartedAt = time.now();
    node.transitionTo(State.DOWN, time.now());
    time.schedule(
        random.durationMs(100, 2_000),
        () -> {
          if (node.epoch == epoch && !node.stoppedByCommand) {
            start(node);
          }
        });
  }

  void crash(SimNode node, boolean staysDown) {
    trace.append(time.now() + " node crashed: " + node);
    int epoch = ++node.epoch;
    node.uncleanShutdown = true;
    node.staysDown = staysDown;
    node.lastFaultAt = time.now();
    node.processStartedAt = time.now();
    node.transitionTo(State.DOWN, time.now());
    leaveQuorum(node);
    afterSessionTimeout(
        () -> {
          if (!node.isServing()) {
            leaveIsrs(node);
          }
        });
    time.schedule(
        random.durationMs(1_000, 20_000),
        () -> {
          if (node.epoch == epoch && !node.staysDown && !node.stoppedByCommand) {
            start(node);
          }
        });
  }

  private void leaveIsrs(SimNode node) {
    for (SimPartition partition : partitions) {
      partition.leaveIsr(node.id, time.now());
      if (partition.leader == node.id) {
        int others = partition.isr & ~node.bit();
        setLeader(partition, others == 0 ? -1 : Integer.numberOfTrailingZeros(others));
        maybeElectUncleanly(partition);
      }
    }
  }

  private void leaveQuorum(SimNode node) {
    if (!node.controller) {
      return;
    }
    if (node.caughtUp) {
      node.caughtUp = false;
      node.caughtUpAt = time.now();
    }
    if (leader == node.id) {
      leader = -1;
      leaderlessSince = time.now();
      maybeScheduleElection();
    }
  }

  void maybeScheduleElection() {
    if (leader < 0) {
      time.schedule(random.durationMs(200, 2_000), this::electLeader);
    }
  }

  private void electLeader() {
    if (leader >= 0) {
      return;
    }
    List<SimNode> liveVoters = nodes.stream().filter(SimNode::canVote).toList();
    boolean majority = liveVoters.size() >= voterCount() / 2 + 1;
    // Prefer caught-up voters, which have all committed records.
    List<SimNode> candidates = liveVoters.stream().filter(node -> node.caughtUp).toList();
    if (majority) {
      SimNode elected = random.oneOf(candidates.isEmpty() ? liveVoters : candidates);
      leader = elected.id;
      elected.caughtUp = true;
      trace.append(time.now() + " leader elected: " + leader);
      awaitingController.forEach(Runnable::run);
      awaitingController.clear();
    }
  }

  void injectVoterLag(SimNode voter, Duration duration) {
    if (voter.canVote() && voter.caughtUp && leader != voter.id) {
      int epoch = voter.epoch;
      voter.caughtUp = false;
      voter.caughtUpAt = time.now();
      voter.lastFaultAt = time.now();
      time.schedule(
          duration,
          () -> {
            if (voter.epoch == epoch) {
              voter.caughtUp = true;
            }
          });
    }
  }

  /** Returns whether the quorum's leader counts the node as a caught-up voter. */
  boolean isCaughtUp(SimNode node) {
    return node.controller
        && leader >= 0
        && !caughtUpAt(node).plus(FETCH_TIMEOUT).isBefore(time.now());
  }

  Instant caughtUpAt(SimNode voter) {
    return voter.caughtUp && voter.canVote() ? time.now() : voter.caughtUpAt;
  }
}
