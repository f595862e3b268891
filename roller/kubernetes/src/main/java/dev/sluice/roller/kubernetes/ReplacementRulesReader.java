// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.kubernetes.observe.PodStateMapper;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.pod.PodReplacementRules;
import dev.sluice.roller.planner.pod.PodRollJournal;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reads what the {@link PodReplacementRules} need from Kubernetes, for each review anew. */
final class ReplacementRulesReader {
  private final NamespacedApi api;
  private final String clusterId;
  private final boolean rolls;

  /**
   * Creates a reader.
   *
   * @param rolls whether this Sluice also rolls, in which case a missing journal proves nothing
   */
  ReplacementRulesReader(NamespacedApi api, String clusterId, boolean rolls) {
    this.api = api;
    this.clusterId = clusterId;
    this.rolls = rolls;
  }

  PodReplacementRules read(PodSetSnapshot pods, PodStateMapper.FirstSeenLookup firstSeen) {
    Map<Integer, PlatformStatus> statuses = new TreeMap<>();
    for (PodInfo pod : pods.pods()) {
      pods.nodeIdOf(pod)
          .ifPresent(id -> statuses.put(id, PodStateMapper.toStatus(pod, pods, firstSeen)));
    }
    return new PodReplacementRules(statuses, readJournal());
  }

  private PodRollJournal readJournal() {
    try (var journal = ConfigMapJournal.open(api, clusterId)) {
      if (!rolls && !journal.exists()) {
        return new PodRollJournal.Absent();
      }
      return new PodRollJournal.Read(
          journal.revisions(), journal.unfinishedRoll(), findStandstill(journal));
    } catch (IOException e) {
      return new PodRollJournal.Unreadable(String.valueOf(e.getMessage()));
    }
  }

  private Optional<String> findStandstill(ConfigMapJournal journal) {
    Optional<UnfinishedRoll> roll = journal.unfinishedRoll();
    if (roll.flatMap(UnfinishedRoll::halt).isPresent()) {
      return Optional.of("the roll has halted; its RollHalted Event says why");
    }
    if (journal.readPause() instanceof Pause.Requested) {
      return Optional.of(
          "the roll is paused by the annotation %s on ConfigMap %s"
              .formatted(Annotations.PAUSE, ResourceNames.forCluster(clusterId)));
    }
    if (!rolls && roll.isEmpty()) {
      return Optional.of("no roll is running; start one with 'sluice roll run'");
    }
    if (!rolls) {
      return Optional.of("the roll goes on only while its 'sluice roll run' is running");
    }
    return Optional.empty();
  }
}
