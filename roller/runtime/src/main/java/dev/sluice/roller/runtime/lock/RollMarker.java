// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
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
 * halt or a crash therefore leaves it, and it never expires. After a rollback, the mark stays until
 * it is waived, or until a roll of all nodes has restarted the rolled-back nodes.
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

  /** Whether this run has waived the mark of another journal that names rolled-back nodes. */
  private boolean inheritsRollback;

  /** The mark that Kafka must hold, or empty while this run needs no mark. */
  private Optional<RollMark> wanted = Optional.empty();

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
        .map(mark -> ForeignMarkException.of(mark, journal, remedies));
  }

  /**
   * Looks for other marks, and changes nothing in Kafka.
   *
   * @return the history with this run's ID and with what the waived marks know. The caller must
   *     journal it before it calls another method.
   */
  public RollHistory begin(Optional<String> rollReason, RollHistory before)
      throws ForeignMarkException, InterruptedException {
    reason = rollReason.orElse("");
    RollHistory history = before;
    if (waivers.contains(id)) {
      history = waiveOwn(id, history);
    }
    try {
      for (RollMark mark : readMarks().values()) {
        if (!mark.belongsTo(id)) {
          history = history.withReverted(mark.revertedIds());
          inheritsRollback |= !mark.revertedIds().isEmpty();
          waivedIds.add(mark.id());
        } else if (waivers.contains(mark.id())) {
          history = waiveOwn(mark.id(), history);
        }
      }
      id = ownNames.isEmpty() ? RollMark.newId() : RollMark.nextId(id);
    } catch (ForeignMarkException e) {
      throw e;
    } catch (IOException e) {
      failure = Optional.of(e);
    }
    return history.withMarkId(Optional.of(id));
  }

  /**
   * Applies a waiver of the mark that this journal has left. Such a waiver only gives up a
   * rollback. The failures in this journal must be waived by their separate IDs.
   */
  private RollHistory waiveOwn(String markId, RollHistory history) {
    RollHistory waived = history.afterMarkWaived();
    if (!waived.equals(history)) {
      waivedIds.add(markId);
      notices.accept(
          "Waived %s, so other rolls, checks and scripts no longer wait for the rollback of %s."
              .formatted(markId, PlannerMessageFormat.nodes(history.rolledBackIds())));
    }
    return waived;
  }

  /** Returns the IDs of the marks that a waiver has covered. */
  public Set<String> waivedIds() {
    return Set.copyOf(waivedIds);
  }

  /** Writes the mark for a batch. If that fails, {@link #failure} says why. */
  public void mark(Collection<Integer> changedIds, RollHistory history)
      throws ForeignMarkException, InterruptedException {
    wanted = Optional.of(newMark(changedIds, changedIds, history, /* rolledBack= */ false));
    sync();
  }

  private RollMark newMark(
      Collection<Integer> nodeIds,
      Collection<Integer> failedIds,
      RollHistory history,
      boolean rolledBack) {
    return new RollMark(
        id,
        journal,
        reason,
        List.copyOf(nodeIds),
        List.copyOf(failedIds),
        history.revertedIds(),
        rolledBack,
        Instant.now());
  }

  /** Returns why the last attempt to read or write the marks failed, if it did. */
  public Optional<IOException> failure() {
    return failure;
  }

  /**
   * Looks for other marks, writes this run's mark if it needs one, and removes the waived marks.
   */
  public void sync() throws ForeignMarkException, InterruptedException {
    try {
      SortedMap<String, RollMark> marks = readMarks();
      if (wanted.isPresent()) {
        write(wanted.get());
      }
      for (var entry : marks.entrySet()) {
        if (!entry.getValue().belongsTo(id)) {
          removeWaived(entry.getKey(), entry.getValue());
        }
      }
      failure = Optional.empty();
    } catch (ForeignMarkException e) {
      throw e;
    } catch (IOException e) {
      failure = Optional.of(e);
    }
  }

  /** Returns the marks by the names of their entries. Each is this journal's own, or is waived. */
  private SortedMap<String, RollMark> readMarks() throws IOException, InterruptedException {
    SortedMap<String, RollMark> marks = RollMark.readAll(entries);
    Optional<ForeignMarkException> refusal = findRefusal(marks.values());
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    for (var entry : marks.entrySet()) {
      if (entry.getValue().belongsTo(id)) {
        ownNames.add(entry.getKey());
      }
    }
    return marks;
  }

  private void removeWaived(String name, RollMark mark) throws IOException, InterruptedException {
    if (!mark.revertedIds().isEmpty() && !waivedIds.contains(mark.id())) {
      throw new ForeignMarkException(
          "Kafka could not show %s when this run began, so the run does not know which nodes were rolled back. Run the same command again."
              .formatted(mark.id()));
    }
    entries.write(name, OptionalLong.empty());
    waivedIds.add(mark.id());
    String notice =
        "Waived %s, so the failures in the journal in %s are forgotten."
            .formatted(mark.id(), mark.journal());
    if (!mark.revertedIds().isEmpty()) {
      notice +=
          " A restart of %s still counts as no trial, because of a rollback."
              .formatted(PlannerMessageFormat.nodes(mark.revertedIds()));
    }
    notices.accept(notice);
  }

  /** Adds the new entry before it removes the old ones, so that there is always a mark. */
  private void write(RollMark mark) throws IOException, InterruptedException {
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
   * Leaves the mark if the journal holds something unresolved or a rollback, and removes it
   * otherwise. Unless the roll has halted, a node that has only run its beforeStop hook needs no
   * mark.
   *
   * @param replay the journal at the end of the run
   */
  public void end(JournalReplay replay) throws InterruptedException {
    RollHistory history = replay.latestHistory();
    boolean rollEnded = replay.unfinishedRoll().isEmpty();
    boolean halted = replay.unfinishedRoll().flatMap(UnfinishedRoll::halt).isPresent();
    boolean unresolved = halted ? history.hasUnresolved() : history.hasUnresolvedChange();
    try {
      if (unresolved) {
        write(
            newMark(
                history.unresolvedNodeIds(),
                history.suspectNodeIds(),
                history,
                /* rolledBack= */ false));
      } else if (history.hasUnwaivedRollback()) {
        write(
            newMark(
                history.rolledBackIds(), history.rolledBackIds(), history, /* rolledBack= */ true));
      } else if (!rollEnded && inheritsRollback && !history.revertedIds().isEmpty()) {
        // This roll has waived another journal's mark of a rollback, and is unfinished. Keep the
        // rolled-back nodes in a mark, because the next run may use yet another journal.
        write(newMark(history.revertedIds(), List.of(), history, /* rolledBack= */ true));
        notices.accept(
            "This roll is unfinished, so it leaves %s in place of the waived mark.".formatted(id));
      } else {
        removeOwnEntries(Set.of());
      }
    } catch (IOException e) {
      // With --no-lock, the principal need not have the ACLs for a mark.
      if (!(e.getCause() instanceof ClusterAuthorizationException)) {
        String effect =
            unresolved || history.hasUnwaivedRollback()
                ? "A run with another journal may not learn how this roll has ended."
                : "A run with another journal refuses until this journal's next roll has ended.";
        notices.accept(
            "Warning: cannot update this roll's mark in Kafka: %s. %s"
                .formatted(e.getMessage(), effect));
      }
    }
  }
}
