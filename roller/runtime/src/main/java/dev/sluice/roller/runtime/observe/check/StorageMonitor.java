// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.StorageReport;
import dev.sluice.roller.planner.snapshot.StorageReport.Directory;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.client.ParallelProbeRunner.PendingProbe;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Platform;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a report on the storage of each selected node. A process is probed once, again just before
 * it is changed, and after a change until the report is complete. Use only on the roll thread.
 */
final class StorageMonitor implements AutoCloseable {

  private final AdminClients adminClients;
  private final Platform platform;
  private final Duration timeout;
  private final ParallelProbeRunner runner;
  private final Map<Integer, Entry> entries = new HashMap<>();

  /** By node ID, the directory that holds its metadata log. Written by the probes. */
  private final Map<Integer, String> metadataPaths = new ConcurrentHashMap<>();

  /** By node ID, the directories that a reboot can erase. Written by the probes. */
  private final Map<Integer, List<String>> temporaryDirs = new ConcurrentHashMap<>();

  /** The latest report on the process that started at the given time. */
  private record Entry(Instant processStartedAt, Observed<StorageReport> report) {}

  StorageMonitor(
      AdminClients adminClients, Platform platform, Duration observationTimeout, Clock clock) {
    this.adminClients = adminClients;
    this.platform = platform;
    this.timeout = observationTimeout;
    this.runner = new ParallelProbeRunner(clock, observationTimeout.multipliedBy(2));
  }

  /**
   * Probes the serving nodes whose report is missing or outdated, and waits for the results.
   *
   * @param nextBatchIds the nodes that are about to be changed, and need a baseline
   */
  void refresh(
      Observation observation,
      Brokers brokers,
      RollHistory history,
      RollPolicy policy,
      Set<Integer> nextBatchIds)
      throws InterruptedException {
    ClusterSnapshot snapshot = observation.snapshot();
    long deadlineNanos = runner.newDeadlineNanos();
    Map<Integer, PendingProbe<StorageReport>> probes = new HashMap<>();
    for (RollNode node : observation.nodes()) {
      int id = node.id();
      NodeStatus status = snapshot.node(id);
      Optional<Change> change = history.forNode(id).change().pending();
      if (!(status.platform() instanceof Known<PlatformStatus>(PlatformStatus process, _))) {
        continue;
      }
      forgetEarlierProcess(id, process.since());
      boolean skipped = change.isEmpty() && policy.skippedNodes().contains(id);
      boolean beingStopped = history.forNode(id).isReplacing(Optional.of(process.since()));
      if (skipped || beingStopped || !status.servesRequests()) {
        continue;
      }
      boolean aboutToChange = nextBatchIds.contains(id);
      if (!aboutToChange && !isDue(id, change)) {
        continue;
      }
      // A node that the roll has not changed is probed again only after a failed probe. That probe
      // may have been reading the end offsets for a restart, so read them too. Otherwise, a simpler
      // probe could succeed and unblock the restart.
      boolean retriesFailedProbe = change.isEmpty() && entries.containsKey(id);
      boolean readsBaseline = aboutToChange || retriesFailedProbe;
      Callable<StorageReport> probe =
          () -> {
            StorageReport report =
                status.isBroker()
                    ? probeBroker(node, brokers, change, readsBaseline, snapshot)
                    : probeController(node);
            if (history.rebootsHosts()) {
              temporaryDirs.put(id, platform.findTemporaryDirs(node, pathsOf(id, report)));
            }
            return report;
          };
      probes.put(id, runner.submit("storage of " + id, deadlineNanos, probe));
    }
    awaitReports(probes, snapshot);
  }

  /** A broker's metadata log can have a directory that is not among its log directories. */
  private List<String> pathsOf(int nodeId, StorageReport report) {
    Set<String> paths = new TreeSet<>();
    report.directories().forEach(directory -> paths.add(directory.path()));
    Optional.ofNullable(metadataPaths.get(nodeId)).ifPresent(paths::add);
    return List.copyOf(paths);
  }

  List<String> temporaryDirs(int nodeId) {
    return temporaryDirs.getOrDefault(nodeId, List.of());
  }

  private void forgetEarlierProcess(int nodeId, Instant processStartedAt) {
    Entry entry = entries.get(nodeId);
    if (entry != null && !entry.processStartedAt().equals(processStartedAt)) {
      entries.remove(nodeId);
    }
  }

  private void awaitReports(
      Map<Integer, PendingProbe<StorageReport>> probes, ClusterSnapshot snapshot)
      throws InterruptedException {
    for (var probe : probes.entrySet()) {
      int nodeId = probe.getKey();
      PlatformStatus process = snapshot.node(nodeId).platform().toOptional().orElseThrow();
      entries.put(nodeId, new Entry(process.since(), probe.getValue().await()));
    }
  }

  /** Returns the node's latest report, together with what the quorum knows of its metadata log. */
  Observed<StorageReport> report(int nodeId, Observed<QuorumStatus> quorum) {
    Entry entry = entries.get(nodeId);
    if (entry == null) {
      return Observed.missing("the node is not serving");
    }
    if (!(entry.report() instanceof Known<StorageReport>(var probed, Instant observedAt))) {
      return entry.report();
    }
    List<Directory> directories =
        withMetadataLog(
            probed.directories(), metadataPaths.get(nodeId), metadataLog(nodeId, quorum));
    var report =
        new StorageReport(directories, probed.logs(), probed.omittedLogs(), probed.retention());
    return Observed.known(report, observedAt);
  }

  /**
   * Adds the metadata log to a node's log directories. A Kubernetes volume keeps its ID when it is
   * emptied, but Kafka's {@code directory.id} changes, and the quorum reports that ID for the
   * metadata log. Sluice can therefore tell if the directory that holds that log was emptied.
   */
  static List<Directory> withMetadataLog(
      List<Directory> directories, @Nullable String metadataPath, Optional<Directory> metadataLog) {
    if (metadataLog.isEmpty()) {
      return directories;
    }
    List<Directory> all = new ArrayList<>();
    for (Directory dir : directories) {
      boolean volumeOnly = dir.volumeOnly() && !dir.path().equals(metadataPath);
      all.add(new Directory(dir.path(), dir.id(), dir.inUse(), volumeOnly, dir.missingIdReason()));
    }
    all.add(metadataLog.get());
    return all;
  }

  /**
   * Returns the node's metadata log with the directory ID that the quorum's leader reports. Since
   * Kafka 3.9, the leader knows that ID for brokers and dynamic voters (KIP-853).
   */
  static Optional<Directory> metadataLog(int nodeId, Observed<QuorumStatus> quorum) {
    if (!(quorum instanceof Known<QuorumStatus>(var status, _))) {
      return Optional.empty();
    }
    List<QuorumStatus.Replica> replicas = new ArrayList<>(status.voters());
    replicas.addAll(status.observers());
    replicas.removeIf(replica -> replica.id() != nodeId);
    replicas.removeIf(replica -> replica.lastCaughtUpTimeMs() == QuorumStatus.UNKNOWN_TIMESTAMP);
    if (replicas.isEmpty()) {
      return Optional.empty();
    }
    // After a disk was replaced, the leader lists the node under both its old and its new ID
    // (LeaderState.observerStates).
    QuorumStatus.Replica latest =
        Collections.max(
            replicas, Comparator.comparingLong(QuorumStatus.Replica::lastCaughtUpTimeMs));
    if (latest.directoryId().equals(QuorumStatus.NO_DIRECTORY_ID)) {
      return Optional.empty();
    }
    Optional<String> id = Optional.of(latest.directoryId().toString());
    return Optional.of(new Directory(StorageReport.METADATA_LOG, id, /* inUse= */ false));
  }

  /** Returns whether the node has no report, or none that can verify its pending change. */
  private boolean isDue(int nodeId, Optional<Change> change) {
    Entry entry = entries.get(nodeId);
    if (entry == null
        || !(entry.report() instanceof Known<StorageReport>(var report, Instant observedAt))) {
      return true;
    }
    if (change.isEmpty()) {
      return false;
    }
    boolean predatesChange = observedAt.isBefore(change.get().since());
    boolean lacksOffsets =
        report.logs().stream().anyMatch(log -> log.endOffset() == StorageReport.Log.UNKNOWN);
    return predatesChange || lacksOffsets || report.lacksPathsOf(change.get().baseline().storage());
  }

  /**
   * Reads a broker's end offsets, retention settings and log directories.
   *
   * @param change the pending change, whose baseline names the logs to read again
   * @param readsBaseline whether to also choose and read the logs for a new baseline
   */
  private StorageReport probeBroker(
      RollNode node,
      Brokers brokers,
      Optional<Change> change,
      boolean readsBaseline,
      ClusterSnapshot snapshot)
      throws Exception {
    var probe = new StorageProbe(brokers, node.id());
    // Read the replicas' end offsets before anything else. A replica that lost its data is copying
    // it from the leader, and once it has caught up, the loss no longer shows.
    List<StorageReport.Log> logs = new ArrayList<>();
    if (change.isPresent()) {
      logs.addAll(probe.reread(change.get().baseline().storage().logs()));
    }
    var sample = new StorageProbe.Sample(Set.of(), List.of(), 0);
    if (readsBaseline) {
      // Unknown partitions need no error here: they block the restart unless the node is exempt.
      sample = probe.sample(snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY));
      logs.addAll(sample.logs());
    }

    Map<String, String> config = describeConfig(node);
    findMetadataPath(config).ifPresent(path -> metadataPaths.put(node.id(), path));
    Map<String, String> retention = new HashMap<>(config);
    retention.keySet().retainAll(StorageReport.RETENTION_KEYS);

    List<Directory> directories = identify(node, probe.directories(), sample.usedDirectories());
    return new StorageReport(directories, logs, sample.omitted(), retention);
  }

  /**
   * Identifies a dedicated controller's only directory. Controllers do not answer DescribeLogDirs
   * (ControllerApis.handle), so the path comes from the config.
   */
  private StorageReport probeController(RollNode node) throws Exception {
    Optional<String> path = findMetadataPath(describeConfig(node));
    if (path.isEmpty()) {
      return StorageReport.EMPTY;
    }
    metadataPaths.put(node.id(), path.get());
    List<Directory> directories = identify(node, List.of(path.get()), Set.of());
    return new StorageReport(directories, List.of(), 0, Map.of());
  }

  /** Asks the platform for the ID of the storage behind each path. */
  private List<Directory> identify(RollNode node, List<String> paths, Set<String> pathsWithReplicas)
      throws IOException, InterruptedException {
    if (paths.isEmpty()) {
      return List.of();
    }
    Map<String, String> ids = platform.storageIds(node, paths);
    List<Directory> directories = new ArrayList<>();
    for (String path : paths) {
      Optional<String> id = Optional.ofNullable(ids.get(path));
      boolean inUse = pathsWithReplicas.contains(path) || !node.isBroker();
      Optional<String> missingIdReason =
          id.isPresent() ? Optional.empty() : platform.explainMissingStorageId(path);
      directories.add(
          new Directory(path, id, inUse, platform.identifiesOnlyVolumes(), missingIdReason));
    }
    return directories;
  }

  /**
   * Returns the directory of the metadata log, if the config gives it as an absolute path
   * (KafkaConfig.metadataLogDir).
   */
  private static Optional<String> findMetadataPath(Map<String, String> config) {
    for (String key : List.of("metadata.log.dir", "log.dirs", "log.dir")) {
      String paths = config.get(key);
      if (paths != null) {
        String first = paths.split(",", 2)[0].strip();
        return first.startsWith("/") ? Optional.of(first) : Optional.empty();
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the node's config, or an empty map if Sluice has no access to it. The {@link
   * ListenerMonitor} already reports that lack of access.
   */
  private Map<String, String> describeConfig(RollNode node) throws Exception {
    Optional<Admin> admin = adminClients.forNode(node);
    if (admin.isEmpty()) {
      return Map.of();
    }
    try {
      return ListenerMonitor.describeConfig(admin.get(), node.id(), timeout.dividedBy(2));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof AuthorizationException) {
        return Map.of();
      }
      throw e;
    }
  }

  @Override
  public void close() {
    runner.close();
  }
}
