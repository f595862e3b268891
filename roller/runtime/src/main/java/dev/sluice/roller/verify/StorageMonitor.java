package dev.sluice.roller.verify;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.planner.observe.StorageReport;
import dev.sluice.planner.observe.StorageReport.Directory;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.Observation;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.cluster.client.AdminClients;
import dev.sluice.roller.cluster.client.ParallelProbeRunner;
import dev.sluice.roller.cluster.client.ParallelProbeRunner.PendingProbe;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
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

  private record Entry(Instant process, Observed<StorageReport> report) {}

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
   * @param nextIds the nodes that are about to be changed, and need a baseline
   */
  void refresh(
      Observation observation,
      Brokers brokers,
      RollHistory history,
      RollPolicy policy,
      Set<Integer> nextIds)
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
      entries.computeIfPresent(
          id, (_, entry) -> entry.process().equals(process.since()) ? entry : null);
      boolean wanted = change.isPresent() || !policy.skippedNodes().contains(id);
      boolean needsBaseline = nextIds.contains(id);
      if (wanted
          && status.servesRequests()
          && !history.forNode(id).isReplacing(Optional.of(process.since()))
          && (needsBaseline || isDue(id, change))) {
        // A baseline that could not be read is retried as one, so that the node stays blocked.
        boolean samples = needsBaseline || (change.isEmpty() && entries.containsKey(id));
        probes.put(
            id,
            runner.submit(
                "storage of " + id,
                deadlineNanos,
                () ->
                    status.isBroker()
                        ? probeBroker(
                            node,
                            new StorageProbe(brokers, id),
                            change,
                            samples ? Optional.of(snapshot.partitions()) : Optional.empty())
                        : new StorageReport(
                            identify(node, metadataDirectory(node, describeConfig(node)), Set.of()),
                            List.of(),
                            0,
                            Map.of())));
      }
    }
    for (var probe : probes.entrySet()) {
      Instant process = snapshot.node(probe.getKey()).platform().toOptional().orElseThrow().since();
      entries.put(probe.getKey(), new Entry(process, probe.getValue().await()));
    }
  }

  Observed<StorageReport> report(int nodeId, Observed<QuorumStatus> quorum) {
    Entry entry = entries.get(nodeId);
    if (entry == null) {
      return Observed.missing("the node is not serving");
    }
    return entry
        .report()
        .map(
            report ->
                new StorageReport(
                    withMetadataLog(
                        report.directories(),
                        metadataPaths.get(nodeId),
                        metadataLog(nodeId, quorum)),
                    report.logs(),
                    report.omittedLogs(),
                    report.retention()));
  }

  /** The ID of the metadata log changes if its directory is emptied, so it vouches for that one. */
  static List<Directory> withMetadataLog(
      List<Directory> directories, @Nullable String metadataPath, Optional<Directory> metadataLog) {
    List<Directory> all = new ArrayList<>(directories);
    if (metadataLog.isPresent()) {
      all.replaceAll(
          dir ->
              dir.path().equals(metadataPath)
                  ? new Directory(dir.path(), dir.id(), dir.inUse(), false, dir.missingIdReason())
                  : dir);
      all.add(metadataLog.get());
    }
    return all;
  }

  /**
   * Since Kafka 3.9, the leader knows brokers and dynamic voters by their directory IDs. It goes on
   * listing an old ID, so only the one that fetched last counts.
   */
  static Optional<Directory> metadataLog(int nodeId, Observed<QuorumStatus> quorum) {
    return quorum.toOptional().stream()
        .flatMap(status -> Stream.concat(status.voters().stream(), status.observers().stream()))
        .filter(
            replica ->
                replica.id() == nodeId
                    && replica.lastCaughtUpTimeMs() != QuorumStatus.UNKNOWN_TIMESTAMP)
        .max(Comparator.comparingLong(QuorumStatus.Replica::lastCaughtUpTimeMs))
        .filter(replica -> !replica.directoryId().equals(QuorumStatus.NO_DIRECTORY_ID))
        .map(
            replica ->
                new Directory(
                    StorageReport.METADATA_LOG,
                    Optional.of(replica.directoryId().toString()),
                    false));
  }

  private boolean isDue(int nodeId, Optional<Change> change) {
    Entry entry = entries.get(nodeId);
    if (entry == null
        || !(entry.report() instanceof Known<StorageReport>(StorageReport report, Instant at))) {
      return true;
    }
    return change.isPresent()
        && (at.isBefore(change.get().since())
            || report.logs().stream()
                .anyMatch(log -> log.endOffset() == StorageReport.Log.UNKNOWN));
  }

  /** The offsets go first, because an empty replica stays behind only until it has caught up. */
  private StorageReport probeBroker(
      RollNode node,
      StorageProbe probe,
      Optional<Change> change,
      Optional<Observed<PartitionTable>> toSample)
      throws Exception {
    List<StorageReport.Log> logs = new ArrayList<>();
    if (change.isPresent()) {
      logs.addAll(probe.reread(change.get().baseline().storage().logs()));
    }
    // Only an exemption lets a broker stop while the partitions are unknown.
    var sample =
        toSample.isPresent()
            ? probe.sample(toSample.get().toOptional().orElse(PartitionTable.EMPTY))
            : new StorageProbe.Sample(Set.of(), List.of(), 0);
    logs.addAll(sample.logs());
    Map<String, String> retention = new HashMap<>(describeConfig(node));
    var _ = metadataDirectory(node, retention);
    retention.keySet().retainAll(StorageReport.RETENTION_KEYS);
    return new StorageReport(
        identify(node, probe.directories(), sample.usedDirectories()),
        logs,
        sample.omitted(),
        retention);
  }

  private List<Directory> identify(RollNode node, List<String> paths, Set<String> used)
      throws IOException, InterruptedException {
    Map<String, String> ids = paths.isEmpty() ? Map.of() : platform.storageIds(node, paths);
    return paths.stream()
        .map(
            path ->
                new Directory(
                    path,
                    Optional.ofNullable(ids.get(path)),
                    used.contains(path) || !node.isBroker(),
                    platform.identifiesOnlyVolumes(),
                    ids.containsKey(path)
                        ? Optional.empty()
                        : platform.explainMissingStorageId(path)))
        .toList();
  }

  /**
   * Returns and remembers the directory of the metadata log, if the configuration names it. A
   * controller has no other, and does not describe it.
   */
  private List<String> metadataDirectory(RollNode node, Map<String, String> config) {
    List<String> path =
        Stream.of("metadata.log.dir", "log.dirs", "log.dir")
            .flatMap(key -> Stream.ofNullable(config.get(key)))
            .limit(1)
            .map(paths -> paths.split(",", 2)[0].strip())
            .filter(first -> first.startsWith("/"))
            .toList();
    path.forEach(known -> metadataPaths.put(node.id(), known));
    return path;
  }

  /** Returns nothing without access, which the listener check then lists. */
  private Map<String, String> describeConfig(RollNode node) throws Exception {
    Optional<Admin> admin = adminClients.forNode(node);
    try {
      return admin.isEmpty()
          ? Map.of()
          : ListenerMonitor.describeConfig(admin.get(), node.id(), timeout.dividedBy(2));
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
