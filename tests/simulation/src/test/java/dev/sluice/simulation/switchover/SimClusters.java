package dev.sluice.simulation.switchover;

import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.lifecycle.switchover.Markers.Attempt;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The markers on the target, the fence and the records on the source, and the mirror. */
final class SimClusters {

  private static final int BROKERS = 3;

  private record Decision(int partitions, long version) {}

  private final VirtualTime time;
  private final SeededRandom random;
  private final Supplier<Duration> lag;
  private final Runnable onMarkerVisible;

  /** The target's metadata log, and how much of it each broker has. */
  private final Map<Integer, Long> starts = new HashMap<>();

  private final Map<Integer, Decision> decisions = new HashMap<>();
  private final long[] visibleVersions = new long[BROKERS];
  private long version;

  /** The source's metadata log, and how much of it each broker has applied. */
  private final List<Boolean> fenceLog = new ArrayList<>(List.of(false));

  private final int[] applied = new int[BROKERS];

  private boolean committed;
  private boolean mirrorRunning = true;
  private long acknowledged;
  private long mirrored;

  SimClusters(
      VirtualTime time, SeededRandom random, Supplier<Duration> lag, Runnable onMarkerVisible) {
    this.time = time;
    this.random = random;
    this.lag = lag;
    this.onMarkerVisible = onMarkerVisible;
  }

  boolean createStartMarker(int attempt) {
    return !starts.containsKey(attempt) && starts.put(attempt, append()) == null;
  }

  boolean createDecisionMarker(int attempt, int partitions) {
    if (decisions.containsKey(attempt)) {
      return false;
    }
    decisions.put(attempt, new Decision(partitions, append()));
    if (partitions == Markers.COMMITTED_PARTITIONS) {
      committed = true;
      CutoverInvariant.NO_LOST_RECORD.require(
          mirrored == acknowledged,
          () -> mirrored + " of " + acknowledged + " records are on the target");
      CutoverInvariant.MIRROR_STOPPED.require(!mirrorRunning, () -> "attempt " + attempt);
      requireOneWritableCluster();
    }
    return true;
  }

  private long append() {
    long appended = ++version;
    for (int i = 0; i < BROKERS; i++) {
      int broker = i;
      time.schedule(
          lag.get(),
          () -> {
            visibleVersions[broker] = Math.max(visibleVersions[broker], appended);
            onMarkerVisible.run();
          });
    }
    return appended;
  }

  /** Reads the markers from any broker. */
  Attempt readMarkers(int first) {
    long visible = visibleVersions[random.between(0, BROKERS - 1)];
    for (int number = first; ; number++) {
      var decision = decisions.get(number);
      var attempt =
          Markers.interpret(
              number,
              starts.getOrDefault(number, Long.MAX_VALUE) <= visible,
              decision != null && decision.version() <= visible ? decision.partitions() : 0);
      if (attempt.isPresent()) {
        return attempt.get();
      }
    }
  }

  boolean isAborted(int attempt) {
    var decision = decisions.get(attempt);
    return decision != null && decision.partitions() == Markers.ABORTED_PARTITIONS;
  }

  boolean isCommitted() {
    return committed;
  }

  /** Changes the fence at the controller, and returns whether every broker has followed. */
  BooleanSupplier setFence(boolean fenced) {
    fenceLog.add(fenced);
    int index = fenceLog.size() - 1;
    for (int i = 0; i < BROKERS; i++) {
      int broker = i;
      time.schedule(
          lag.get(),
          () -> {
            applied[broker] = Math.max(applied[broker], index);
            requireOneWritableCluster();
          });
    }
    return () ->
        Arrays.stream(applied).allMatch(own -> own >= index && fenceLog.get(own) == fenced);
  }

  long fencedBrokers() {
    return Arrays.stream(applied).filter(fenceLog::get).count();
  }

  /** A direct producer can write at any time, so it is enough that a broker would accept it. */
  private void requireOneWritableCluster() {
    CutoverInvariant.ONE_WRITABLE_CLUSTER.require(
        !committed || fencedBrokers() == BROKERS,
        () -> "the source is not fenced after the commit");
  }

  void writeToSource() {
    if (!fenceLog.get(applied[random.between(0, BROKERS - 1)])) {
      acknowledged++;
      mirrorLater();
    }
  }

  void writeToTarget() {
    CutoverInvariant.ONE_WRITABLE_CLUSTER.require(
        committed, () -> "the target is served before the commit");
  }

  void setMirrorRunning(boolean running) {
    mirrorRunning = running;
    mirrorLater();
  }

  private void mirrorLater() {
    long end = acknowledged;
    time.schedule(lag.get(), () -> mirrored = mirrorRunning ? Math.max(mirrored, end) : mirrored);
  }

  boolean isMirrorRunning() {
    return mirrorRunning;
  }

  long acknowledged() {
    return acknowledged;
  }

  long mirrored() {
    return mirrored;
  }
}
