// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.runtime.session.ResumeRules;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.simulation.SeededRandom;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * An operator who edits or adds a hook between two runs, and answers the real {@link ResumeRules}.
 * Checks that a roll which succeeds names every node that has missed a hook of its last run.
 */
final class SimHookEdits {
  private static final List<MaintenanceStep> HOOKS =
      List.of(
          MaintenanceStep.BEFORE_STOP, MaintenanceStep.WHILE_STOPPED, MaintenanceStep.AFTER_READY);

  private final SimKafkaCluster cluster;
  private final List<MaintenanceStep> steps;
  private final SeededRandom random;
  private final Map<MaintenanceStep, Integer> versions = new EnumMap<>(MaintenanceStep.class);

  /** By node ID, the version of each hook that has last run for the node. */
  private final Map<Integer, Map<MaintenanceStep, Integer>> ranVersions = new HashMap<>();

  private final Set<MaintenanceStep> edited = EnumSet.noneOf(MaintenanceStep.class);
  private boolean hasFailedHook;
  private boolean passedResume;

  /** Edits the given list of steps in place. */
  SimHookEdits(SimKafkaCluster cluster, List<MaintenanceStep> steps, SeededRandom random) {
    this.cluster = cluster;
    this.steps = steps;
    this.random = random;
  }

  void onHookBegan(MaintenanceStep hook, List<SimNode> nodes) {
    for (SimNode node : nodes) {
      ranVersions.computeIfAbsent(node.id, _ -> new HashMap<>()).put(hook, versionOf(hook));
    }
  }

  void onHookFailed() {
    hasFailedHook = true;
  }

  boolean wasEdited(MaintenanceStep hook) {
    return edited.contains(hook);
  }

  Map<Integer, Map<MaintenanceStep, String>> digests() {
    Map<MaintenanceStep, String> digests = new EnumMap<>(MaintenanceStep.class);
    for (MaintenanceStep step : HookCommands.DIGESTED_STEPS) {
      digests.put(step, steps.contains(step) ? "v" + versionOf(step) : HookCommands.NO_COMMAND);
    }
    return cluster.nodes.stream().collect(Collectors.toMap(node -> node.id, _ -> digests));
  }

  /** Sometimes edits a hook, and follows one of the ways out if the run is then refused. */
  void maybeEdit(Supplier<UnfinishedRoll> roll, Hosts hosts) {
    MaintenanceStep hook = random.oneOf(HOOKS);
    boolean isNew = !steps.contains(hook);
    // A host that is past its hooks would reboot without the new one.
    if (!random.oneIn(4) || (isNew && steps.contains(MaintenanceStep.REBOOT))) {
      return;
    }
    boolean wasRefused = findRefusal(roll.get(), RollOptions.Resume.IF_RECENT, hosts).isPresent();
    cluster.trace.append(cluster.time.now() + " the operator edits the " + hook.description());
    versions.merge(hook, 1, Integer::sum);
    if (isNew) {
      steps.add(hook);
      Collections.sort(steps);
    }

    Optional<String> refusal = findRefusal(roll.get(), RollOptions.Resume.IF_RECENT, hosts);
    if (refusal.isPresent()
        && refusal.get().contains("use its earlier hooks")
        && !wasRefused
        && random.oneIn(2)) {
      versions.merge(hook, -1, Integer::sum);
      if (isNew) {
        steps.remove(hook);
      }
      requireNoRefusal(roll.get(), RollOptions.Resume.IF_RECENT, hosts);
      return;
    }
    edited.add(hook);
    if (refusal.isPresent()) {
      requireNoRefusal(roll.get(), RollOptions.Resume.ALWAYS, hosts);
      passedResume = true;
    }
  }

  private void requireNoRefusal(UnfinishedRoll roll, RollOptions.Resume resume, Hosts hosts) {
    Optional<String> refusal = findRefusal(roll, resume, hosts);
    HostInvariant.ROLL_CONVERGES.require(refusal.isEmpty(), refusal::toString);
  }

  private Optional<String> findRefusal(
      UnfinishedRoll roll, RollOptions.Resume resume, Hosts hosts) {
    RollOptions options = RollOptions.of(roll.request().reason(), Set.of()).withResume(resume);
    Set<Integer> nodeIds = cluster.nodes.stream().map(node -> node.id).collect(Collectors.toSet());
    return new ResumeRules(options, nodeIds, hosts, cluster.time.now()).findRefusal(roll);
  }

  void checkComplete(RollDecision done) {
    for (SimNode node : cluster.nodes) {
      for (MaintenanceStep hook : HOOKS) {
        int ranVersion = ranVersions.getOrDefault(node.id, Map.of()).getOrDefault(hook, -1);
        if (wasEdited(hook) && ranVersion != versionOf(hook)) {
          String naming = ".*" + hook.description() + ".*\\b" + node.id + "\\b.*";
          boolean isNamed = done.otherHooks().stream().anyMatch(clause -> clause.matches(naming));
          HostInvariant.SUCCESS_MEANS_HOOKS_RAN.require(
              isNamed && (passedResume || hasFailedHook),
              () -> node + " has missed the " + hook.description() + ": " + done.otherHooks());
        }
      }
    }
  }

  private int versionOf(MaintenanceStep hook) {
    return versions.getOrDefault(hook, 0);
  }
}
