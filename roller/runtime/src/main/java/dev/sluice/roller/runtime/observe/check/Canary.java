// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static java.util.Objects.requireNonNull;

import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ConnectionFailure;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.ClientLogin;
import dev.sluice.roller.runtime.client.ClientSettings;
import dev.sluice.roller.runtime.client.ConnectionProbe;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.check.VerifySettings.CanaryClient;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * Runs a {@link CanaryWorker} for each canary client and broker, from before a roll until its end.
 *
 * <p>The setup is retried in the background, because a cluster may need a repair before it can
 * create a topic. Until then, every worker reports the error. Use only on the roll thread.
 */
final class Canary implements AutoCloseable {

  /** The prefix of the client IDs, by which the log filter recognizes the canary. */
  private static final String CLIENT_ID = "sluice-canary";

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Duration BASELINE_POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final CanaryTopic topic;
  private final Duration timeout;
  private final Map<CanaryClient, List<CanaryWorker>> workers = new LinkedHashMap<>();
  private final Map<CanaryClient, Map<String, Object>> configs = new HashMap<>();

  /** Kafka's clients block in a selector for as long as they run. */
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().name("canary-", 0).factory());

  /**
   * Starts the canary.
   *
   * @throws IOException if a client's settings cannot be read
   */
  Canary(
      VerifySettings settings,
      AdminClients adminClients,
      List<RollNode> nodes,
      Duration timeout,
      Clock clock)
      throws IOException {
    List<RollNode> brokers = nodes.stream().filter(RollNode::isBroker).toList();
    this.topic =
        new CanaryTopic(
            settings.canaryTopic().orElse(CanaryTopic.DEFAULT_NAME),
            adminClients,
            brokers,
            timeout);
    this.timeout = timeout;
    for (CanaryClient client : settings.canaries()) {
      Map<String, Object> config = new HashMap<>(client.settings().load().properties());
      config.putIfAbsent(
          CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG,
          adminClients.brokerConfig().get(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG));
      config.put(CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, false);
      config.put(CommonClientConfigs.METRIC_REPORTER_CLASSES_CONFIG, List.of());
      var _ = ClientLogin.install(config, "the canary's login");
      configs.put(client, config);
      workers.put(
          client,
          brokers.stream()
              .map(broker -> new CanaryWorker(client.name(), broker.id(), timeout, clock))
              .toList());
    }
    workers.keySet().forEach(client -> threads.execute(() -> setUp(client)));
  }

  /** Waits until every worker has measured a baseline, but no longer than twice the timeout. */
  void awaitBaseline() throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.multipliedBy(2).toNanos();
    while (!allWorkers().allMatch(CanaryWorker::hasBaseline)
        && System.nanoTime() - deadlineNanos < 0) {
      Thread.sleep(BASELINE_POLL_INTERVAL);
    }
  }

  List<CanaryStatus> statuses(int brokerId) {
    return allWorkers()
        .filter(worker -> worker.brokerId() == brokerId)
        .map(CanaryWorker::status)
        .toList();
  }

  /** Makes the broker's clients connect again, once for each change and process. */
  void requireNewConnections(int brokerId, Instant changedAt, Instant process) {
    allWorkers()
        .filter(worker -> worker.brokerId() == brokerId)
        .forEach(worker -> worker.requireNewConnections(List.of(changedAt, process)));
  }

  /** Tries a new connection to a broker with one canary's settings. May be called on any thread. */
  Optional<ConnectionFailure> findConnectionFailure(String name, int brokerId, Duration limit) {
    for (var client : workers.entrySet()) {
      for (CanaryWorker worker : client.getValue()) {
        Optional<Node> broker = worker.brokerAddress();
        if (client.getKey().name().equals(name)
            && worker.brokerId() == brokerId
            && broker.isPresent()) {
          Map<String, Object> config = requireNonNull(configs.get(client.getKey()));
          return ConnectionProbe.findFailure(broker.get(), config, limit);
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the figures of all workers since the last call. */
  CanaryStats drainStats() {
    return allWorkers().map(CanaryWorker::drainStats).reduce(CanaryStats.ZERO, CanaryStats::plus);
  }

  private Stream<CanaryWorker> allWorkers() {
    return workers.values().stream().flatMap(List::stream);
  }

  private void setUp(CanaryClient client) {
    List<CanaryWorker> clientWorkers = requireNonNull(workers.get(client));
    try {
      while (true) {
        try {
          Map<String, Object> config = requireNonNull(configs.get(client));
          ClientLogin.of(config).ifPresent(ClientLogin::await);
          start(clientWorkers, config);
          return;
        } catch (IOException | ExecutionException | TimeoutException e) {
          clientWorkers.forEach(
              worker -> worker.onSetupFailed(ParallelProbeRunner.errorMessage(e)));
        } catch (KafkaException e) {
          clientWorkers.forEach(worker -> worker.onSetupFailed(ClientSettings.describeFailure(e)));
        }
        Thread.sleep(RETRY_INTERVAL);
      }
    } catch (InterruptedException | RejectedExecutionException _) {
      // The roll has ended.
    }
  }

  /** Synchronized so that only one client creates the topic. */
  private synchronized void start(List<CanaryWorker> clientWorkers, Map<String, Object> config)
      throws IOException, ExecutionException, InterruptedException, TimeoutException {
    Map<Integer, TopicPartition> partitions = topic.partitions();
    if (topic.offsetsPartitions().isEmpty()) {
      // Kafka creates the offsets topic when a group first looks for its coordinator
      // (KafkaApis.getCoordinator).
      try (var consumer =
          CanaryWorker.newConsumer(
              withClientId(config, "setup"), topic.group(0, List.of()), timeout)) {
        var _ = consumer.committed(Set.copyOf(partitions.values()), timeout);
      }
    }
    List<TopicPartitionInfo> offsetsPartitions = topic.offsetsPartitions();
    for (CanaryWorker worker : clientWorkers) {
      int brokerId = worker.brokerId();
      Map<String, Object> workerConfig = withClientId(config, "node-" + brokerId);
      TopicPartition partition = requireNonNull(partitions.get(brokerId));
      String group = topic.group(brokerId, offsetsPartitions);
      threads.execute(() -> worker.run(workerConfig, partition, group));
    }
  }

  private static Map<String, Object> withClientId(Map<String, Object> config, String suffix) {
    Map<String, Object> named = new HashMap<>(config);
    named.put(CommonClientConfigs.CLIENT_ID_CONFIG, CLIENT_ID + "-" + suffix);
    return named;
  }

  @Override
  public void close() {
    threads.shutdownNow();
    configs.values().forEach(config -> ClientLogin.of(config).ifPresent(ClientLogin::close));
    try {
      boolean _ = threads.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
