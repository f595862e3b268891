// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.act;

import dev.sluice.roller.runtime.Elections;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.EndOffsets;
import dev.sluice.roller.runtime.client.NodeConnection;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.ElectLeadersOptions;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs preferred leader elections. Whatever fails or is left over shows in the next observation, so
 * nothing needs to be stored or undone. Use only on the roll thread.
 */
final class LeaderElector {
  /** How long slices go on before an observation must confirm that the broker is still healthy. */
  private static final Duration MAX_SLICING_TIME = Duration.ofSeconds(2);

  private static final int BROKER_TIMEOUT_MS = 1_000;
  private static final Duration OFFLINE_TIMEOUT = Duration.ofSeconds(20);

  /** The controller rejects more than 10,000 elections (ReplicationControlManager.electLeaders). */
  private static final int OFFLINE_BATCH_SIZE = 1_000;

  /** Never goes back, unlike the time of day. */
  private static final InstantSource CLOCK = () -> Instant.EPOCH.plusNanos(System.nanoTime());

  private static final Logger LOG = LoggerFactory.getLogger(LeaderElector.class);

  private final AdminClients adminClients;
  private final Supplier<Map<Integer, Node>> brokers;
  private final Map<Integer, SliceQueue> slicesByBroker = new HashMap<>();
  private final AtomicBoolean reportedDenial = new AtomicBoolean();

  LeaderElector(AdminClients adminClients, Supplier<Map<Integer, Node>> brokers) {
    this.adminClients = adminClients;
    this.brokers = brokers;
  }

  void elect(Elections elections) throws InterruptedException {
    Instant deadline = CLOCK.instant().plus(MAX_SLICING_TIME);
    electOffline(elections.offline());
    if (CLOCK.instant().isAfter(deadline)) {
      return;
    }

    slicesByBroker.keySet().retainAll(elections.byBroker().keySet());
    List<Callable<Object>> tasks = new ArrayList<>();
    for (var waiting : elections.byBroker().entrySet()) {
      SliceQueue slices = slicesByBroker.computeIfAbsent(waiting.getKey(), _ -> new SliceQueue());
      slices.refill(waiting.getValue());
      Node broker = brokers.get().get(waiting.getKey());
      tasks.add(Executors.callable(() -> returnLeadership(broker, slices, deadline)));
    }
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<?> task : executor.invokeAll(tasks)) {
        if (task.state() == Future.State.FAILED) {
          throw new IllegalStateException("Cannot return leadership", task.exceptionNow());
        }
      }
    }
  }

  private void electOffline(List<TopicPartition> partitions) throws InterruptedException {
    for (int from = 0; from < partitions.size(); from += OFFLINE_BATCH_SIZE) {
      int to = Math.min(from + OFFLINE_BATCH_SIZE, partitions.size());
      if (electPreferred(partitions.subList(from, to), OFFLINE_TIMEOUT).isEmpty()) {
        return;
      }
    }
  }

  /**
   * Paces the slices over a connection to the broker. A broker that takes long to connect gets one
   * slice after each observation. One that refuses the connection may have died, and gets none.
   */
  private void returnLeadership(@Nullable Node broker, SliceQueue slices, Instant deadline) {
    if (broker == null || !slices.hasSeveralSlices()) {
      electSlices(slices, Optional.empty(), deadline);
      return;
    }
    NodeConnection.Exchange<Boolean> exchange =
        connection -> {
          electSlices(slices, Optional.of(connection), deadline);
          return true;
        };
    try {
      if (NodeConnection.exchange(broker, adminClients.brokerConfig(), BROKER_TIMEOUT_MS, exchange)
          .isEmpty()) {
        electSlices(slices, Optional.empty(), deadline);
      }
    } catch (IOException | KafkaException e) {
      LOG.debug("Cannot connect to broker {}, so it gets no leadership yet", broker.id(), e);
    }
  }

  private void electSlices(
      SliceQueue slices, Optional<NodeConnection> connection, Instant deadline) {
    try {
      new SlicedElection(slices, new Requests(connection), CLOCK, deadline).run();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the partitions that now have their preferred leader. */
  private Set<TopicPartition> electPreferred(List<TopicPartition> partitions, Duration timeout)
      throws InterruptedException {
    var options = new ElectLeadersOptions().timeoutMs((int) timeout.toMillis());
    var response =
        adminClients
            .brokers()
            .electLeaders(ElectionType.PREFERRED, Set.copyOf(partitions), options);
    Set<TopicPartition> elected = new HashSet<>();
    try {
      for (var result : AdminClients.get(response.partitions(), timeout).entrySet()) {
        Optional<Throwable> error = result.getValue();
        if (error.isEmpty() || error.get() instanceof ElectionNotNeededException) {
          elected.add(result.getKey());
        } else {
          LOG.debug("The election for {} failed: {}", result.getKey(), error.get().toString());
        }
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("The preferred leader election for {} partitions failed", partitions.size(), e);
      // A missing ACL fails the whole request (ControllerApis.handleElectLeaders).
      if (e.getCause() instanceof ClusterAuthorizationException
          && reportedDenial.compareAndSet(false, true)) {
        LOG.warn(
            "Cannot elect preferred leaders without the Alter ACL on the cluster; waiting for Kafka's automatic leader rebalancing");
      }
    }
    return elected;
  }

  private final class Requests implements SlicedElection.Kafka {
    private final Optional<NodeConnection> connection;

    Requests(Optional<NodeConnection> connection) {
      this.connection = connection;
    }

    @Override
    public Set<TopicPartition> elect(List<TopicPartition> partitions, Duration timeout)
        throws InterruptedException {
      return electPreferred(partitions, timeout);
    }

    /** A withheld high watermark counts too, because only a leader withholds one. */
    @Override
    public Set<TopicPartition> findLed(Collection<TopicPartition> partitions) throws IOException {
      return ask(broker -> EndOffsets.highWatermarks(broker, partitions).keySet());
    }

    @Override
    public Map<TopicPartition, Long> logEnds(Collection<TopicPartition> partitions)
        throws IOException {
      return ask(broker -> EndOffsets.logEnds(broker, partitions));
    }

    private <T> T ask(NodeConnection.Exchange<T> exchange) throws IOException {
      if (connection.isEmpty()) {
        throw new IOException("no connection");
      }
      try {
        return exchange.run(connection.get());
      } catch (KafkaException e) {
        throw new IOException(e);
      }
    }

    @Override
    public void sleep(Duration duration) throws InterruptedException {
      Thread.sleep(duration);
    }
  }
}
