// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import dev.sluice.roller.runtime.RemedyFormat;
import dev.sluice.roller.runtime.lock.KafkaRollLock;
import dev.sluice.roller.runtime.lock.RollMark;
import dev.sluice.roller.runtime.lock.RollMarker;
import dev.sluice.roller.runtime.session.OutsideStops;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/** The lock and the marks in Kafka, which the real {@link RollMarker} keeps. */
final class SimMarks implements KafkaRollLock.Entries {
  private final Map<String, Long> entries = new TreeMap<>();
  private RollMarker marker = newMarker(RollHistory.EMPTY, Set.of());
  private boolean locked;

  @FunctionalInterface
  private interface Request<T> {
    T send() throws IOException, InterruptedException;
  }

  /** Takes the lock, and returns the history that the run must journal. */
  RollHistory beginRun(RollHistory history, Set<String> waivers) {
    locked = true;
    marker = newMarker(history, waivers);
    return send(() -> marker.begin(Optional.empty(), history));
  }

  void beforeBatch(RollDecision.Execute batch, RollHistory history) {
    Set<Integer> nodeIds = history.unresolvedNodeIds();
    nodeIds.addAll(batch.targets().keySet());
    send(
        () -> {
          marker.mark(nodeIds, history);
          return true;
        });
  }

  void removeWaived() {
    send(
        () -> {
          marker.sync();
          return true;
        });
  }

  void endRun(JournalReplay journal) {
    send(
        () -> {
          marker.end(journal);
          return true;
        });
    locked = false;
  }

  /** The lock of a roller that was killed expires, and its mark stays. */
  void expireLock() {
    locked = false;
  }

  boolean refusesOtherJournal() {
    return send(() -> newMarker(RollHistory.EMPTY, Set.of()).findRefusal()).isPresent();
  }

  Collection<RollMark> marks() {
    return send(() -> RollMark.readAll(this)).values();
  }

  List<OtherRoll> otherRolls() {
    return OutsideStops.describeRolls(locked ? Set.of("the roller") : Set.of(), marks());
  }

  private RollMarker newMarker(RollHistory history, Set<String> waivers) {
    return new RollMarker(
        this, history.markId(), "a journal", waivers, RemedyFormat.COMMAND_LINE, _ -> {});
  }

  private static <T> T send(Request<T> request) {
    try {
      return request.send();
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public long now() {
    throw new AssertionError("A mark never expires");
  }

  @Override
  public Map<String, Long> read() {
    return new TreeMap<>(entries);
  }

  @Override
  public void write(String name, OptionalLong value) {
    if (value.isPresent()) {
      entries.put(name, value.getAsLong());
    } else {
      entries.remove(name);
    }
  }
}
