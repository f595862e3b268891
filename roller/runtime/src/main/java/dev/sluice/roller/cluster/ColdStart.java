package dev.sluice.roller.cluster;

import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * Starts a cluster in which no broker responds: all stopped controllers together, then all stopped
 * brokers.
 *
 * <p>A roll cannot do this because it waits for each batch to become ready, and no node is ready
 * until there is a quorum and the last leader of each partition is back. Nothing is stopped, so an
 * interrupted cold start can be repeated and needs no journal. Not thread-safe.
 */
public final class ColdStart {
  private final Platform platform;
  private final Duration statusTimeout;
  private final Map<RollNode, Observed<PlatformStatus>> initial;
  private final List<List<RollNode>> batches;

  /**
   * Reads the status of all nodes.
   *
   * @param selected whether the node with an ID may be started
   */
  public ColdStart(
      Platform platform, List<RollNode> nodes, IntPredicate selected, Duration statusTimeout)
      throws InterruptedException {
    this.platform = platform;
    this.statusTimeout = statusTimeout;
    this.initial = readStatuses(nodes);
    this.batches = plan(initial, selected);
  }

  /** Returns the node IDs to start, in order; empty if stopped nodes do not explain the outage. */
  public List<List<Integer>> batches() {
    return batches.stream().map(ColdStart::ids).toList();
  }

  private static List<List<RollNode>> plan(
      Map<RollNode, Observed<PlatformStatus>> statuses, IntPredicate selected) {
    List<RollNode> running = new ArrayList<>();
    List<RollNode> controllers = new ArrayList<>();
    List<RollNode> brokers = new ArrayList<>();
    statuses.forEach(
        (node, observed) -> {
          if (observed instanceof Known<PlatformStatus>(var status, _)) {
            if (!isStopped(status)) {
              running.add(node);
            } else if (selected.test(node.id())) {
              (isController(node) ? controllers : brokers).add(node);
            }
          }
        });
    long controllerCount = statuses.keySet().stream().filter(ColdStart::isController).count();
    boolean quorumPossible =
        controllerCount == 0
            || running.stream().filter(ColdStart::isController).count() > controllerCount / 2;
    if (quorumPossible && running.stream().anyMatch(RollNode::isBroker)) {
      return List.of(); // The network or the client settings are at fault.
    }
    return Stream.of(controllers, brokers).filter(batch -> !batch.isEmpty()).toList();
  }

  /**
   * Starts the nodes without waiting until they are ready. Brokers wait for the quorum themselves.
   *
   * @param timeout the time that the platform may take for each batch
   */
  public void start(Duration timeout, Consumer<String> progress)
      throws IOException, InterruptedException {
    for (List<RollNode> batch : batches) {
      progress.accept(
          "Starting "
              + (isController(batch.getFirst()) ? "controllers " : "brokers ")
              + ids(batch));
      for (var result : callAll(batch, timeout, node -> () -> startIfStopped(node)).entrySet()) {
        if (result.getValue() instanceof Missing<Boolean>(var reason)) {
          throw new IOException("Cannot start node " + result.getKey().id() + ": " + reason);
        }
      }
    }
  }

  /** The node may have been started since it was planned, for example during the confirmation. */
  private boolean startIfStopped(RollNode node) throws IOException, InterruptedException {
    PlatformStatus status = platform.status(node);
    if (!isStopped(status)) {
      return false;
    }
    platform.restart(node, Optional.of(status.since()));
    return true;
  }

  /** Describes a started node that has failed again, if there is one. */
  public Optional<String> findFailure() throws InterruptedException {
    for (var entry : readStatuses(batches.stream().flatMap(List::stream).toList()).entrySet()) {
      if (entry.getValue() instanceof Known<PlatformStatus>(var status, _)
          && status.processState() == ProcessState.CANNOT_START
          && initial.get(entry.getKey()) instanceof Known<PlatformStatus>(var before, _)
          && !status.since().equals(before.since())) {
        return Optional.of(
            "Node "
                + entry.getKey().id()
                + " failed after it was started"
                + (status.reason().isBlank() ? ". Check its log." : ": " + status.reason()));
      }
    }
    return Optional.empty();
  }

  private Map<RollNode, Observed<PlatformStatus>> readStatuses(List<RollNode> nodes)
      throws InterruptedException {
    return callAll(nodes, statusTimeout, node -> () -> platform.status(node));
  }

  private static <T> Map<RollNode, Observed<T>> callAll(
      List<RollNode> nodes, Duration timeout, Function<RollNode, Callable<T>> call)
      throws InterruptedException {
    try (var runner =
        new ParallelProbeRunner(Clock.systemUTC(), timeout, new PermanentErrorDetector())) {
      long deadlineNanos = runner.newDeadlineNanos();
      var pending =
          nodes.stream()
              .map(node -> runner.submit("node " + node.id(), deadlineNanos, call.apply(node)))
              .toList();
      Map<RollNode, Observed<T>> results = new LinkedHashMap<>();
      for (int i = 0; i < nodes.size(); i++) {
        results.put(nodes.get(i), pending.get(i).await());
      }
      return results;
    }
  }

  private static boolean isStopped(PlatformStatus status) {
    return status.processState() == ProcessState.ABSENT
        || status.processState() == ProcessState.CANNOT_START;
  }

  private static boolean isController(RollNode node) {
    return node.roles().contains(NodeRole.CONTROLLER);
  }

  private static List<Integer> ids(List<RollNode> nodes) {
    return nodes.stream().map(RollNode::id).toList();
  }
}
