// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.runtime.RemedyFormat;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/**
 * Keeps the {@link RollMark} of one run in Kafka, and refuses the run if another journal has one.
 *
 * <p>The mark is written before every batch, and removed when a run leaves nothing unresolved. A
 * halt or a crash therefore leaves it, and it never expires.
 *
 * <p>The ID changes with each run. An older copy of the journal, as in the cache of a CI job, thus
 * has another ID than the copy that has failed.
 *
 * <p>Use only on the roll thread.
 */
public final class RollMarker {
  private final KafkaRollLock.Entries entries;
  private final String journal;
  private final Set<String> waivers;
  private final RemedyFormat remedies;
  private final Consumer<String> notices;
  private final Set<String> waivedIds = new HashSet<>();

  /** The entries with this run's ID that Kafka may hold. */
  private final Set<String> ownNames = new HashSet<>();

  private String id;
  private String reason = "";

  /** The nodes that the mark must name, or empty while this run needs no mark. */
  private Optional<List<Integer>> nodeIds = Optional.empty();

  private Optional<IOException> failure = Optional.empty();

  /**
   * Creates a marker that has not asked Kafka yet.
   *
   * @param journaledId the ID that the journal has from an earlier run
   * @param journal tells other operators where the journal is
   * @param waivers the IDs that the operator has waived, of marks or of failures
   */
  public RollMarker(
      KafkaRollLock.Entries entries,
      Optional<String> journaledId,
      String journal,
      Set<String> waivers,
      RemedyFormat remedies,
      Consumer<String> notices) {
    this.entries = entries;
    this.id = journaledId.orElseGet(RollMark::newId);
    this.journal = journal;
    this.waivers = waivers;
    this.remedies = remedies;
    this.notices = notices;
  }

  /** Returns the refusal that a run would meet, if Kafka can tell. Changes nothing. */
  public Optional<ForeignMarkException> findRefusal() throws InterruptedException {
    try {
      return findRefusal(RollMark.readAll(entries).values());
    } catch (IOException _) {
      return Optional.empty(); // The run asks again before it changes a serving node.
    }
  }

  private Optional<ForeignMarkException> findRefusal(Collection<RollMark> marks) {
    return marks.stream()
        .filter(mark -> !mark.belongsTo(id) && !waivers.contains(mark.id()))
        .findFirst()
        .map(mark -> new ForeignMarkException(mark, journal, remedies));
  }

  /** Looks for other marks, and returns the ID that the caller must journal before any batch. */
  public String begin(Optional<String> rollReason)
      throws ForeignMarkException, InterruptedException {
    reason = rollReason.orElse("");
    sync();
    if (failure.isEmpty()) {
      id = ownNames.isEmpty() ? RollMark.newId() : RollMark.nextId(id);
    }
    return id;
  }

  /** Returns the IDs of the other journals' marks that a waiver has removed. */
  public Set<String> waivedIds() {
    return Set.copyOf(waivedIds);
  }

  /** Writes the mark for a batch. If that fails, {@link #failure} says why. */
  public void mark(Collection<Integer> changedIds)
      throws ForeignMarkException, InterruptedException {
    nodeIds = Optional.of(List.copyOf(changedIds));
    sync();
  }

  /** Returns why the last attempt to read or write the marks failed, if it did. */
  public Optional<IOException> failure() {
    return failure;
  }

  /** Looks for other marks, and writes this run's mark if it needs one. */
  public void sync() throws ForeignMarkException, InterruptedException {
    try {
      readMarks();
      if (nodeIds.isPresent()) {
        write(nodeIds.get());
      }
      failure = Optional.empty();
    } catch (ForeignMarkException e) {
      throw e;
    } catch (IOException e) {
      failure = Optional.of(e);
    }
  }

  private void readMarks() throws IOException, InterruptedException {
    SortedMap<String, RollMark> marks = RollMark.readAll(entries);
    Optional<ForeignMarkException> refusal = findRefusal(marks.values());
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    for (var entry : marks.entrySet()) {
      RollMark mark = entry.getValue();
      if (mark.belongsTo(id)) {
        ownNames.add(entry.getKey());
      } else {
        entries.write(entry.getKey(), OptionalLong.empty());
        if (waivedIds.add(mark.id())) {
          notices.accept(
              "Waived %s, so the failures in the journal in %s are forgotten."
                  .formatted(mark.id(), mark.journal()));
        }
      }
    }
  }

  /** Adds the new entry before it removes the old ones, so that there is always a mark. */
  private void write(List<Integer> markedIds) throws IOException, InterruptedException {
    var mark = new RollMark(id, journal, reason, markedIds, Instant.now());
    String name = mark.entryName();
    ownNames.add(name); // A request that times out may still take effect.
    entries.write(name, OptionalLong.of(mark.time().toEpochMilli()));
    removeOwnEntries(Set.of(name));
  }

  private void removeOwnEntries(Set<String> keptNames) throws IOException, InterruptedException {
    for (String name : List.copyOf(ownNames)) {
      if (!keptNames.contains(name)) {
        entries.write(name, OptionalLong.empty());
        ownNames.remove(name);
      }
    }
  }

  /**
   * Leaves the mark if the run has left something unresolved, and removes it otherwise.
   *
   * @param history what the journal holds at the end of the run
   */
  public void end(RollHistory history) throws InterruptedException {
    try {
      if (history.hasUnresolved()) {
        write(List.copyOf(history.unresolvedNodeIds()));
      } else {
        removeOwnEntries(Set.of());
      }
    } catch (IOException e) {
      // With --no-lock, the principal need not have the ACLs for a mark.
      if (!(e.getCause() instanceof ClusterAuthorizationException)) {
        String effect =
            history.hasUnresolved()
                ? "A run with another journal may not learn that this roll is unfinished."
                : "A run with another journal refuses until this journal's next roll has ended.";
        notices.accept(
            "Warning: cannot update this roll's mark in Kafka: %s. %s"
                .formatted(e.getMessage(), effect));
      }
    }
  }
}
