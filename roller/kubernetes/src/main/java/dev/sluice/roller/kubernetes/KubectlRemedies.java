// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.runtime.RemedyFormat;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * Tells the operator of {@code roll serve} how to continue after a halt, with kubectl commands.
 *
 * @param journal the name of the ConfigMap that holds the journal
 * @param podNames returns the name of a node's pod
 */
record KubectlRemedies(String namespace, String journal, IntFunction<String> podNames)
    implements RemedyFormat {

  @Override
  public String describe(Remedy remedy) {
    return switch (remedy) {
      case Remedy.EndCause _ -> "Once that is resolved, the roll continues by itself.";
      case Remedy.Correct(var update) when update.isPresent() -> update.get().message();
      case Remedy.Correct _ ->
          "If you undo or correct the change, the roll repairs the node by itself.";
      case Remedy.Retry _ ->
          "To try again after you have fixed the cause, run "
              + annotateJournal(Annotations.RETRY + "=true");
      case Remedy.SelectNode(int id) ->
          "Remove 'skip' from node %d in the configuration.".formatted(id);
      case Remedy.RestoreStorage(int id) ->
          "Bring its volumes back, and run 'kubectl delete pod %s -n %s'."
              .formatted(podNames.apply(id), namespace);
      case Remedy.RequestRestart(List<Integer> ids) ->
          "To restart them, run 'kubectl annotate pod %s -n %s %s=once'."
              .formatted(
                  ids.stream().map(podNames::apply).collect(Collectors.joining(" ")),
                  namespace,
                  Annotations.RESTART);
      case Remedy.StartInOrder _ -> ""; // Kubernetes decides when a pod starts.
      case Remedy.NewRoll _, Remedy.GiveUpChange _ -> ""; // Only a roll on hosts has a rollback.
      case Remedy.RepairLeaders(List<Integer> ids) ->
          "If followers cannot fetch from %s because of the change, undo the change, and run 'kubectl delete pod -n %s POD' for %s. %s"
              .formatted(
                  PlannerMessageFormat.nodes(ids),
                  namespace,
                  ids.stream().map(podNames::apply).collect(Collectors.joining(", ")),
                  MANUAL_RESTART_RISK);
      case Remedy.Exempt(int id, String outage) ->
          "Restarting node %1$d now would %2$s. To accept that, add '{ node: %1$d, rule: min-isr }' to policy.exemptions in the configuration, and remove it afterward."
              .formatted(id, outage);
      case Remedy.Waive(List<String> ids) ->
          "To accept what happened and go on, find the cause, and then run "
              + annotateJournal(Annotations.WAIVE + "=" + String.join(",", ids));
    };
  }

  private String annotateJournal(String annotation) {
    return "'kubectl annotate configmap %s -n %s --overwrite %s'."
        .formatted(journal, namespace, annotation);
  }
}
