package dev.sluice.roller.cluster;

import dev.sluice.planner.NodeAssessment;
import dev.sluice.planner.RequiredAction;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.config.ConfigKeyCatalog;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.roller.Actuator;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Observation;
import dev.sluice.roller.Platform;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ElectLeadersOptions;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts and reconfigures the nodes of a Kafka cluster. Called on the roll thread; each action
 * runs on its own virtual thread.
 */
public final class ClusterActuator implements Actuator, AutoCloseable {

  /** How long to wait for a batch before observing again. Slower actions keep running. */
  private static final Duration WAIT_LIMIT = Duration.ofSeconds(30);

  private static final Duration ELECTION_LIMIT = Duration.ofSeconds(20);
  private static final int ELECTION_PARTITIONS = 1_000;
  private static final int LAST_WORDS = 15;
  private static final Logger LOG = LoggerFactory.getLogger(ClusterActuator.class);

  private final AdminClients kafka;
  private final Platform platform;
  private final Map<Integer, NodeConfig> servers = new LinkedHashMap<>();
  private final Duration changeLimit;
  private final ConfigKeyCatalog keys = ConfigKeyCatalogLoader.load();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  /**
   * Creates an executor.
   *
   * @param changeLimit applies separately to a config update being accepted and taking effect
   */
  public ClusterActuator(
      AdminClients kafka, Platform platform, List<NodeConfig> servers, Duration changeLimit) {
    this.kafka = kafka;
    this.platform = platform;
    this.changeLimit = changeLimit;
    servers.forEach(server -> this.servers.put(server.id(), server));
  }

  @Override
  public List<Performed> perform(RollDecision.Act act) throws InterruptedException {
    Map<Integer, Future<Optional<String>>> under = new LinkedHashMap<>();
    act.targets()
        .forEach(
            (id, need) -> under.put(id, threads.submit(() -> perform(id, need, process(act, id)))));
    long deadline = System.nanoTime() + WAIT_LIMIT.toNanos();
    List<Performed> performed = new ArrayList<>();
    for (var each : under.entrySet()) {
      performed.add(new Performed(each.getKey(), failure(each.getValue(), deadline)));
    }
    return performed;
  }

  private Optional<String> perform(int id, RequiredAction need, Optional<Instant> process)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    NodeConfig server = server(id);
    return switch (need) {
      case RequiredAction.Restart _ -> {
        platform.restart(server, process);
        yield Optional.empty();
      }
      case RequiredAction.Reconfigure(List<ConfigOperation> operations) -> {
        Admin admin =
            kafka
                .of(server)
                .orElseThrow(() -> new IOException("no way to controllers is configured"));
        yield new DynamicConfigUpdater(admin, id, changeLimit, keys).make(operations);
      }
      case RequiredAction.Nothing _, RequiredAction.Undetermined _ ->
          throw new IllegalStateException("expected something to do, found " + need);
    };
  }

  private static Optional<String> failure(Future<Optional<String>> action, long deadline)
      throws InterruptedException {
    try {
      return action.get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
    } catch (TimeoutException _) {
      return Optional.empty(); // Still running; later observations track its progress.
    } catch (ExecutionException e) {
      return Optional.of(ParallelProbeRunner.said(e));
    }
  }

  private static Optional<Instant> process(RollDecision.Act act, int server) {
    return act.servers().stream()
        .filter(each -> each.server() == server)
        .findFirst()
        .flatMap(NodeAssessment::process);
  }

  @Override
  public void electPreferred(List<Observation.Astray> astray) throws InterruptedException {
    for (int from = 0; from < astray.size(); from += ELECTION_PARTITIONS) {
      Set<TopicPartition> partitions = new HashSet<>();
      astray
          .subList(from, Math.min(from + ELECTION_PARTITIONS, astray.size()))
          .forEach(each -> partitions.add(new TopicPartition(each.topic(), each.partition())));
      var options = new ElectLeadersOptions().timeoutMs((int) ELECTION_LIMIT.toMillis());
      try {
        AdminClients.get(
            kafka.brokers().electLeaders(ElectionType.PREFERRED, partitions, options).partitions(),
            ELECTION_LIMIT);
      } catch (ExecutionException | TimeoutException e) {
        // Not critical: automatic leader rebalancing eventually does the same.
        LOG.atWarn()
            .addKeyValue("cause", ParallelProbeRunner.said(e))
            .log("Preferred leader election failed; it needs the Alter ACL on the cluster");
        return;
      }
    }
  }

  @Override
  public List<String> lastWords(int server) {
    return platform.lastWords(server(server), LAST_WORDS);
  }

  private NodeConfig server(int id) {
    NodeConfig server = servers.get(id);
    if (server == null) {
      throw new IllegalArgumentException(
          "expected one of " + servers.keySet() + ", found server " + id);
    }
    return server;
  }

  /** Returns immediately without canceling running actions. */
  @Override
  public void close() {
    threads.shutdown();
  }
}
