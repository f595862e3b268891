// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import dev.sluice.localcluster.ports.ListenerProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;

/** Waits until the nodes' listeners respond and their brokers are registered and unfenced. */
final class ReadinessWaiter {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration ADMIN_TIMEOUT = Duration.ofSeconds(5);
  private static final int LOG_LINES = 15;

  private static final List<String> BIND_ERROR_MESSAGES =
      List.of("Address already in use", "BindException");

  private final SupervisorClient supervisor;
  private final Map<Integer, LocalNode> nodes;
  private String lastStatus = "not checked yet";

  ReadinessWaiter(SupervisorClient supervisor, List<LocalNode> nodes) {
    this.supervisor = supervisor;
    this.nodes = nodes.stream().collect(Collectors.toMap(LocalNode::id, node -> node));
  }

  /**
   * Waits until the given nodes are ready.
   *
   * @throws NodesNotReadyException if a node exits or the timeout expires
   */
  void await(Set<Integer> nodeIds, Duration timeout) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    awaitListeners(nodeIds, deadlineNanos, timeout);
    List<String> brokers =
        nodeIds.stream().flatMap(id -> node(id).brokerAddress().stream()).toList();
    if (brokers.isEmpty()) {
      return;
    }
    Map<String, Object> adminConfig =
        Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, String.join(",", brokers));
    try (Admin admin = Admin.create(adminConfig)) {
      while (!allBrokersUnfenced(admin, nodeIds)) {
        failIfExitedOrTimedOut(nodeIds, deadlineNanos, timeout);
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  /**
   * Waits until one of the given controllers has loaded committed metadata records.
   *
   * @throws NodesNotReadyException if a controller exits or the timeout expires
   */
  void awaitCommittedMetadata(Set<Integer> controllerIds, Duration timeout)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    lastStatus = "the controllers have not committed any metadata";
    while (controllerIds.stream()
        .flatMap(id -> node(id).controllerAddress().stream())
        .noneMatch(ListenerProbe::hasCommittedMetadata)) {
      failIfExitedOrTimedOut(controllerIds, deadlineNanos, timeout);
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private void awaitListeners(Set<Integer> nodeIds, long deadlineNanos, Duration timeout)
      throws InterruptedException {
    List<String> pendingAddresses =
        new ArrayList<>(
            nodeIds.stream()
                .map(this::node)
                .flatMap(
                    node ->
                        Stream.concat(
                            node.brokerAddress().stream(), node.controllerAddress().stream()))
                .toList());
    while (true) {
      pendingAddresses.removeIf(ListenerProbe::isResponding);
      if (pendingAddresses.isEmpty()) {
        return;
      }
      lastStatus = "no response from " + pendingAddresses;
      failIfExitedOrTimedOut(nodeIds, deadlineNanos, timeout);
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private boolean allBrokersUnfenced(Admin admin, Set<Integer> nodeIds)
      throws InterruptedException {
    Set<Integer> missing =
        nodeIds.stream()
            .filter(id -> node(id).brokerAddress().isPresent())
            .collect(Collectors.toCollection(TreeSet::new));
    try {
      admin.describeCluster().nodes().get(ADMIN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).stream()
          .map(Node::id)
          .forEach(missing::remove);
      lastStatus = "brokers not registered or fenced: " + missing;
      return missing.isEmpty();
    } catch (ExecutionException | TimeoutException e) {
      lastStatus = "describeCluster: " + e;
      return false;
    }
  }

  private void failIfExitedOrTimedOut(Set<Integer> nodeIds, long deadlineNanos, Duration timeout) {
    List<Integer> exited =
        supervisor.statuses().stream()
            .filter(status -> nodeIds.contains(status.id()) && !status.alive())
            .map(ProcessStatus::id)
            .toList();
    if (!exited.isEmpty()) {
      throw notReadyException("Nodes exited during startup", exited);
    }
    if (System.nanoTime() > deadlineNanos) {
      throw notReadyException(
          "Nodes were not ready within %dms (%s)".formatted(timeout.toMillis(), lastStatus),
          List.copyOf(nodeIds));
    }
  }

  private NodesNotReadyException notReadyException(String summary, List<Integer> ids) {
    StringBuilder message = new StringBuilder(summary).append(": ").append(ids);
    boolean portInUse = false;
    for (int id : ids) {
      List<String> errors = node(id).lastErrorLines(LOG_LINES);
      portInUse |=
          errors.stream().anyMatch(line -> BIND_ERROR_MESSAGES.stream().anyMatch(line::contains));
      message.append("\n--- last errors of node ").append(id);
      errors.forEach(line -> message.append("\n").append(line));
      message.append("\n--- last lines of ").append(node(id).logFile());
      node(id).lastLogLines(LOG_LINES).forEach(line -> message.append("\n").append(line));
    }
    return new NodesNotReadyException(message.toString(), portInUse);
  }

  private LocalNode node(int id) {
    LocalNode node = nodes.get(id);
    if (node == null) {
      throw new IllegalArgumentException(
          "Unknown node ID %d. Known nodes: %s".formatted(id, nodes.keySet()));
    }
    return node;
  }
}
