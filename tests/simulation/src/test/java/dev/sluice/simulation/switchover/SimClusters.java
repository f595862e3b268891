package dev.sluice.simulation.switchover;

import dev.sluice.lifecycle.switchover.ControlLog;
import dev.sluice.lifecycle.switchover.ControlRecord;
import dev.sluice.lifecycle.switchover.FenceLog;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Both clusters with one partition each, the fence, the two logs and the mirror. */
final class SimClusters {

  private static final int BROKERS = 3;

  final SimLog source = new SimLog();
  final SimTopic<ControlLog> controlLog;
  final SimTopic<FenceLog> fenceLog;
  SimLog target = new SimLog();
  boolean targetUp = true;

  private final VirtualTime time;
  private final SeededRandom random;
  private final Supplier<Duration> lag;

  /** The source's metadata log, and how much of it each broker has applied. */
  private final List<Boolean> fences = new ArrayList<>(List.of(false));

  private final int[] applied = new int[BROKERS];
  private boolean committed;
  private boolean mirrorRunning = true;
  private int mirrorPosition;
  private int mirrorStoredPosition;

  SimClusters(VirtualTime time, SeededRandom random, Supplier<Duration> lag, Runnable onRecord) {
    this.time = time;
    this.random = random;
    this.lag = lag;
    this.controlLog = new SimTopic<>(ControlLog::empty, ControlLog::apply, onRecord);
    this.fenceLog = new SimTopic<>(FenceLog::empty, FenceLog::apply, onRecord);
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
      requireOneWritableCluster();
      CutoverInvariant.NO_DELETED_RECORD.require(
          Collections.disjoint(target.records(), source.deleted().subList(0, deletedBeforePause)),
          () -> "the target has " + target.records());
    }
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
          if (mirrorRunning) {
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
    return copies.size() >= originals.size()
        && copies.subList(copies.size() - originals.size(), copies.size()).equals(originals);
  }

  void trimTarget() {
    target.deleteBefore(target.end() - source.records().size());
  }
}
