package dev.sluice.roller.cluster;

import dev.sluice.planner.change.Baseline;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.NodeStateMachine;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.change.Steps;
import dev.sluice.planner.observe.NodeRole;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.ProcessState;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.StepExecutor;
import dev.sluice.roller.cluster.client.ParallelProbeRunner;
import dev.sluice.roller.cluster.client.PermanentErrorDetector;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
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
 * interrupted cold start can be repeated. Not thread-safe.
 */
public final class ColdStart {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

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

  /**
   * Explains why this start needs the operator's word that no controller has lost its log.
   *
   * <p>Without a leader, the controllers that start decide which log survives. Empty ones can elect
   * one of their own, and the controller with the data then truncates its log. A running controller
   * may be empty too, and no platform reports what is on a controller's disk.
   */
  public Optional<String> findStorageRisk() {
    List<RollNode> controllers =
        batches.stream().flatMap(List::stream).filter(ColdStart::isController).toList();
    if (controllers.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Starting controllers %s can erase the cluster's metadata if any controller has lost its metadata log. Check that none was reformatted or lacks its volume, and pass --controllers-intact to 'roll run'. Otherwise start the controllers by hand."
            .formatted(ids(controllers)));
  }

  private static List<List<RollNode>> plan(
      Map<RollNode, Observed<PlatformStatus>> statuses, IntPredicate selected) {
    List<RollNode> running = new ArrayList<>();
    List<RollNode> controllers = new ArrayList<>();
    List<RollNode> brokers = new ArrayList<>();
    statuses.forEach(
        (node, observed) -> {
          if (observed instanceof Known<PlatformStatus>(var status, _)) {
            if (!status.isStopped()) {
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
   * @param journal receives each event of a node before its step starts and after it has ended
   * @return by node ID, when each started node had stopped
   */
  public Map<Integer, Instant> start(
      Consumer<String> progress, BiConsumer<Integer, NodeEvent> journal)
      throws IOException, InterruptedException {
    Map<Integer, Instant> stoppedSince = new TreeMap<>();
    for (List<RollNode> batch : batches) {
      progress.accept(
          "Starting "
              + (isController(batch.getFirst()) ? "controllers " : "brokers ")
              + ids(batch));
      // A node may have been started since it was planned, for example during the confirmation.
      Map<Integer, Instant> stopped = new TreeMap<>();
      requireAll(readStatuses(batch))
          .forEach(
              (node, status) -> {
                if (status.isStopped()) {
                  stopped.put(node.id(), status.since());
                }
              });
      runStartSteps(platform.stepExecutor(batch), stopped, journal);
      stoppedSince.putAll(stopped);
    }
    return stoppedSince;
  }

  private static void runStartSteps(
      StepExecutor executor,
      Map<Integer, Instant> stoppedSince,
      BiConsumer<Integer, NodeEvent> journal)
      throws IOException, InterruptedException {
    Instant now = Instant.now();
    var step =
        List.of(
            executor.steps().contains(MaintenanceStep.REPLACE_POD)
                ? MaintenanceStep.REPLACE_POD
                : MaintenanceStep.START);
    for (var node : stoppedSince.entrySet()) {
      var start = new Restart(now, Optional.of(node.getValue()), List.of(), false, false, step);
      var event = new NodeEvent.RestartBegan(start, Baseline.NONE);
      journal.accept(node.getKey(), event);
      executor.start(node.getKey(), NodeStateMachine.next(new NodeChange.Untouched(), event));
    }
    Steps steps = Steps.running(step, now);
    List<String> failures = new ArrayList<>();
    for (int nodeId : stoppedSince.keySet()) {
      Optional<StepResult> result = executor.poll(nodeId, steps);
      while (result.isEmpty()) {
        Thread.sleep(POLL_INTERVAL);
        result = executor.poll(nodeId, steps);
      }
      // A failed start leaves no step to finish, because the next cold start repeats it.
      journal.accept(nodeId, new NodeEvent.StepEnded(Instant.now(), new StepResult.Succeeded()));
      if (result.get() instanceof StepResult.Failed(String reason)) {
        failures.add("Cannot start node " + nodeId + ": " + steps.describe(nodeId, reason));
      }
    }
    if (!failures.isEmpty()) {
      throw new IOException(failures.getFirst());
    }
  }

  private static <T> Map<RollNode, T> requireAll(Map<RollNode, Observed<T>> results)
      throws IOException {
    Map<RollNode, T> values = new LinkedHashMap<>();
    for (var result : results.entrySet()) {
      switch (result.getValue()) {
        case Known<T>(T value, _) -> values.put(result.getKey(), value);
        case Missing<T>(String reason) ->
            throw new IOException("Cannot start node " + result.getKey().id() + ": " + reason);
      }
    }
    return values;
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

  private static boolean isController(RollNode node) {
    return node.roles().contains(NodeRole.CONTROLLER);
  }

  private static List<Integer> ids(List<RollNode> nodes) {
    return nodes.stream().map(RollNode::id).toList();
  }
}
