package dev.sluice.planner.verify;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.StorageReport;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Compares a broker's or controller's storage with its baseline.
 *
 * <p>Directory IDs reveal replaced storage even after the node has caught up. End offsets need no
 * help from the platform, and tell which records are gone.
 */
final class StorageCheck {

  private static final int MAX_LOGS_IN_MESSAGE = 5;

  private StorageCheck() {}

  static CheckResult check(NodeStatus node, Change change, Instant process, RollPolicy policy) {
    boolean ephemeral = policy.verify().ephemeralStorage();
    if (change.hasLostStorage()
        && !ephemeral
        && change.failure().orElseThrow().process().equals(process)) {
      return new CheckResult.Failed(Failure.Type.STORAGE_LOST, change.failure().get().cause());
    }
    StorageReport before = change.baseline().storage();
    List<String> offline = node.server().knownOfflineLogDirs();
    boolean mayBeOffline = policy.isExempt(node.id(), SafetyRule.LOG_DIRECTORY);
    // An update cannot bring back a directory that was offline before it.
    if (!mayBeOffline
        && !offline.isEmpty()
        && (!change.isUpdate()
            || before.directories().stream().anyMatch(dir -> offline.contains(dir.path())))) {
      return CheckResult.defect("its log directory " + String.join(", ", offline) + " is offline");
    }
    if (node.isBroker() && !mayBeOffline && node.server().offlineLogDirs() instanceof Missing<?>) {
      return new CheckResult.Pending("its log directories cannot be described", 0);
    }
    if (before.directories().isEmpty()) {
      return new CheckResult.NotVerifiable(before.findGap().orElseThrow());
    }
    return switch (node.checks().storage()) {
      case Missing<StorageReport>(String reason) ->
          new CheckResult.Unconfirmed("its storage cannot be read: " + reason);
      case Known<StorageReport>(_, Instant at) when at.isBefore(change.since()) ->
          new CheckResult.Unconfirmed("its storage is not verified yet");
      case Known<StorageReport>(StorageReport now, _) -> {
        CheckResult result = compare(before, now, offline, ephemeral);
        // Only a restart can load a value that no desired file has shown and no operator approved.
        Optional<String> retention =
            policy.configApprovals().findUnapproved(before.retention(), now.retention());
        yield retention.isEmpty() || change.isUpdate() || result instanceof CheckResult.Failed
            ? result
            : CheckResult.defect("its " + retention.get());
      }
    };
  }

  private static CheckResult compare(
      StorageReport before, StorageReport now, List<String> offline, boolean ephemeral) {
    Map<String, Long> endOffsets = new HashMap<>();
    now.logs()
        .forEach(log -> endOffsets.merge(log.topicId() + log.name(), log.endOffset(), Math::min));
    List<String> lostRecords = new ArrayList<>();
    List<String> lostStorage = findLostDirectories(before, now, offline);
    int unknown = 0;
    for (StorageReport.Log log : before.logs()) {
      long end = endOffsets.getOrDefault(log.topicId() + log.name(), log.endOffset());
      if (end == StorageReport.Log.UNKNOWN) {
        unknown++;
      } else if (end < log.endOffset()) {
        (log.onlyCopy() ? lostRecords : lostStorage)
            .add("%s lacks offsets %d to %d".formatted(log.name(), end, log.endOffset() - 1));
      }
    }
    if (!lostRecords.isEmpty()) {
      return lost(", including records that no other replica had: " + describe(lostRecords));
    }
    if (!lostStorage.isEmpty() && !ephemeral) {
      return lost(": " + describe(lostStorage));
    }
    if (unknown > 0) {
      String logs =
          "the end offsets of "
              + PlannerMessageFormat.count(unknown, "partition")
              + " cannot be read";
      return offline.isEmpty()
          ? new CheckResult.Unconfirmed(logs)
          : new CheckResult.NotVerifiable(logs);
    }
    if (ephemeral) {
      return new CheckResult.NotVerifiable(
          "it is declared ephemeral, so only unreplicated records are compared");
    }
    return findLaterStart(before, now)
        .or(before::findGap)
        .or(now::findGap)
        .<CheckResult>map(CheckResult.NotVerifiable::new)
        .orElse(CheckResult.passed());
  }

  /** Nothing tells a lost segment from one that retention has deleted since the baseline. */
  private static Optional<String> findLaterStart(StorageReport before, StorageReport now) {
    Map<String, Long> starts = new HashMap<>();
    now.logs()
        .forEach(log -> starts.merge(log.topicId() + log.name(), log.startOffset(), Math::max));
    List<String> gone = new ArrayList<>();
    for (StorageReport.Log log : before.logs()) {
      long start = starts.getOrDefault(log.topicId() + log.name(), 0L);
      if (log.onlyCopy() && start > log.startOffset()) {
        gone.add("%s lacks offsets %d to %d".formatted(log.name(), log.startOffset(), start - 1));
      }
    }
    return gone.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the oldest records that no other replica had are gone, which retention may or may not explain: "
                + describe(gone));
  }

  /** Storage may move to another path if its ID shows that it is the same. */
  private static List<String> findLostDirectories(
      StorageReport before, StorageReport now, List<String> offline) {
    Map<String, Optional<String>> ids = new HashMap<>();
    now.directories().forEach(directory -> ids.put(directory.path(), directory.id()));
    List<String> lost = new ArrayList<>();
    for (StorageReport.Directory directory : before.directories()) {
      Optional<String> id = ids.get(directory.path());
      if (id == null) {
        boolean moved = directory.id().isPresent() && ids.containsValue(directory.id());
        if (directory.inUse() && !moved && !offline.contains(directory.path())) {
          lost.add("log directory " + directory.path() + " is gone");
        }
      } else if (id.isPresent() && directory.id().isPresent() && !id.equals(directory.id())) {
        lost.add(directory.path() + " has a new ID");
      }
    }
    return lost;
  }

  private static CheckResult lost(String detail) {
    return new CheckResult.Failed(Failure.Type.STORAGE_LOST, "lost its storage" + detail);
  }

  private static String describe(List<String> losses) {
    int shown = Math.min(losses.size(), MAX_LOGS_IN_MESSAGE);
    return String.join(", ", losses.subList(0, shown))
        + (losses.size() > shown ? ", and " + (losses.size() - shown) + " more" : "");
  }
}
