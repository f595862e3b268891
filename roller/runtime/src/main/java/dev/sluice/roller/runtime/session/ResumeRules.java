// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.journal.HookDigests;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.RollDirection;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.Hosts;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a run resumes the journal's unfinished roll, replaces it, or is refused. Does no
 * I/O.
 *
 * @param includedIds the nodes that exist, and that the configuration does not skip
 */
public record ResumeRules(RollOptions options, Set<Integer> includedIds, Hosts hosts, Instant now) {

  /**
   * An unfinished roll that is older than this is resumed only with {@code --resume}, because an
   * operator who repeats the command probably wants a new roll.
   */
  private static final Duration MAX_RESUME_AGE = Duration.ofHours(24);

  /**
   * Returns the unfinished roll if these options continue it, or empty if they begin a new roll.
   */
  static Optional<UnfinishedRoll> rollToResume(
      Optional<UnfinishedRoll> unfinished, RollOptions options) {
    return unfinished.filter(roll -> options.resumes(roll.request()));
  }

  /**
   * Returns the history that a run starts with. Even a new roll inherits the changes that an
   * earlier roll made but never accepted.
   */
  public static RollHistory initialHistory(
      JournalReplay journal, RollOptions options, RollPolicy policy) {
    boolean resumes = rollToResume(journal.unfinishedRoll(), options).isPresent();
    return journal.historyFor(resumes, options.resolution(), policy.skippedNodes());
  }

  /**
   * Returns why the unfinished roll keeps a run with these options from starting, or empty if the
   * run may start.
   *
   * @param roll its history must have the steps and the hook digests of the run
   */
  public Optional<String> findRefusal(UnfinishedRoll roll) {
    Optional<String> conflict =
        findMaintenanceConflict(roll).map(problem -> problem + ". " + resumeAdvice(roll));
    if (options.resumes(roll.request())) {
      return conflict.or(() -> findOtherHooks(roll)).or(() -> findOldRoll(roll));
    }
    RollDirection direction = roll.history().direction();
    if (!direction.isForward() && !options.noResume()) {
      String nodes = PlannerMessageFormat.nodes(direction.rollbackCauses().keySet());
      return Optional.of(
          "The rollback of %s is unfinished, so a new roll cannot start. %s"
              .formatted(nodes, resumeAdvice(roll)));
    }
    return conflict;
  }

  /**
   * Refuses to finish a roll whose restarted nodes have had other hooks. A rollback is exempt,
   * because it never reports success, and must not be delayed.
   */
  private Optional<String> findOtherHooks(UnfinishedRoll roll) {
    RollHistory history = roll.history();
    var differences = HookDigests.findUnexpectedDifferences(history, hosts);
    if (differences.isEmpty()
        || options.resume() == RollOptions.Resume.ALWAYS
        || !history.direction().isForward()) {
      return Optional.empty();
    }

    var refusal = new StringBuilder("The unfinished roll has other hooks than this run: ");
    refusal.append(String.join("; ", HookDigests.describe(differences, history)));
    refusal.append(
        ". Nothing was changed. To restart only the remaining nodes with this run's hooks, add --resume.");
    if (HookDigests.areUniform(history)) {
      refusal.append(" To finish the roll as it began, use its earlier hooks.");
    }

    RollOptions newRoll = options.withResume(RollOptions.Resume.NEVER);
    String newRollOptions =
        options.reason().isPresent() ? "--no-resume" : "--no-resume --reason TEXT";
    if (options.onlyIf().isPresent()) {
      newRollOptions += " and omit --only-if, which might skip them";
    }
    if (new ResumeRules(newRoll, includedIds, hosts, now).findRefusal(roll).isEmpty()) {
      refusal
          .append(" To restart the named nodes again too, add ")
          .append(newRollOptions)
          .append('.');
    } else {
      refusal.append(
          " Once the roll has finished, a new roll can restart the named nodes with this run's hooks.");
    }
    return Optional.of(refusal.toString());
  }

  private Optional<String> findOldRoll(UnfinishedRoll roll) {
    if (needsExplicitResume(roll)) {
      return Optional.of(
          "A roll with the same options has been unfinished since %s. Pass --resume to restart only its remaining nodes, or --no-resume to start a new roll."
              .formatted(roll.updatedAt().truncatedTo(ChronoUnit.SECONDS)));
    }

    return Optional.empty();
  }

  /**
   * Returns whether the operator may mean a new roll. Resuming last month's "OS patch", for
   * example, would skip the nodes that were restarted then.
   */
  private boolean needsExplicitResume(UnfinishedRoll roll) {
    boolean isOld = roll.updatedAt().plus(MAX_RESUME_AGE).isBefore(now);
    return isOld
        && options.reason().isPresent()
        && options.resume() == RollOptions.Resume.IF_RECENT;
  }

  /** Describes a node whose remaining hooks or commands this run would never execute, if any. */
  private Optional<String> findMaintenanceConflict(UnfinishedRoll roll) {
    if (options.resumes(roll.request())) {
      return roll.findConflictWithRun(roll.history().steps(), includedIds);
    }
    // --no-resume cancels a restart only before the node has stopped. A stopped node still needs
    // its start and its hooks.
    Set<Integer> abandonedIds = options.noResume() ? roll.preparedNodes() : Set.of();
    Optional<String> conflict = roll.findConflictWithNewRoll(abandonedIds);
    if (conflict.isPresent()) {
      return conflict;
    }
    // The new roll must also be able to finish the steps that it inherits.
    return roll.replaced().findConflictWithRun(roll.history().steps(), includedIds);
  }

  private static String resumeAdvice(UnfinishedRoll roll) {
    var advice = new StringBuilder();
    if (roll.canBeAbandoned()) {
      advice.append("To abandon the earlier roll, pass --no-resume. ");
    }
    advice.append("To resume the earlier roll, use its configuration and hooks, and ");
    String arguments = roll.request().toCommandLine();
    if (arguments.isEmpty()) {
      advice.append("omit --reason, --node, --only-if and --no-resume.");
    } else {
      advice
          .append("replace any --reason, --node, --only-if and --no-resume with: ")
          .append(arguments);
    }
    return advice.toString();
  }
}
