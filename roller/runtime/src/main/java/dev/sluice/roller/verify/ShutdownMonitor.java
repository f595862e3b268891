package dev.sluice.roller.verify;

import dev.sluice.planner.change.Restart;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.ShutdownReport;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.cluster.client.NodeConnection;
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
 * Finds out how the processes that a roll stops end. Use only on the roll thread.
 *
 * <p>In a controlled shutdown, a broker closes its connections only after the other brokers have
 * learned that it handed over. After any other exit, they list it as a leader until its session
 * times out. An observation is too slow to see that difference, so a thread holds a connection to
 * the broker, and asks the others as soon as it closes. The broker flushes its logs only
 * afterwards, so only the exit status shows that the shutdown has completed.
 */
final class ShutdownMonitor implements AutoCloseable {

  /** With Kafka's defaults, no session times out within seven seconds of an exit. */
  private static final Duration CONTROLLED_WITHIN = Duration.ofSeconds(2);

  private static final Duration UNCONTROLLED_AFTER = Duration.ofSeconds(4);
  private static final Duration GIVE_UP_AFTER = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final int CONNECT_TIMEOUT_MS = 1_000;
  private static final int MAX_PEERS = 3;
  private static final Logger LOG = LoggerFactory.getLogger(ShutdownMonitor.class);

  private final Platform platform;
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<Integer, Watch> watches = new HashMap<>();

  private record Watch(Instant process, Future<Optional<ShutdownReport>> report) {}

  ShutdownMonitor(Platform platform) {
    this.platform = platform;
  }

  /**
   * Begins to watch a serving broker.
   *
   * @param batchIds the nodes that stop with it
   */
  void watch(NodeStatus node, ClusterSnapshot snapshot, Brokers brokers, Set<Integer> batchIds) {
    List<Integer> peerIds =
        snapshot.nodes().values().stream()
            .filter(
                peer -> peer.isBroker() && peer.servesRequests() && !batchIds.contains(peer.id()))
            .map(NodeStatus::id)
            .limit(MAX_PEERS)
            .toList();
    if (peerIds.isEmpty()
        || !(node.platform() instanceof Known<PlatformStatus>(PlatformStatus process, _))) {
      return;
    }
    List<TopicPartition> led = new ArrayList<>();
    snapshot
        .partitions()
        .toOptional()
        .orElse(PartitionTable.EMPTY)
        .forEach(
            partition -> {
              // Nothing but a shutdown takes a partition from a preferred leader that is healthy.
              if (led.isEmpty()
                  && partition.isLedBy(node.id())
                  && partition.leaderPosition() == 0) {
                led.add(new TopicPartition(partition.topic(), partition.partition()));
              }
            });
    var watcher = new Watcher(node.id(), led, peerIds, brokers);
    Watch earlier =
        watches.put(node.id(), new Watch(process.since(), executor.submit(watcher::run)));
    if (earlier != null) {
      earlier.report().cancel(true);
    }
  }

  /** Returns how the process that a restart stops has ended, once there is evidence. */
  Optional<ShutdownReport> report(RollNode node, Restart restart) {
    if (restart.processStartedAt().isEmpty()) {
      return Optional.empty();
    }
    Instant process = restart.processStartedAt().get();
    return withExit(node.isBroker(), watched(node.id(), process), platform.exitOf(node, process));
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
    // A broker also exits normally after its handover has timed out.
    if (broker && watched.isEmpty()) {
      return Optional.empty();
    }
    return ShutdownReport.combine(watched, Optional.of(ShutdownReport.controlled(description)));
  }

  private Optional<ShutdownReport> watched(int nodeId, Instant process) {
    Watch watch = watches.get(nodeId);
    if (watch == null
        || !watch.process().equals(process)
        || watch.report().state() != Future.State.SUCCESS) {
      return Optional.empty();
    }
    return watch.report().resultNow();
  }

  private record Watcher(
      int brokerId, List<TopicPartition> led, List<Integer> peerIds, Brokers brokers) {

    Optional<ShutdownReport> run() throws IOException, InterruptedException {
      Node broker = brokers.node(brokerId);
      var address = new InetSocketAddress(broker.host(), broker.port());
      if (!hold(address)) {
        LOG.debug(
            "Cannot watch the shutdown of node {}: {} accepts no connection", brokerId, address);
        return Optional.empty();
      }
      // Kafka also closes a connection that is idle.
      long closedNanos = System.nanoTime();
      Thread.sleep(POLL_INTERVAL);
      while (hold(address)) {
        closedNanos = System.nanoTime();
        Thread.sleep(POLL_INTERVAL);
      }
      Optional<ShutdownReport> report = judge(address, closedNanos);
      LOG.debug("Node {} closed its connections: {}", brokerId, report);
      return report;
    }

    private Optional<ShutdownReport> judge(InetSocketAddress address, long closedNanos)
        throws InterruptedException {
      while (since(closedNanos).compareTo(GIVE_UP_AFTER) < 0) {
        boolean late = since(closedNanos).compareTo(UNCONTROLLED_AFTER) >= 0;
        int listedBy = 0;
        for (int peerId : peerIds) {
          try {
            if (hasHandedOver(brokers.ask(peerId, this::fetchMetadata))) {
              return since(closedNanos).compareTo(CONTROLLED_WITHIN) <= 0
                  ? Optional.of(ShutdownReport.handedOver())
                  : Optional.empty();
            }
            listedBy++;
          } catch (IOException e) {
            LOG.debug("Cannot ask broker {} about node {}", peerId, brokerId, e);
          }
        }
        if (late && listedBy > 0) {
          // The other brokers may already be describing the next process.
          return isListening(address)
              ? Optional.empty()
              : Optional.of(
                  ShutdownReport.uncontrolled(
                      "the other brokers still listed it after it had exited"));
        }
        Thread.sleep(POLL_INTERVAL);
      }
      return Optional.empty();
    }

    private MetadataResponseData fetchMetadata(NodeConnection connection) throws IOException {
      return Brokers.metadata(connection, led.stream().map(TopicPartition::topic).toList());
    }

    /** The brokers learn of the new leaders before the exit, and of the fencing only about then. */
    private boolean hasHandedOver(MetadataResponseData metadata) {
      return metadata.brokers().find(brokerId) == null
          || metadata.topics().stream()
              .flatMap(topic -> topic.partitions().stream())
              .anyMatch(
                  partition ->
                      partition.partitionIndex() == led.getFirst().partition()
                          && partition.leaderId() != brokerId);
    }

    /**
     * Connects, and returns true once the broker closes the connection; false if it accepts none.
     */
    private static boolean hold(InetSocketAddress address) {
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

    private static Duration since(long startNanos) {
      return Duration.ofNanos(System.nanoTime() - startNanos);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
