// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Hosts with several nodes, and the commands that a roll runs on them. A command can fail, and a
 * reboot can be slow, have no effect, or never end. Checks each command against the actual cluster.
 */
final class SimHosts {
  /** A fault may be this old, and still not show in the observation that allowed a command. */
  private static final Duration BLIND_WINDOW = Duration.ofSeconds(15);

  private static final Duration REBOOT_TIMEOUT = Duration.ofMinutes(5);

  final List<MaintenanceStep> steps = new ArrayList<>();
  private final SimKafkaCluster cluster;
  private final SeededRandom random;
  private final VirtualTime time;
  private final List<Host> hosts = new ArrayList<>();
  private final Map<Integer, Command> commands = new HashMap<>();
  private final Set<Integer> hookedIds = new HashSet<>();
  private boolean mayFail;
  private Instant lastFaultAt = Instant.MIN;

  private static final class Host {
    final List<SimNode> nodes = new ArrayList<>();
    int boots;
    int rebootsByRoll;
    boolean startsUnitsAtBoot = true;

    /** Whether it is shutting down or away. */
    boolean rebooting;

    boolean needsRepair;
  }

  private static final class Command {
    final Steps steps;
    Optional<StepResult> result = Optional.empty();

    Command(Steps steps) {
      this.steps = steps;
    }
  }

  /**
   * Spreads the cluster's nodes over hosts.
   *
   * @param reboots whether the roll has a reboot command; otherwise its hook reboots the host
   */
  SimHosts(SimKafkaCluster cluster, boolean reboots, boolean mayFail) {
    this.cluster = cluster;
    this.random = cluster.random;
    this.time = cluster.time;
    this.mayFail = mayFail;
    for (SimNode node : cluster.nodes) {
      if (node.controller || random.oneIn(3)) {
        hosts.add(new Host());
        hosts.getLast().startsUnitsAtBoot = !reboots || !random.oneIn(3);
        hosts.getLast().nodes.add(node);
      } else {
        random.oneOf(hosts).nodes.add(node);
      }
    }
    for (Host host : hosts) {
      boolean oneName = !reboots || random.oneIn(2);
      for (SimNode node : host.nodes) {
        node.hostName = Optional.of("h" + (oneName ? host.nodes.getFirst().id : node.id));
      }
      assignBootId(host);
      // The roll would refuse a host that the cluster could never spare.
      int mask = host.nodes.stream().mapToInt(SimNode::bit).sum();
      cluster.partitions.removeIf(partition -> Integer.bitCount(partition.replicas & mask) > 1);
      cluster.trace.append("host with " + host.nodes);
    }
    if (!reboots) {
      // A hook announces no outage for the other nodes on its host, so such an outage halts the
      // roll.
      cluster.partitions.removeIf(
          partition -> !partition.hasSpareReplica(SimKafkaCluster.ALL_NODES));
    }
    steps.addAll(
        List.of(
            MaintenanceStep.BEFORE_STOP,
            MaintenanceStep.STOP,
            MaintenanceStep.WHILE_STOPPED,
            MaintenanceStep.REBOOT,
            MaintenanceStep.START,
            MaintenanceStep.AFTER_READY));
    if (random.oneIn(2)) {
      steps.removeAll(List.of(MaintenanceStep.BEFORE_STOP, MaintenanceStep.AFTER_READY));
    }
    if (!reboots) {
      steps.remove(MaintenanceStep.REBOOT);
    } else if (random.oneIn(3)) {
      steps.remove(MaintenanceStep.WHILE_STOPPED);
    }
  }

  private void assignBootId(Host host) {
    String bootId = hosts.indexOf(host) + "-" + host.boots++;
    host.nodes.forEach(node -> node.bootId = Optional.of(bootId));
  }

  private Host hostOf(SimNode node) {
    return hosts.stream().filter(host -> host.nodes.contains(node)).findFirst().orElseThrow();
  }

  /** Notes trouble that the roller needs some time to see. */
  void onFault() {
    lastFaultAt = time.now();
  }

  /** Ends the failures of commands. A host that is away stays away until it is repaired. */
  void heal() {
    mayFail = false;
  }

  /** Does what an operator does after a halt: brings back every host that stays away. */
  void repair() {
    for (Host host : hosts) {
      if (host.needsRepair) {
        host.needsRepair = false;
        boot(host);
      }
    }
  }

  /** Some commands die together with the roller. */
  void onRollerCrashed() {
    for (Command command : commands.values()) {
      if (command.result.isEmpty()
          && command.steps.current() != MaintenanceStep.WHILE_STOPPED
          && random.oneIn(2)) {
        command.result = Optional.of(new StepResult.Lost());
      }
    }
  }

  /** Returns the result of a node's command, or empty while it runs. */
  Optional<StepResult> poll(SimNode node, Steps running) {
    Command command = commands.get(node.id);
    if (command == null || !command.steps.equals(running)) {
      return Optional.of(new StepResult.Lost());
    }
    return command.result;
  }

  void start(SimNode node, NodeChange change) {
    var command = new Command(change.steps());
    commands.put(node.id, command);
    MaintenanceStep step = change.steps().current();
    Host host = hostOf(node);
    cluster.trace.append(time.now() + " " + step + " on " + node);
    if (step == MaintenanceStep.REBOOT) {
      Restart restart = change.pending().flatMap(Change::restart).orElseThrow();
      reboot(host, restart.rebootRequest().orElseThrow().bootId());
      end(command, REBOOT_TIMEOUT, new StepResult.Failed("led to no new boot ID"));
      return;
    }
    boolean fails = host.rebooting || (mayFail && random.oneIn(12));
    Duration duration = random.durationMs(5_000, 12_000);
    if (step == MaintenanceStep.WHILE_STOPPED) {
      duration = fails ? duration : runHook(node, host);
    } else if (!host.rebooting && (!fails || random.oneIn(2))) {
      stopOrStart(node, step);
    }
    end(
        command,
        duration,
        fails ? new StepResult.Failed("injected failure") : new StepResult.Succeeded());
  }

  private void end(Command command, Duration delay, StepResult result) {
    time.schedule(delay, () -> command.result = command.result.or(() -> Optional.of(result)));
  }

  private void stopOrStart(SimNode node, MaintenanceStep step) {
    if (step == MaintenanceStep.STOP) {
      checkSpared(List.of(node));
      cluster.stopForRoll(node, node.isServing());
    } else if (step == MaintenanceStep.START) {
      cluster.startIfDown(node);
    }
  }

  /**
   * Returns how long the hook takes. Without a reboot command, it reboots the host and awaits it.
   */
  private Duration runHook(SimNode node, Host host) {
    hookedIds.add(node.id);
    if (steps.contains(MaintenanceStep.REBOOT)) {
      return random.durationMs(1_000, 240_000);
    }
    checkSpared(host.nodes);
    host.rebooting = true;
    host.nodes.forEach(other -> cluster.stopForRoll(other, other.isServing()));
    time.schedule(Duration.ofSeconds(6), () -> goAway(host));
    Duration bootsAfter = random.durationMs(10_000, 200_000);
    time.schedule(bootsAfter, () -> boot(host));
    return bootsAfter.plusSeconds(2);
  }

  private void reboot(Host host, String expectedBootId) {
    if (host.rebooting || !host.nodes.getFirst().bootId.orElseThrow().equals(expectedBootId)) {
      return;
    }
    boolean hookRan = host.nodes.stream().anyMatch(node -> hookedIds.contains(node.id));
    HostInvariant.REBOOT_FOLLOWS_STOPS_AND_HOOK.require(
        host.nodes.stream().allMatch(node -> node.state == State.DOWN)
            && (hookRan || !steps.contains(MaintenanceStep.WHILE_STOPPED)),
        host.nodes::toString);
    if (mayFail && random.oneIn(8)) {
      return; // The command fails, and the host keeps its boot ID.
    }
    HostInvariant.NO_SECOND_REBOOT.require(++host.rebootsByRoll == 1, host.nodes::toString);
    host.rebooting = true;
    // A host that is shutting down still answers with its old boot ID.
    Duration shutdown = random.durationMs(100, 20_000);
    boolean neverEnds = mayFail && random.oneIn(8);
    Duration away = random.durationMs(1_000, mayFail && random.oneIn(4) ? 900_000 : 200_000);
    time.schedule(
        shutdown,
        () -> {
          goAway(host);
          host.needsRepair = neverEnds;
          if (!neverEnds) {
            time.schedule(away, () -> boot(host));
          }
        });
  }

  private void goAway(Host host) {
    cluster.trace.append(time.now() + " host is away: " + host.nodes);
    host.nodes.forEach(node -> node.platformDownUntil = Instant.MAX);
  }

  private void boot(Host host) {
    cluster.trace.append(time.now() + " host has booted: " + host.nodes);
    host.rebooting = false;
    assignBootId(host);
    for (SimNode node : host.nodes) {
      node.platformDownUntil = time.now();
      if (host.startsUnitsAtBoot) {
        cluster.startIfDown(node);
      }
    }
  }

  /** Returns whether the roll has stopped a node on this node's host, or the host is rebooting. */
  boolean isInMaintenance(SimNode node) {
    Host host = hostOf(node);
    return host.rebooting || host.nodes.stream().anyMatch(other -> other.stoppedByCommand);
  }

  private void checkSpared(List<SimNode> stopping) {
    Instant cutoff = time.now().minus(BLIND_WINDOW);
    if (lastFaultAt.isAfter(cutoff)) {
      return;
    }
    int stoppingMask = stopping.stream().mapToInt(SimNode::bit).sum();
    for (SimNode node : stopping) {
      HostInvariant.CLUSTER_CAN_SPARE_WHAT_STOPS.require(
          node.state != State.RECOVERING || node.stateChangedAt.isAfter(cutoff),
          () -> "stopped " + node);
    }
    if (stopping.stream().anyMatch(cluster::isCaughtUp)) {
      long remaining =
          cluster.nodes.stream()
              .filter(node -> cluster.isCaughtUp(node) && !stopping.contains(node))
              .count();
      HostInvariant.CLUSTER_CAN_SPARE_WHAT_STOPS.require(
          remaining > cluster.voterCount() / 2,
          () -> "stopped %s of %s".formatted(stopping, cluster.nodes));
    }
    for (SimPartition partition : cluster.partitions) {
      int liveIsr = partition.isr & cluster.servingMask();
      if ((liveIsr & stoppingMask) != 0 && partition.hasSpareReplica(liveIsr)) {
        HostInvariant.CLUSTER_CAN_SPARE_WHAT_STOPS.require(
            Integer.bitCount(liveIsr & ~stoppingMask) >= partition.minIsr(liveIsr),
            () -> "stopping %s takes %s below min ISR".formatted(stopping, partition));
      }
    }
  }

  void checkComplete() {
    for (Host host : hosts) {
      boolean maintained = host.rebootsByRoll == 1;
      if (!steps.contains(MaintenanceStep.REBOOT)) {
        maintained = host.nodes.stream().allMatch(node -> hookedIds.contains(node.id));
      }
      HostInvariant.SUCCESS_MEANS_MAINTAINED.require(maintained, host.nodes::toString);
    }
  }
}
