package dev.sluice.roller.cluster;

import dev.sluice.planner.config.ConfigKeyCatalog;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollActionExecutor;
import dev.sluice.roller.RollActionExecutor.ActionResult;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.StepExecutor;
import dev.sluice.roller.cluster.client.AdminClients;
import dev.sluice.roller.cluster.client.MissingAclCollector;
import dev.sluice.roller.cluster.client.ParallelProbeRunner;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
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
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts and reconfigures the nodes of a Kafka cluster. Called on the roll thread; each action
 * runs on its own virtual thread.
 */
public final class ClusterRollActionExecutor implements RollActionExecutor, AutoCloseable {

  /** How long to wait for a batch before observing again. Slower actions keep running. */
  private static final Duration BATCH_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(20);
  private static final int ELECTION_BATCH_SIZE = 1_000;
  private static final int LOG_TAIL_LINES = 15;
  private static final Logger LOG = LoggerFactory.getLogger(ClusterRollActionExecutor.class);

  private final AdminClients adminClients;
  private final Platform platform;
  private final MissingAclCollector missingAcls = new MissingAclCollector();
  private final Map<Integer, RollNode> nodes = new LinkedHashMap<>();
  private final List<LateAction> lateActions = new ArrayList<>();
  private final Duration batchTimeout;
  private final Duration reconfigurationTimeout;
  private final ConfigKeyCatalog keyCatalog = ConfigKeyCatalogLoader.load();
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

  private boolean electionDenied;

  private record LateAction(int nodeId, Future<Optional<String>> failure) {}

  /**
   * Creates an executor.
   *
   * @param reconfigurationTimeout applies separately to a config update being accepted and taking
   *     effect
   */
  public ClusterRollActionExecutor(
      AdminClients adminClients,
      Platform platform,
      List<RollNode> nodes,
      Duration reconfigurationTimeout) {
    this(adminClients, platform, nodes, reconfigurationTimeout, BATCH_TIMEOUT);
  }

  ClusterRollActionExecutor(
      AdminClients adminClients,
      Platform platform,
      List<RollNode> nodes,
      Duration reconfigurationTimeout,
      Duration batchTimeout) {
    this.batchTimeout = batchTimeout;
    this.adminClients = adminClients;
    this.platform = platform;
    this.reconfigurationTimeout = reconfigurationTimeout;
    nodes.forEach(node -> this.nodes.put(node.id(), node));
  }

  @Override
  public List<ActionResult> execute(RollDecision.Execute batch) throws InterruptedException {
    Map<Integer, Future<Optional<String>>> futures = new LinkedHashMap<>();
    batch
        .targets()
        .forEach(
            (nodeId, action) ->
                futures.put(
                    nodeId,
                    executor.submit(
                        () -> executeAction(nodeId, action, expectedSince(batch, nodeId)))));
    long deadlineNanos = System.nanoTime() + batchTimeout.toNanos();
    List<ActionResult> results = new ArrayList<>();
    for (var entry : futures.entrySet()) {
      results.add(
          new ActionResult(
              entry.getKey(), awaitFailure(entry.getKey(), entry.getValue(), deadlineNanos)));
    }
    return results;
  }

  @Override
  public List<ActionResult> pollLateResults() throws InterruptedException {
    List<ActionResult> results = new ArrayList<>();
    for (LateAction action : List.copyOf(lateActions)) {
      if (action.failure().isDone()) {
        lateActions.remove(action);
        results.add(
            new ActionResult(
                action.nodeId(),
                awaitFailure(action.nodeId(), action.failure(), System.nanoTime())));
      }
    }
    return results;
  }

  @Override
  public Optional<StepExecutor> stepExecutor() {
    return platform.stepExecutor(List.copyOf(nodes.values()));
  }

  @Override
  public List<String> pollMissingAcls() {
    return missingAcls.drain();
  }

  private Optional<String> executeAction(
      int nodeId, RequiredAction action, Optional<Instant> expectedSince)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    RollNode node = node(nodeId);
    return switch (action) {
      case RequiredAction.Restart _ -> {
        platform.restart(node, expectedSince);
        yield Optional.empty();
      }
      case RequiredAction.Reconfigure(List<ConfigOperation> operations) -> {
        Admin admin =
            adminClients
                .forNode(node)
                .orElseThrow(() -> new IOException(AdminClients.NO_CONTROLLER_CLIENT));
        try {
          yield new DynamicConfigUpdater(admin, nodeId, reconfigurationTimeout, keyCatalog)
              .apply(operations);
        } catch (ExecutionException e) {
          missingAcls.onClusterRequestFailed(MissingAclCollector.ALTER_CONFIGS, e);
          throw e;
        }
      }
      case RequiredAction.None _, RequiredAction.Undetermined _ ->
          throw new IllegalStateException("Action is not executable: " + action);
    };
  }

  private Optional<String> awaitFailure(
      int nodeId, Future<Optional<String>> future, long deadlineNanos) throws InterruptedException {
    try {
      return future.get(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
    } catch (TimeoutException _) {
      lateActions.add(new LateAction(nodeId, future));
      return Optional.empty();
    } catch (ExecutionException e) {
      return Optional.of(ParallelProbeRunner.errorMessage(e));
    }
  }

  private static Optional<Instant> expectedSince(RollDecision.Execute batch, int nodeId) {
    return batch.nodes().stream()
        .filter(node -> node.nodeId() == nodeId)
        .findFirst()
        .flatMap(NodeAssessment::processStartedAt);
  }

  @Override
  public void electPreferredLeaders(List<TopicPartition> nonPreferredLeaders)
      throws InterruptedException {
    for (int from = 0; from < nonPreferredLeaders.size(); from += ELECTION_BATCH_SIZE) {
      Set<TopicPartition> partitions =
          Set.copyOf(
              nonPreferredLeaders.subList(
                  from, Math.min(from + ELECTION_BATCH_SIZE, nonPreferredLeaders.size())));
      var options = new ElectLeadersOptions().timeoutMs((int) ELECTION_TIMEOUT.toMillis());
      try {
        AdminClients.get(
            adminClients
                .brokers()
                .electLeaders(ElectionType.PREFERRED, partitions, options)
                .partitions(),
            ELECTION_TIMEOUT);
      } catch (ExecutionException | TimeoutException e) {
        // The next observation retries, and automatic leader rebalancing eventually does the same.
        if (e.getCause() instanceof ClusterAuthorizationException && !electionDenied) {
          electionDenied = true;
          LOG.warn(
              "Cannot elect preferred leaders without the Alter ACL on the cluster; waiting for Kafka's automatic leader rebalancing");
        }
        return;
      }
    }
  }

  @Override
  public List<String> logTail(int nodeId) {
    return platform.logTail(node(nodeId), LOG_TAIL_LINES);
  }

  private RollNode node(int nodeId) {
    RollNode node = nodes.get(nodeId);
    if (node == null) {
      throw new IllegalArgumentException(
          "Unknown node ID " + nodeId + ". Known nodes: " + nodes.keySet());
    }
    return node;
  }

  /** Returns immediately without canceling running actions. */
  @Override
  public void close() {
    executor.shutdown();
  }
}
