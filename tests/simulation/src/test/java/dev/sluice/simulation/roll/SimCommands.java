// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static dev.sluice.roller.planner.change.MaintenanceStep.AFTER_READY;
import static dev.sluice.roller.planner.change.MaintenanceStep.BEFORE_STOP;
import static dev.sluice.roller.planner.change.MaintenanceStep.REPLACE_POD;
import static dev.sluice.roller.planner.change.MaintenanceStep.RESTART;
import static dev.sluice.roller.planner.change.MaintenanceStep.ROLLBACK;
import static dev.sluice.roller.planner.change.MaintenanceStep.START;
import static dev.sluice.roller.planner.change.MaintenanceStep.STOP;
import static dev.sluice.roller.planner.change.MaintenanceStep.WHILE_STOPPED;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.journal.RestartSteps;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Runs the steps that restart a node, on a host or as a pod, and checks their order. A command
 * takes effect when it starts. It can fail, with or without that effect, and can die together with
 * the roller.
 */
final class SimCommands {

  final List<MaintenanceStep> steps = new ArrayList<>();

  private final SimKafkaCluster cluster;
  private final SeededRandom random;
  private final List<Host> hosts = new ArrayList<>();
  private boolean mayFail;

  private static final class Host {
    /** The hooks that have succeeded and belong to a restart that is not complete yet. */
    final Set<MaintenanceStep> hooks = EnumSet.noneOf(MaintenanceStep.class);

    /** The step and the start time of the latest command. */
    String command = "";

    Optional<StepResult> result = Optional.of(new StepResult.Lost());
    boolean rollbackBegan;
    boolean rolledBack;

    /** Whether the next stop belongs to the restart that the last beforeStop hook prepared. */
    boolean prepared;

    Instant preparedAt = Instant.EPOCH;
  }

  SimCommands(SimKafkaCluster cluster, boolean pods) {
    this.cluster = cluster;
    this.random = cluster.random;
    this.mayFail = !cluster.faults.calm() && random.oneIn(2);
    cluster.nodes.forEach(_ -> hosts.add(new Host()));
    if (pods) {
      steps.add(REPLACE_POD);
    } else {
      steps.addAll(List.of(MaintenanceStep.values()));
      steps.remove(REPLACE_POD);
      steps.remove(MaintenanceStep.REBOOT); // HostSimulation covers reboots.
      steps.removeAll(random.oneIn(3) ? List.of(STOP, WHILE_STOPPED, START) : List.of(RESTART));
      boolean noHooks = random.oneIn(3);
      steps.removeIf(
          step ->
              step == ROLLBACK ? random.oneIn(2) : step.isHook() && (noHooks || random.oneIn(4)));
    }
  }

  boolean hasPods() {
    return steps.contains(REPLACE_POD);
  }

  void heal() {
    mayFail = false;
  }

  boolean isRollingBack() {
    return hosts.stream().anyMatch(host -> host.rollbackBegan);
  }

  void onNewRoll() {
    for (Host host : hosts) {
      host.hooks.clear();
      host.rollbackBegan = false;
      host.rolledBack = false;
      host.prepared = false;
    }
  }

  void onRollerCrashed() {
    if (hasPods() || random.oneIn(2)) {
      hosts.forEach(host -> host.result = host.result.or(() -> Optional.of(new StepResult.Lost())));
    }
  }

  /** Returns the result of a command, or empty while it runs. */
  Optional<StepResult> poll(SimNode node, MaintenanceStep step, Instant since) {
    Host host = hosts.get(node.id);
    return host.command.equals(step + " " + since)
        ? host.result
        : Optional.of(new StepResult.Lost());
  }

  /**
   * Starts a command.
   *
   * @param wasActive whether the roller saw the node serve before it began this restart
   */
  void start(SimNode node, MaintenanceStep step, Instant since, boolean wasActive) {
    Host host = hosts.get(node.id);
    checkOrder(node, host, step);
    if (step == WHILE_STOPPED) {
      node.hookBeganAt = cluster.time.now();
    }
    String command = step + " " + since;
    host.command = command;
    host.result = Optional.empty();
    host.prepared = false;
    boolean fails = mayFail && random.oneIn(15);
    if (!fails || random.oneIn(2)) {
      takeEffect(node, host, step, wasActive);
    }
    cluster.time.schedule(
        random.durationMs(5_000, step.isHook() && random.oneIn(8) ? 240_000 : 12_000),
        () -> {
          if (host.command.equals(command) && host.result.isEmpty()) {
            end(host, step, fails);
          }
        });
  }

  private void takeEffect(SimNode node, Host host, MaintenanceStep step, boolean wasActive) {
    switch (step) {
      case ROLLBACK -> cluster.revertFiles(node);
      case STOP -> cluster.stopForRoll(node, wasActive);
      case RESTART, REPLACE_POD -> cluster.restartForRoll(node, wasActive);
      case START -> cluster.startIfDown(node);
      case WHILE_STOPPED -> {
        if (random.oneIn(4)) {
          cluster.startIfDown(node);
          host.hooks.add(step);
        }
      }
      default -> {}
    }
  }

  private void end(Host host, MaintenanceStep step, boolean fails) {
    host.result =
        Optional.of(fails ? new StepResult.Failed("injected failure") : new StepResult.Succeeded());

    if (fails) {
      return;
    }
    host.rolledBack |= step == ROLLBACK;
    host.prepared = step == BEFORE_STOP;
    host.preparedAt = cluster.time.now();
    if (step == AFTER_READY) {
      host.hooks.clear();
    } else if (step.isHook()) {
      host.hooks.add(step);
    }
  }

  private void checkOrder(SimNode node, Host host, MaintenanceStep step) {
    RollInvariant.ONE_COMMAND_AT_A_TIME.require(
        host.result.isPresent(), () -> step + " began during " + host.command + " on " + node);
    if (step == ROLLBACK) {
      RollInvariant.ROLLBACK_RUNS_ONCE.require(!host.rolledBack, () -> "rolled back " + node);
      RollInvariant.NO_BLAME_FOR_OTHER_NODES_TROUBLE.require(
          !cluster.hasOnlyBackgroundTrouble || cluster.hadLongStall, () -> "rolled back " + node);
      RollInvariant.HEALTHY_ROLL_NEVER_HALTS.require(
          !cluster.faults.calm()
              || cluster.hasLatentFault
              || cluster.hasBadChange
              || cluster.hadLongStall,
          () -> "rolled back " + node);
      host.rollbackBegan = true;
      return;
    }
    boolean stopsHealthyNode = step.stopsNode() && node.isServing() && !host.rollbackBegan;
    RollInvariant.ROLLBACK_ONLY_RESTORES.require(
        !isRollingBack()
            || !(step == BEFORE_STOP
                || stopsHealthyNode
                || (host.rollbackBegan && (step == WHILE_STOPPED || !host.rolledBack))),
        () -> step + " on " + node);
    boolean settled =
        node.stateChangedAt.plus(SimObserver.MAX_TORN_DURATION).isBefore(cluster.time.now());
    boolean inOrder =
        switch (step) {
          case BEFORE_STOP ->
              !host.prepared
                  || host.preparedAt.plus(RestartSteps.HOOK_VALIDITY).isBefore(cluster.time.now());
          case STOP, RESTART, REPLACE_POD ->
              host.rollbackBegan
                  || !steps.contains(BEFORE_STOP)
                  || host.hooks.contains(BEFORE_STOP);
          case WHILE_STOPPED, START -> node.state == State.DOWN || !settled;
          case AFTER_READY -> node.isServing() || !settled;
          default -> false;
        };
    RollInvariant.STEPS_RUN_IN_ORDER.require(
        inOrder, () -> step + " on " + node + " after " + host.hooks);
  }

  /** The restart that a beforeStop hook prepared is over, so a repair runs the hook again. */
  void onRestartedByItself(int nodeId) {
    hosts.get(nodeId).prepared = false;
  }

  /** Checks that a roll which has finished leaves no restart without its last hook. */
  void checkComplete() {
    for (SimNode node : cluster.nodes) {
      Host host = hosts.get(node.id);
      RollInvariant.STEPS_RUN_IN_ORDER.require(
          host.result.isPresent() && (host.hooks.isEmpty() || !steps.contains(AFTER_READY)),
          () -> "done with " + node + " after " + host.hooks);
    }
    RollInvariant.ROLLBACK_ONLY_RESTORES.require(!isRollingBack(), () -> "done after a rollback");
  }
}
