// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import dev.sluice.roller.runtime.client.NodeConnection;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Platform;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether each node that the roll stops has a controlled shutdown.
 *
 * <p>In a controlled shutdown, a broker hands over its leaderships before it closes its connections
 * (BrokerServer.shutdown). After a crash, the other brokers list it as a leader until its session
 * times out. Observations are too far apart to see that difference. A thread therefore holds a
 * connection to the broker, and asks the other brokers as soon as that connection closes.
 *
 * <p>The broker flushes its logs only afterwards, so only the exit status shows that the shutdown
 * has completed. Use only on the roll thread.
 */
final class ShutdownMonitor implements AutoCloseable {

  /**
   * A handover that is visible this soon after the connection closed was the broker's own doing.
   * With Kafka's defaults, the session of a crashed broker lasts for at least seven more seconds.
   */
  private static final Duration CONTROLLED_WITHIN = Duration.ofSeconds(2);

  /** A broker that is still listed this long after the connection closed did not hand over. */
  private static final Duration UNCONTROLLED_AFTER = Duration.ofSeconds(4);

  private static final Duration GIVE_UP_AFTER = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final int CONNECT_TIMEOUT_MS = 1_000;
  private static final int MAX_PEERS = 3;
  private static final Logger LOG = LoggerFactory.getLogger(ShutdownMonitor.class);

  private final Platform platform;
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<Integer, Watch> watches = new HashMap<>();

  private record Watch(Instant processStartedAt, Future<Optional<ShutdownReport>> report) {}

  ShutdownMonitor(Platform platform) {
    this.platform = platform;
  }

  /**
   * Begins to watch a serving broker.
   *
   * @param batchIds the nodes that stop with it
   */
  void watch(NodeStatus node, ClusterSnapshot snapshot, Brokers brokers, Set<Integer> batchIds) {
    List<Integer> peerIds = choosePeers(snapshot, batchIds);
    if (peerIds.isEmpty()
        || !(node.platform() instanceof Known<PlatformStatus>(PlatformStatus process, _))) {
      return;
    }
    var watcher = new Watcher(node.id(), findLedPartition(node.id(), snapshot), peerIds, brokers);
    Watch earlier =
        watches.put(node.id(), new Watch(process.since(), executor.submit(watcher::runOrWarn)));
    if (earlier != null) {
      earlier.report().cancel(true);
    }
  }

  /** Returns a few brokers that keep running during the batch, and so can be asked about it. */
  private static List<Integer> choosePeers(ClusterSnapshot snapshot, Set<Integer> batchIds) {
    List<Integer> peerIds = new ArrayList<>();
    for (NodeStatus node : snapshot.nodes().values()) {
      boolean keepsServing = node.servesRequests() && !batchIds.contains(node.id());
      if (node.isBroker() && keepsServing && peerIds.size() < MAX_PEERS) {
        peerIds.add(node.id());
      }
    }
    return peerIds;
  }

  /**
   * Returns a partition that the broker leads as its preferred leader. Leader rebalancing does not
   * move such a partition, so a new leader shows that the broker has handed it over
   * (ReplicationControlManager.maybeBalancePartitionLeaders).
   */
  private static Optional<TopicPartition> findLedPartition(int brokerId, ClusterSnapshot snapshot) {
    PartitionTable table = snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY);
    List<TopicPartition> found = new ArrayList<>();
    table.forEach(
        partition -> {
          if (found.isEmpty() && partition.isLedBy(brokerId) && partition.leaderPosition() == 0) {
            found.add(new TopicPartition(partition.topic(), partition.partition()));
          }
        });
    return found.stream().findFirst();
  }

  /** Returns how the process that a restart stops has ended, once there is evidence. */
  Optional<ShutdownReport> report(RollNode node, Restart restart) {
    if (restart.processStartedAt().isEmpty()) {
      return Optional.empty();
    }
    Instant startedAt = restart.processStartedAt().get();
    Optional<ShutdownReport> handover = watcherReport(node.id(), startedAt);
    return withExit(node.isBroker(), handover, platform.exitOf(node, startedAt));
  }

  /** Combines what Kafka showed when the process closed its connections with how it then exited. */
  static Optional<ShutdownReport> withExit(
      boolean broker, Optional<ShutdownReport> watched, Optional<Platform.ProcessExit> exit) {
    if (exit.isEmpty()) {
      return watched;
    }
    String description = exit.get().description();
    if (exit.get().killed()) {
      return Optional.of(ShutdownReport.uncontrolled(description));
    }
    // A normal exit alone proves nothing, because a broker also exits so if its handover times out
    // (BrokerServer.shutdown).
    if (broker && watched.isEmpty()) {
      return Optional.empty();
    }
    return ShutdownReport.combine(watched, Optional.of(ShutdownReport.controlled(description)));
  }

  /** Returns what the watcher of this process has found, or empty if it has no verdict yet. */
  private Optional<ShutdownReport> watcherReport(int nodeId, Instant processStartedAt) {
    Watch watch = watches.get(nodeId);
    if (watch == null || !watch.processStartedAt().equals(processStartedAt)) {
      return Optional.empty();
    }
    boolean finished = watch.report().state() == Future.State.SUCCESS;
    return finished ? watch.report().resultNow() : Optional.empty();
  }

  /** Waits on its own thread until one broker stops listening, and then asks the broker's peers. */
  private record Watcher(
      int brokerId, Optional<TopicPartition> ledPartition, List<Integer> peerIds, Brokers brokers) {

    /** Without a report, the roll says that the shutdown is not verified. The warning says why. */
    Optional<ShutdownReport> runOrWarn() throws InterruptedException {
      try {
        return run();
      } catch (IOException e) {
        LOG.warn("Cannot watch the shutdown of node {}: {}", brokerId, e.getMessage());
      } catch (RuntimeException e) {
        LOG.warn("Cannot watch the shutdown of node {}", brokerId, e);
      }
      return Optional.empty();
    }

    private Optional<ShutdownReport> run() throws IOException, InterruptedException {
      Node broker = brokers.node(brokerId);
      var address = new InetSocketAddress(broker.host(), broker.port());
      if (!connectAndAwaitClose(address)) {
        LOG.debug(
            "Cannot watch the shutdown of node {}: {} accepts no connection", brokerId, address);
        return Optional.empty();
      }
      // Kafka also closes idle connections (Selector.maybeCloseOldestConnection), so reconnect
      // until the broker refuses.
      long closedNanos;
      do {
        closedNanos = System.nanoTime();
        Thread.sleep(POLL_INTERVAL);
      } while (connectAndAwaitClose(address));
      Optional<ShutdownReport> report = awaitHandover(address, closedNanos);
      LOG.debug("Node {} closed its connections: {}", brokerId, report);
      return report;
    }

    /**
     * Asks the peers whether the broker handed over its partitions. Returns empty if their answers
     * prove neither a controlled nor an uncontrolled shutdown.
     */
    private Optional<ShutdownReport> awaitHandover(InetSocketAddress address, long closedNanos)
        throws InterruptedException {
      while (elapsedSince(closedNanos).compareTo(GIVE_UP_AFTER) < 0) {
        boolean handoverOverdue = elapsedSince(closedNanos).compareTo(UNCONTROLLED_AFTER) >= 0;
        PeerView view = askPeers();
        if (view == PeerView.HANDED_OVER) {
          // Later on, the controller may have moved the partitions because the session timed out.
          boolean inTime = elapsedSince(closedNanos).compareTo(CONTROLLED_WITHIN) <= 0;
          return inTime ? Optional.of(ShutdownReport.handedOver()) : Optional.empty();
        }
        if (view == PeerView.STILL_LISTED && handoverOverdue) {
          if (isListening(address)) {
            return Optional.empty(); // The peers may already be describing the next process.
          }
          return Optional.of(
              ShutdownReport.uncontrolled("the other brokers still listed it after it had exited"));
        }
        Thread.sleep(POLL_INTERVAL);
      }
      return Optional.empty();
    }

    /** What the other brokers say about the stopped broker. */
    private enum PeerView {
      HANDED_OVER,
      STILL_LISTED,
      NO_ANSWER
    }

    /**
     * One peer that has seen the handover is enough, because the others may have older metadata.
     */
    private PeerView askPeers() {
      PeerView view = PeerView.NO_ANSWER;
      for (int peerId : peerIds) {
        try {
          if (hasHandedOver(brokers.ask(peerId, this::fetchMetadata))) {
            return PeerView.HANDED_OVER;
          }
          view = PeerView.STILL_LISTED;
        } catch (IOException e) {
          LOG.debug("Cannot ask broker {} about node {}", peerId, brokerId, e);
        }
      }
      return view;
    }

    private MetadataResponseData fetchMetadata(NodeConnection connection) throws IOException {
      return Brokers.metadata(
          connection, ledPartition.stream().map(TopicPartition::topic).toList());
    }

    /**
     * Returns whether the broker is fenced, or its partition has another leader. The new leader is
     * the earlier sign, because a broker is fenced only at about the time that it exits
     * (BrokerHeartbeatManager.calculateNextBrokerState).
     */
    private boolean hasHandedOver(MetadataResponseData metadata) {
      boolean fenced = metadata.brokers().find(brokerId) == null;
      if (fenced) {
        return true;
      }
      for (var topic : metadata.topics()) {
        for (var partition : topic.partitions()) {
          boolean wasLed = partition.partitionIndex() == ledPartition.orElseThrow().partition();
          if (wasLed && partition.leaderId() != brokerId) {
            return true;
          }
        }
      }
      return false;
    }

    /**
     * Connects, and returns true once the broker closes the connection; false if it accepts none.
     */
    private static boolean connectAndAwaitClose(InetSocketAddress address) {
      boolean connected = false;
      try (var socket = new Socket()) {
        socket.setKeepAlive(true);
        socket.connect(address, CONNECT_TIMEOUT_MS);
        connected = true;
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      } catch (IOException _) {
        // A reset ends the connection too.
      }
      return connected;
    }

    private static boolean isListening(InetSocketAddress address) {
      try (var socket = new Socket()) {
        socket.connect(address, CONNECT_TIMEOUT_MS);
        return true;
      } catch (IOException _) {
        return false;
      }
    }

    private static Duration elapsedSince(long startNanos) {
      return Duration.ofNanos(System.nanoTime() - startNanos);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
