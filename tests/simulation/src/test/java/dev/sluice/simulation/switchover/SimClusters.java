package dev.sluice.simulation.switchover;

import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.ProducerTable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Both clusters during one move, with one partition each, the fence, the logs and the mirror. */
final class SimClusters {

  static final String VIRTUAL_CLUSTER = "orders";

  private static final int BROKERS = 3;

  /** The number of earlier moves. */
  final int move;

  final SimLog source;
  final SimTopic<ControlLog> controlLog;
  final SimTopic<FenceLog> fenceLog;
  final SimTopic<FenceLog> targetFenceLog;

  /** That of the previous move. */
  final ProducerTable inherited;

  SimLog target = new SimLog();
  boolean targetUp = true;

  private final VirtualTime time;
  private final SeededRandom random;
  private final Supplier<Duration> lag;
  private final Runnable onRecord;

  /** The previous move has trimmed the records before this, which can repeat later ones. */
  private final int firstServed;

  /** The source's metadata log, and how much of it each broker has applied. */
  private final List<Boolean> fences = new ArrayList<>(List.of(false));

  private final int[] applied = new int[BROKERS];
  private boolean committed;
  private boolean copyExists = true;
  private int copyCount;
  private boolean mirrorRunning = true;
  private int mirrorPosition;
  private int mirrorStoredPosition;

  SimClusters(VirtualTime time, SeededRandom random, Supplier<Duration> lag, Runnable onRecord) {
    this.time = time;
    this.random = random;
    this.lag = lag;
    this.onRecord = onRecord;
    this.move = 0;
    this.source = new SimLog();
    this.firstServed = 0;
    this.controlLog = new SimTopic<>(ControlLog::empty, ControlLog::apply, onRecord);
    this.fenceLog = new SimTopic<>(FenceLog::empty, FenceLog::apply, onRecord);
    this.targetFenceLog = new SimTopic<>(FenceLog::empty, FenceLog::apply, onRecord);
    this.inherited = ProducerTable.EMPTY;
  }

  /** Begins the way back after a committed move. The old topic is deleted, and copied again. */
  SimClusters(SimClusters previous) {
    this.time = previous.time;
    this.random = previous.random;
    this.lag = previous.lag;
    this.onRecord = previous.onRecord;
    this.move = previous.move + 1;
    this.source = previous.target;
    this.firstServed = source.start();
    this.controlLog = new SimTopic<>(ControlLog::empty, ControlLog::apply, onRecord);
    this.fenceLog = previous.targetFenceLog;
    this.targetFenceLog = previous.fenceLog;
    this.inherited = ProducerTable.parse(previous.controlLog.latest().producers());
    mirrorLater();
  }

  /** Returns the ID of the map that clients need after a number of moves. */
  static String mapAfter(int moves) {
    return moves == 0 ? "" : "map" + moves;
  }

  String moveId() {
    return ControlLog.topicFor("", mapAfter(move));
  }

  void prepareFenceLog() {
    fenceLog.create();
    fenceLog.append(FenceLog.prepared(VIRTUAL_CLUSTER, mapAfter(move)).format());
  }

  void prepare() {
    if (!copyExists) {
      copyAgain();
    }
    setMirrorRunning(true);
    controlLog.create();
    controlLog.append(ControlRecord.prepared("copy" + copyCount).format());
    prepareFenceLog();
    targetFenceLog.create();
    if (!targetFenceLog.latest().isReceiving(moveId())) {
      announce();
    }
  }

  void announce() {
    targetFenceLog.append(targetFenceLog.latest().incoming(VIRTUAL_CLUSTER, moveId()).format());
  }

  /** Returns whether nothing is missing that {@link #prepare} creates, except perhaps a log. */
  boolean hasCopy() {
    return copyExists && targetFenceLog.latest().isReceiving(moveId());
  }

  void deleteCopy(SimLog copy) {
    if (copy.equals(target)) {
      CutoverInvariant.CANCELS_ONLY_UNCOMMITTED_MOVE.require(
          !committed, () -> "deleted " + copy.records());
      target = new SimLog();
      copyExists = false;
    }
  }

  void releaseTarget(ControlRecord cancelled) {
    var before = targetFenceLog.latest().state();
    targetFenceLog.append(cancelled.format());
    CutoverInvariant.CANCELS_ONLY_UNCOMMITTED_MOVE.require(
        !committed || targetFenceLog.latest().state() == before,
        () -> "released " + targetFenceLog.latest());
  }

  /**
   * Appends to the control log.
   *
   * @param deletedBeforePause the number of records that the source had deleted by then
   */
  void appendOnTarget(ControlRecord record, int deletedBeforePause) {
    controlLog.append(record.format());
    if (controlLog.latest().isCommitted() && !committed) {
      committed = true;
      CutoverInvariant.CANCELS_ONLY_UNCOMMITTED_MOVE.require(
          hasCopy(), () -> "committed without a copy");
      requireOneWritableCluster();
      CutoverInvariant.NO_DELETED_RECORD.require(
          Collections.disjoint(
              target.records(), source.deleted().subList(firstServed, deletedBeforePause)),
          () -> "the target has " + target.records());
    }
  }

  /** Returns what retention has deleted since the source has been served. */
  List<Integer> deletedOnSource() {
    return source.deleted().subList(firstServed, source.start());
  }

  boolean isCommitted() {
    return committed;
  }

  /**
   * Changes the fence at the controller, and returns whether every broker has followed.
   *
   * @param latest the time by which they all do
   */
  BooleanSupplier setFence(boolean fenced, Instant latest) {
    fences.add(fenced);
    int index = fences.size() - 1;
    for (int i = 0; i < BROKERS; i++) {
      int broker = i;
      time.scheduleAt(
          Collections.min(List.of(time.now().plus(lag.get()), latest)),
          () -> {
            applied[broker] = Math.max(applied[broker], index);
            requireOneWritableCluster();
          });
    }
    return () -> Arrays.stream(applied).allMatch(own -> own >= index && fences.get(own) == fenced);
  }

  long fencedBrokers() {
    return Arrays.stream(applied).filter(fences::get).count();
  }

  /** A direct producer can write at any time, so it is enough that a broker would accept it. */
  private void requireOneWritableCluster() {
    CutoverInvariant.ONE_WRITABLE_CLUSTER.require(
        !committed || fencedBrokers() == BROKERS,
        () -> "the source is not fenced after the commit");
  }

  /** Any broker may be the leader. */
  boolean isLeaderFenced() {
    return fences.get(applied[random.between(0, BROKERS - 1)]);
  }

  void mirrorLater() {
    time.schedule(
        lag.get(),
        () -> {
          if (mirrorRunning && copyExists) {
            mirrorPosition = Math.max(mirrorPosition, source.start());
            for (; mirrorPosition < source.end(); mirrorPosition++) {
              target.append(source.get(mirrorPosition));
            }
            mirrorStoredPosition = random.oneIn(2) ? mirrorPosition : mirrorStoredPosition;
          }
        });
  }

  void setMirrorRunning(boolean running) {
    mirrorRunning = running;
    mirrorStoredPosition = mirrorPosition;
    mirrorLater();
  }

  /** The mirror starts again from its stored offset, which duplicates records. */
  void crashMirror() {
    mirrorPosition = mirrorStoredPosition;
    mirrorLater();
  }

  boolean isMirrorRunning() {
    return mirrorRunning;
  }

  /** Does what a refusal advises. */
  void copyAgain() {
    copyExists = true;
    copyCount++;
    target = new SimLog();
    mirrorPosition = 0;
    mirrorStoredPosition = 0;
    mirrorLater();
  }

  /**
   * Stands for the comparison, which has its own tests: the target ends with the source's records.
   */
  boolean isCopied() {
    var copies = target.records();
    var originals = source.records();
    return copyExists
        && copies.size() >= originals.size()
        && copies.subList(copies.size() - originals.size(), copies.size()).equals(originals);
  }

  void trimTarget() {
    target.deleteBefore(target.end() - source.records().size());
  }
}
