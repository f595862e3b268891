// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RollDecision;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Tells the operator how to continue after a halt. The instructions depend on how Sluice runs: for
 * example, {@code roll run} takes options, whereas {@code roll serve} reads annotations.
 */
@FunctionalInterface
public interface RemedyFormat {

  /** No safety rule protects a restart that the operator makes. */
  String MANUAL_RESTART_RISK =
      "Restart one broker at a time, and let it rejoin its ISRs. A partition whose only in-sync replica restarts goes offline, and can lose records if unclean.leader.election.enable is true.";

  /** For {@code roll run} and {@code roll exec}, where every run asks for a retry. */
  RemedyFormat COMMAND_LINE =
      remedy ->
          switch (remedy) {
            case Remedy.EndCause _ -> "Once that is resolved, run the same command again.";
            case Remedy.Correct(var update) when update.isPresent() -> update.get().message();
            case Remedy.Correct _, Remedy.Retry _ ->
                "Fix the cause, and run the same command again.";
            case Remedy.SelectNode(int id) ->
                "Fix the cause, and run a roll that includes node %d to restart it again."
                    .formatted(id);
            case Remedy.RestoreStorage _ ->
                "Stop the node, mount its volumes, and run the same command again."
                    + " Keep the new directories: they may hold the only copy of newer records, which you must produce again.";
            case Remedy.RequestRestart _ ->
                "To restart them, run the same command with --reason TEXT.";
            case Remedy.NewRoll _ ->
                "To give up the rollback and apply the desired state instead, add --no-resume.";
            case Remedy.GiveUpChange(String markId) ->
                "To try again, correct the change, and run a roll of all nodes. To give the change up, restore the other nodes' files, and run with --waive %s, but without --reason, --reboot, --only-if and the hooks of a restart."
                    .formatted(markId);
            case Remedy.StartInOrder(List<String> risks) ->
                "Mind the order of starts: " + String.join("; ", risks) + ".";
            case Remedy.RepairLeaders(List<Integer> ids) ->
                "If followers cannot fetch from %1$s because of the change, undo the change there, restart %1$s yourself, and run the same command again. %2$s"
                    .formatted(PlannerMessageFormat.nodes(ids), MANUAL_RESTART_RISK);
            case Remedy.Exempt(int id, String outage) ->
                "Restarting node %1$d now would %2$s. To accept that, add '{ node: %1$d, rule: min-isr }' to policy.exemptions in roll.yaml, and run the same command with -c roll.yaml. Remove the exemption afterward."
                    .formatted(id, outage);
            case Remedy.Waive(List<String> ids) ->
                "To accept what happened and go on, find the cause, and then add --waive "
                    + String.join(",", ids);
          };

  /**
   * For {@code roll exec} without a platform, which neither starts a stopped node nor sees the
   * operator restart it.
   */
  RemedyFormat WITHOUT_PLATFORM =
      remedy -> {
        if (remedy instanceof Remedy.RestoreStorage) {
          return "Stop the node, mount its volumes, and start it yourself."
              + " Keep the new directories: they may hold the only copy of newer records, which you must produce again."
              + " This command cannot see a restart that you do by hand, so check the node's data yourself and then waive this failure.";
        }
        return COMMAND_LINE.describe(remedy);
      };

  /** Returns whole sentences, of which the last may end in a command instead of a full stop. */
  String describe(Remedy remedy);

  /** Describes all remedies of a halt. Returns an empty string if the halt needs none. */
  default String describeAll(RollDecision.Halt halt) {
    return halt.remedies().stream().map(this::describe).distinct().collect(Collectors.joining(" "));
  }
}
