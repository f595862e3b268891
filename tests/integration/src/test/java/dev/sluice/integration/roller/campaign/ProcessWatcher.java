// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import dev.sluice.localcluster.ProcessStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartitionInfo;

/** Watches which brokers load the change, and whether the partitions can spare each that stops. */
final class ProcessWatcher implements AutoCloseable {

  /** A roller cannot know of a replica that has left the ISR only just before a stop. */
  private static final Duration RACE_WINDOW = Duration.ofSeconds(6);

  private static final int MIN_ISR = 2;

  private final CampaignCluster cluster;
  private final Path dir;
  private final ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(2);
  private final Map<Integer, String> changedRevisions = new HashMap<>();
  private final Map<Integer, Long> pids = new HashMap<>();

  /** Since when a partition would reject writes without the broker, although it accepts them. */
  private final Map<Integer, Instant> neededSince = new ConcurrentHashMap<>();

  private final Set<Integer> changedIds = ConcurrentHashMap.newKeySet();
  private final Set<Integer> everChangedIds = ConcurrentHashMap.newKeySet();
  private final Set<Integer> unsafelyStoppedIds = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Void> firstStop = new CompletableFuture<>();

  /**
   * Begins to watch, once the change is in the files.
   *
   * @param dir where the restart command creates the file {@code stop-ID} before it stops a broker
   */
  ProcessWatcher(CampaignCluster cluster, List<Integer> rolledIds, Path dir) {
    this.cluster = cluster;
    this.dir = dir;
    rolledIds.forEach(
        id -> changedRevisions.put(id, cluster.kafka().node(id).status().desiredRevision()));
    var _ = scheduler.scheduleWithFixedDelay(this::pollProcesses, 0, 100, TimeUnit.MILLISECONDS);
    var _ = scheduler.scheduleWithFixedDelay(this::pollPartitions, 0, 300, TimeUnit.MILLISECONDS);
  }

  private void pollProcesses() {
    for (ProcessStatus status : cluster.kafka().statuses()) {
      int id = status.id();
      if (dir.resolve("stop-" + id).toFile().delete()) {
        firstStop.complete(null);
        if (neededSince.getOrDefault(id, Instant.MAX).isBefore(Instant.now().minus(RACE_WINDOW))) {
          unsafelyStoppedIds.add(id);
        }
      }
      if (!Objects.equals(pids.put(id, status.pid()), status.pid())) {
        cluster.links().onNewProcess(id);
      }
      if (status.runningRevision().equals(changedRevisions.get(id))) {
        changedIds.add(id);
        everChangedIds.add(id);
      } else {
        changedIds.remove(id);
      }
    }
  }

  private void pollPartitions() {
    Set<Integer> neededIds = new HashSet<>();
    try {
      for (TopicPartitionInfo partition : cluster.describe(CampaignCluster.BUSY)) {
        if (partition.isr().size() == MIN_ISR) {
          partition.isr().forEach(broker -> neededIds.add(broker.id()));
        }
      }
    } catch (Exception _) {
      // The request has gone to a broker that is down. What is unknown counts against no stop.
    }
    neededSince.keySet().retainAll(neededIds);
    neededIds.forEach(id -> neededSince.putIfAbsent(id, Instant.now()));
  }

  CompletableFuture<Void> firstStop() {
    return firstStop;
  }

  boolean runsChange(int brokerId) {
    return changedIds.contains(brokerId);
  }

  Set<Integer> everChangedIds() {
    return everChangedIds;
  }

  Set<Integer> unsafelyStoppedIds() {
    return unsafelyStoppedIds;
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
  }
}
