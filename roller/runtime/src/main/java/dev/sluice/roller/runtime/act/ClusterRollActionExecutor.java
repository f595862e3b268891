// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.act;

import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.runtime.Elections;
import dev.sluice.roller.runtime.RollActionExecutor;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.MissingAclCollector;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.ConfigKeyCatalogLoader;
import dev.sluice.roller.runtime.platform.Platform;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;

/**
 * Updates configs and elects leaders in a Kafka cluster. The steps of a restart go to the {@link
 * Platform}, which runs commands on a host or evicts a pod. Use only on the roll thread.
 */
public final class ClusterRollActionExecutor implements RollActionExecutor {

  private static final int LOG_TAIL_LINES = 15;

  private final AdminClients adminClients;
  private final Platform platform;
  private final MissingAclCollector missingAcls = new MissingAclCollector();
  private final Map<Integer, RollNode> nodes = new LinkedHashMap<>();

  private final Duration reconfigurationTimeout;
  private final ConfigKeyCatalog keyCatalog = ConfigKeyCatalogLoader.load();

  private final LeaderElector elector;

  /**
   * Creates an executor.
   *
   * @param brokers supplies the registered brokers of the latest observation, by ID
   * @param reconfigurationTimeout applies separately to a config update being accepted and taking
   *     effect
   */
  public ClusterRollActionExecutor(
      AdminClients adminClients,
      Platform platform,
      List<RollNode> nodes,
      Supplier<Map<Integer, Node>> brokers,
      Duration reconfigurationTimeout) {
    this.elector = new LeaderElector(adminClients, brokers);

    this.adminClients = adminClients;
    this.platform = platform;
    this.reconfigurationTimeout = reconfigurationTimeout;
    nodes.forEach(node -> this.nodes.put(node.id(), node));
  }

  @Override
  public StepExecutor stepExecutor() {
    return platform.stepExecutor(List.copyOf(nodes.values()));
  }

  @Override
  public List<String> pollMissingAcls() {
    return missingAcls.drain();
  }

  @Override
  public UpdateResult update(int nodeId, List<ConfigOperation> operations)
      throws InterruptedException {
    Optional<Admin> admin = adminClients.forNode(node(nodeId));
    if (admin.isEmpty()) {
      return new UpdateResult.Failed(AdminClients.NO_CONTROLLER_CLIENT);
    }
    try {
      return new DynamicConfigUpdater(admin.get(), nodeId, reconfigurationTimeout, keyCatalog)
          .apply(operations);
    } catch (ExecutionException e) {
      missingAcls.onClusterRequestFailed(
          MissingAclCollector.ALTER_CONFIGS, node(nodeId).requestRole(), e);
      return new UpdateResult.Failed(ParallelProbeRunner.errorMessage(e));
    } catch (TimeoutException | KafkaException e) {
      return new UpdateResult.Failed(ParallelProbeRunner.errorMessage(e));
    }
  }

  @Override
  public void electPreferredLeaders(Elections elections) throws InterruptedException {
    elector.elect(elections);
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
}
