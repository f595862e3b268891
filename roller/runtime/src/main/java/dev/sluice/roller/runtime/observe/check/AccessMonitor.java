// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static java.util.Objects.requireNonNull;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.AccessReport;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ConnectionFailure;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.verify.ClientChecks;
import dev.sluice.roller.planner.verify.Controls;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.ConnectionProbe;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.client.ParallelProbeRunner.PendingProbe;
import dev.sluice.roller.runtime.model.RollNode;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.utils.Utils;

/**
 * Gathers the evidence for {@link Controls}. If Sluice or a canary cannot use a changed node, it
 * repeats the attempt on new connections, at that node and at a few controls. It opens no
 * connection while the changed nodes work. Use only on the roll thread.
 */
final class AccessMonitor implements AutoCloseable {

  /** One control would do. A second and third cover for one that has trouble of its own. */
  private static final int MAX_CONTROLS = 3;

  private final AdminClients adminClients;
  private final ListenerMonitor listeners;
  private final Optional<Canary> canary;
  private final Duration connectionTimeout;
  private final ParallelProbeRunner runner;

  AccessMonitor(
      AdminClients adminClients,
      ListenerMonitor listeners,
      Optional<Canary> canary,
      Duration observationTimeout,
      Clock clock) {
    this.adminClients = adminClients;
    this.listeners = listeners;
    this.canary = canary;
    this.connectionTimeout = observationTimeout.dividedBy(4);
    this.runner = new ParallelProbeRunner(clock, observationTimeout);
  }

  /** What to try at one node. */
  private static final class Attempts {
    boolean ownLogin;
    final Set<String> canaryNames = new HashSet<>();
    final Set<ListenerProperty> listenerProperties = new LinkedHashSet<>();
  }

  /**
   * Returns a report for each node at which something was tried, by node ID.
   *
   * @param statuses the nodes with the results of all other checks, by ID
   */
  Map<Integer, AccessReport> probe(
      List<RollNode> nodes,
      Map<Integer, NodeStatus> statuses,
      RollHistory history,
      RollPolicy policy)
      throws InterruptedException {
    List<NodeStatus> reachable = new ArrayList<>();
    for (RollNode node : nodes) {
      // Without settings for the controllers, every login to a controller would fail.
      if (node.address().isPresent() && adminClients.forNode(node).isPresent()) {
        reachable.add(requireNonNull(statuses.get(node.id())));
      }
    }
    Map<Integer, Attempts> attempts = chooseAttempts(reachable, history, policy);

    long deadlineNanos = runner.newDeadlineNanos();
    Map<Integer, PendingProbe<AccessReport>> probes = new HashMap<>();
    for (RollNode node : nodes) {
      Attempts atNode = attempts.get(node.id());
      if (atNode != null) {
        var before = listeners.report(node.id()).toOptional().orElse(ListenerReport.EMPTY);
        String key = "access to " + node.id();
        probes.put(node.id(), runner.submit(key, deadlineNanos, () -> run(node, atNode, before)));
      }
    }
    Map<Integer, AccessReport> reports = new HashMap<>();
    for (var probe : probes.entrySet()) {
      AccessReport report =
          switch (probe.getValue().await()) {
            case Known<AccessReport>(AccessReport value, _) -> value;
            case Missing<AccessReport>(String reason) ->
                unanswered(requireNonNull(attempts.get(probe.getKey())), reason);
          };
      reports.put(probe.getKey(), report);
    }
    return reports;
  }

  /** A login module can hang before it connects, for example while it asks for a token. */
  private static AccessReport unanswered(Attempts attempts, String reason) {
    var failure = new ConnectionFailure(ConnectionFailure.Kind.NO_RESPONSE, reason);
    Map<String, ConnectionFailure> canaries = new HashMap<>();
    attempts.canaryNames.forEach(name -> canaries.put(name, failure));
    Optional<ConnectionFailure> own = attempts.ownLogin ? Optional.of(failure) : Optional.empty();
    return new AccessReport(own, canaries, Set.of());
  }

  private static Map<Integer, Attempts> chooseAttempts(
      List<NodeStatus> nodes, RollHistory history, RollPolicy policy) {
    List<NodeStatus> controls =
        nodes.stream().filter(node -> Controls.isControl(node, history)).toList();
    Map<Integer, Attempts> attempts = new HashMap<>();
    for (NodeStatus node : nodes) {
      Optional<Change> change = history.forNode(node.id()).change().pending();
      if (change.isEmpty() || node.isFenced()) {
        continue;
      }
      if (!node.responds()) {
        // A control that has just responded on a new connection needs no second attempt.
        List<NodeStatus> silent = firstOf(controls, control -> !control.responds());
        if (!silent.isEmpty()) {
          attemptsAt(node, attempts).ownLogin = true;
          silent.forEach(control -> attemptsAt(control, attempts).ownLogin = true);
        }
        continue;
      }
      List<NodeStatus> peers =
          firstOf(controls, control -> control.responds() && control.isBroker() == node.isBroker());
      for (CanaryStatus failing : node.checks().canaries()) {
        if (failing.error().isPresent()) {
          attemptsAt(node, attempts).canaryNames.add(failing.name());
          peers.forEach(peer -> attemptsAt(peer, attempts).canaryNames.add(failing.name()));
        }
      }
      List<ListenerProperty> expected =
          new ClientChecks(node, change.get(), policy).expectedListeners();
      Optional<ListenerReport> report = node.checks().listeners().toOptional();
      if (report.isPresent() && !report.get().findFirstLost(expected).isEmpty()) {
        peers.forEach(peer -> attemptsAt(peer, attempts).listenerProperties.addAll(expected));
      }
    }
    return attempts;
  }

  private static List<NodeStatus> firstOf(List<NodeStatus> controls, Predicate<NodeStatus> fits) {
    return controls.stream().filter(fits).limit(MAX_CONTROLS).toList();
  }

  private static Attempts attemptsAt(NodeStatus node, Map<Integer, Attempts> attempts) {
    return attempts.computeIfAbsent(node.id(), _ -> new Attempts());
  }

  private AccessReport run(RollNode node, Attempts attempts, ListenerReport listenersBefore)
      throws InterruptedException {
    Optional<ConnectionFailure> own = Optional.empty();
    if (attempts.ownLogin) {
      String address = node.address().orElseThrow();
      var target =
          new Node(
              0, requireNonNull(Utils.getHost(address)), requireNonNull(Utils.getPort(address)));
      own = ConnectionProbe.findFailure(target, adminClients.configFor(node), connectionTimeout);
    }
    Map<String, ConnectionFailure> canaries = new HashMap<>();
    for (String name : attempts.canaryNames) {
      canary
          .flatMap(clients -> clients.findConnectionFailure(name, node.id(), connectionTimeout))
          .ifPresent(failure -> canaries.put(name, failure));
    }
    Set<ListenerProperty> failed = new HashSet<>();
    if (!attempts.listenerProperties.isEmpty()) {
      List<ListenerProperty> expected = List.copyOf(attempts.listenerProperties);
      listeners
          .probeAgain(node, expected)
          .ifPresent(now -> failed.addAll(now.findFailed(expected)));
      failed.removeAll(listenersBefore.findFailed(expected));
    }
    return new AccessReport(own, canaries, failed);
  }

  @Override
  public void close() {
    runner.close();
  }
}
