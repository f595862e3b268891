// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.model.SaltedDigest;
import dev.sluice.roller.runtime.platform.CommandPreflightCheck.StatusReader;
import dev.sluice.roller.runtime.platform.Platform.ProcessExit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** Observes and restarts nodes by running the operator's commands. */
public final class CommandPlatform implements Platform {

  /** Where Linux shows the random ID of the current boot. */
  static final String BOOT_ID_FILE = "/proc/sys/kernel/random/boot_id";

  private static final String UNKNOWN_REVISION = "";

  /**
   * Far fewer than for a password, because every node can have hooks of its own. Must not change.
   */
  private static final int HOOK_DIGEST_ITERATIONS = 10_000;

  private final StateChangeTimes stateChangeTimes = new StateChangeTimes();
  private final ProcessExits exits = new ProcessExits();

  /** By node ID, the start time of the process that was last seen running. */
  private final Map<Integer, Instant> lastStartTimes = new ConcurrentHashMap<>();

  private final Commands commands;
  private final Path stateDir;
  private final SortedMap<Integer, Map<String, String>> variables;

  /**
   * Creates the platform.
   *
   * @param variables the placeholder values, by node ID
   * @param stateDir holds the output and results of the maintenance steps of this cluster
   */
  public CommandPlatform(
      Commands commands, SortedMap<Integer, Map<String, String>> variables, Path stateDir) {
    this.stateDir = stateDir;
    this.commands = commands;
    this.variables = variables;
  }

  /**
   * The commands that manage a node.
   *
   * @param stop must return once the node has stopped; absent if one command restarts the node
   * @param start starts the node, or restarts it if there is no stop command
   * @param status prints the format described in {@link StatusCommandOutput}
   * @param revision prints {@code running=...} and {@code desired=...}; if absent, revisions are
   *     not compared
   * @param log prints the tail of the node's log
   * @param statusTimeout the timeout of the status, revision and log commands
   * @param restartTimeout the timeout of each stop, start or restart command; must allow for a
   *     controlled shutdown
   * @param optionalSteps the hooks, and the reboot command if the roll reboots hosts
   */
  public record Commands(
      Optional<CommandTemplate> stop,
      CommandTemplate start,
      CommandTemplate status,
      Optional<CommandTemplate> revision,
      Optional<CommandTemplate> log,
      Duration statusTimeout,
      Duration restartTimeout,
      Map<MaintenanceStep, StepCommand> optionalSteps) {
    public Commands {
      optionalSteps = Map.copyOf(optionalSteps);
    }

    /** Returns a copy that reboots each host, which has {@code restartTimeout} to come back. */
    public Commands withReboot(CommandTemplate reboot) {
      Map<MaintenanceStep, StepCommand> steps = new HashMap<>(optionalSteps);
      steps.put(MaintenanceStep.REBOOT, new StepCommand(reboot, restartTimeout));
      return new Commands(stop, start, status, revision, log, statusTimeout, restartTimeout, steps);
    }

    Optional<StepCommand> reboot() {
      return Optional.ofNullable(optionalSteps.get(MaintenanceStep.REBOOT));
    }
  }

  /**
   * Finds two nodes whose restart or status commands are identical, which indicates a missing
   * placeholder.
   *
   * @return a message naming the nodes and the command, or empty if all commands are distinct
   */
  public static Optional<String> findSharedCommand(
      Commands commands, List<RollNode> nodes, Map<Integer, Map<String, String>> variables) {
    for (CommandTemplate template :
        List.of(commands.stop().orElse(commands.start()), commands.start(), commands.status())) {
      Map<List<String>, Integer> nodeByCommand = new HashMap<>();
      for (RollNode node : nodes) {
        try {
          List<String> command = template.expand(node, variables.getOrDefault(node.id(), Map.of()));
          Integer otherNodeId = nodeByCommand.putIfAbsent(command, node.id());
          if (otherNodeId != null && template.isRemote()) {
            return Optional.of(
                "nodes %d and %d have the same host and unit".formatted(otherNodeId, node.id()));
          }
          if (otherNodeId != null) {
            return Optional.of(
                "nodes %d and %d share the command '%s' and its arguments"
                    .formatted(otherNodeId, node.id(), command.getFirst()));
          }
        } catch (IllegalArgumentException _) {
          // An undefined placeholder is reported when the command is run.
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the placeholders in all commands, including hooks, that have no value for a node. */
  public static List<String> findUndefinedPlaceholders(
      Commands commands, RollNode node, Map<Integer, Map<String, String>> variables) {
    Map<String, String> values = node.variables(variables.getOrDefault(node.id(), Map.of()));
    List<CommandTemplate> templates = new ArrayList<>(List.of(commands.start(), commands.status()));
    commands.stop().ifPresent(templates::add);
    commands.revision().ifPresent(templates::add);
    commands.log().ifPresent(templates::add);
    commands.optionalSteps().values().forEach(hook -> templates.add(hook.template()));
    return templates.stream()
        .flatMap(template -> template.placeholders(node))
        .filter(name -> !values.containsKey(name))
        .sorted()
        .toList();
  }

  @Override
  public String name() {
    return nameWithHooks(
        commands.stop().isPresent() ? "stop and start commands" : "a restart command");
  }

  String nameWithHooks(String method) {
    List<String> hooks =
        commands.optionalSteps().keySet().stream()
            .sorted()
            .map(MaintenanceStep::description)
            .toList();
    return "using %s (%s)"
        .formatted(method, hooks.isEmpty() ? "no hooks" : String.join(", ", hooks));
  }

  @Override
  public void verify(List<RollNode> nodes, Set<Integer> skippedIds)
      throws IOException, InterruptedException {
    verify(nodes, skippedIds, this::runStatusCommand);
  }

  void verify(List<RollNode> nodes, Set<Integer> skippedIds, StatusReader reader)
      throws IOException, InterruptedException {
    SortedMap<Integer, Optional<String>> bootIds = new ConcurrentSkipListMap<>();
    CommandPreflightCheck.run(
        nodes,
        skippedIds,
        node -> {
          StatusCommandOutput status = reader.read(node);
          stateChangeTimes.update(node.id(), status, Instant.now());
          if (!skippedIds.contains(node.id())) {
            bootIds.put(node.id(), status.bootId());
          }
          return status;
        });
    if (commands.reboot().isPresent()) {
      checkBootIds(bootIds);
    }
  }

  /**
   * A reboot needs each host's boot ID, and must not take down the machine on which Sluice runs.
   */
  private static void checkBootIds(SortedMap<Integer, Optional<String>> bootIds)
      throws IOException {
    Optional<String> ownBootId = Optional.empty();
    if (Files.isReadable(Path.of(BOOT_ID_FILE))) {
      ownBootId = Optional.of(Files.readAllLines(Path.of(BOOT_ID_FILE)).getFirst());
    }
    List<Integer> localIds = new ArrayList<>();
    for (var node : bootIds.entrySet()) {
      if (node.getValue().isEmpty()) {
        throw new IOException(
            "--reboot needs a status command that prints bootId= with the content of %s, but it printed none for node %d."
                .formatted(BOOT_ID_FILE, node.getKey()));
      }
      if (node.getValue().equals(ownBootId)) {
        localIds.add(node.getKey());
      }
    }
    if (!localIds.isEmpty()) {
      throw new IOException(
          "Sluice runs on the host of %s, and cannot reboot its own machine. Run it on a machine without Kafka nodes, or select only the nodes of other hosts with --node."
              .formatted(PlannerMessageFormat.nodes(localIds)));
    }
  }

  @Override
  public Optional<String> hostOf(RollNode node) {
    return Optional.ofNullable(
        node.variables(variables.getOrDefault(node.id(), Map.of())).get("host"));
  }

  @Override
  public PlatformStatus status(RollNode node) throws IOException, InterruptedException {
    return status(node, this::runStatusCommand);
  }

  PlatformStatus status(RollNode node, StatusReader reader)
      throws IOException, InterruptedException {
    // Look this up before the command runs. A concurrent call may see a newer process meanwhile,
    // and an exit that this call reports must not be attributed to that process.
    Optional<Instant> lastStart = Optional.ofNullable(lastStartTimes.get(node.id()));
    StatusCommandOutput status = reader.read(node);
    trackProcess(node, status, lastStart);
    Instant localSince = stateChangeTimes.update(node.id(), status, Instant.now());

    Map<String, String> revision = readRevisions(node);
    return new PlatformStatus(
        status.processState(),
        status.since(),
        status.ready(),
        status.reason(),
        revision.getOrDefault("running", UNKNOWN_REVISION),
        revision.getOrDefault("desired", UNKNOWN_REVISION),
        List.of(),
        Optional.empty(),
        localSince,
        status.recoveryCpuTime(),
        status.bootId(),
        status.unit(),
        Optional.empty());
  }

  /** Returns the output of the revision command, or an empty map if there is no such command. */
  private Map<String, String> readRevisions(RollNode node)
      throws IOException, InterruptedException {
    if (commands.revision().isEmpty()) {
      return Map.of();
    }
    var revisions = StatusCommandOutput.parsePairs(run(commands.revision().get(), node));
    if (!revisions.containsKey("desired") || !revisions.containsKey("running")) {
      throw new IOException(
          "the revision command must print running=... and desired=..., but printed " + revisions);
    }
    return revisions;
  }

  /**
   * Remembers the start time of a running process, and how the previous process has exited.
   *
   * @param lastStart the start time of the process that was last seen running
   */
  private void trackProcess(
      RollNode node, StatusCommandOutput status, Optional<Instant> lastStart) {
    if (status.processState() == ProcessState.STOPPING) {
      return;
    }
    boolean running = status.processState() == ProcessState.RUNNING;
    if (running) {
      lastStartTimes.put(node.id(), status.since());
    }
    if (status.lastExit().isEmpty()) {
      return;
    }
    StatusCommandOutput.LastExit lastExit = status.lastExit().get();
    // Unless the status says which process has exited, assume the process last seen running.
    Optional<Instant> startedAt = lastExit.processStartedAt().or(() -> lastStart);
    if (startedAt.isEmpty()) {
      return;
    }
    boolean stillRunning = running && startedAt.get().equals(status.since());
    if (!stillRunning) {
      exits.record(node.id(), startedAt.get(), lastExit.exit());
    }
  }

  @Override
  public Optional<ProcessExit> exitOf(RollNode node, Instant processStartedAt) {
    return exits.find(node.id(), processStartedAt);
  }

  @Override
  public Map<String, String> storageIds(RollNode node, List<String> logDirs)
      throws IOException, InterruptedException {
    Map<String, String> ids = new HashMap<>();
    runStatusCommand(node).storageId().ifPresent(id -> logDirs.forEach(dir -> ids.put(dir, id)));
    return ids;
  }

  @Override
  public StepExecutor stepExecutor(List<RollNode> nodes) {

    Map<MaintenanceStep, StepCommand> steps = new TreeMap<>(commands.optionalSteps());
    Duration timeout = commands.restartTimeout();
    if (commands.stop().isPresent()) {
      steps.put(MaintenanceStep.STOP, new StepCommand(commands.stop().get(), timeout));
      steps.put(MaintenanceStep.START, new StepCommand(commands.start(), timeout));
    } else {
      steps.put(MaintenanceStep.RESTART, new StepCommand(commands.start(), timeout));
    }
    return new CommandStepExecutor(
        steps, (template, id) -> expandForNode(template, id, nodes), stateDir, Clock.systemUTC());
  }

  @Override
  public HookCommands hookCommands(List<RollNode> nodes) {
    Map<MaintenanceStep, Map<Integer, Integer>> commandIds = new HashMap<>();
    for (var hook : commands.optionalSteps().entrySet()) {
      Map<Integer, Integer> firstIdByNode = new HashMap<>();
      for (List<RollNode> same : groupByCommand(hook.getValue().template(), nodes)) {
        same.forEach(node -> firstIdByNode.put(node.id(), same.getFirst().id()));
      }
      commandIds.put(hook.getKey(), firstIdByNode);
    }
    return new HookCommands(commandIds);
  }

  @Override
  public Map<Integer, Map<MaintenanceStep, String>> hookDigests(List<RollNode> nodes, String salt) {
    Map<String, String> digestsByScript = new HashMap<>();
    Map<Integer, Map<MaintenanceStep, String>> digestsByNode = new HashMap<>();
    for (RollNode node : nodes) {
      Map<MaintenanceStep, String> digests = new TreeMap<>();
      for (MaintenanceStep step : HookCommands.DIGESTED_STEPS) {
        StepCommand command = commands.optionalSteps().get(step);
        if (command == null) {
          digests.put(step, HookCommands.NO_COMMAND);
        } else if (step == MaintenanceStep.REBOOT) {
          digests.put(step, "reboot"); // Any reboot command counts as the same hook.
        } else {
          String script =
              command.template().identifyScript(node, variables.getOrDefault(node.id(), Map.of()));
          digests.put(
              step,
              digestsByScript.computeIfAbsent(
                  script, _ -> SaltedDigest.of(script, salt, HOOK_DIGEST_ITERATIONS)));
        }
      }
      digestsByNode.put(node.id(), digests);
    }
    return digestsByNode;
  }

  /** Groups the nodes for which a template expands to the same command, if they share a host. */
  private Collection<List<RollNode>> groupByCommand(
      CommandTemplate template, List<RollNode> nodes) {
    Map<List<String>, List<RollNode>> groups = new LinkedHashMap<>();
    for (RollNode node : nodes) {
      List<String> command;
      try {
        command = template.expandScript(node, variables.getOrDefault(node.id(), Map.of()));
      } catch (IllegalArgumentException _) {
        command = List.of(); // An undefined placeholder is reported when the command is run.
      }
      groups.computeIfAbsent(command, _ -> new ArrayList<>()).add(node);
    }
    return groups.values();
  }

  @Override
  public Set<Integer> selectNodes(StepCommand condition, Collection<List<RollNode>> hosts)
      throws IOException, InterruptedException {
    List<OnlyIfCheck> checks = new ArrayList<>();
    for (List<RollNode> host : hosts) {
      for (List<RollNode> same : groupByCommand(condition.template(), host)) {
        List<Integer> nodeIds = same.stream().map(RollNode::id).toList();
        checks.add(
            new OnlyIfCheck(
                nodeIds, expand(condition.template(), same.getFirst()), condition.timeout()));
      }
    }
    return OnlyIfCheck.runAll(checks);
  }

  private List<String> expandForNode(CommandTemplate template, int nodeId, List<RollNode> nodes) {
    RollNode node = nodes.stream().filter(known -> known.id() == nodeId).findFirst().orElseThrow();
    return template.expand(node, variables.getOrDefault(nodeId, Map.of()));
  }

  @Override
  public List<String> logTail(RollNode node, int maxLines) {
    if (commands.log().isEmpty()) {
      return List.of();
    }
    try {
      return LogTail.of(run(commands.log().get(), node), maxLines);
    } catch (IOException e) {
      return List.of("(failed to read the log: " + e.getMessage() + ")");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  private StatusCommandOutput runStatusCommand(RollNode node)
      throws IOException, InterruptedException {
    List<String> command = expand(commands.status(), node);
    return StatusCommandOutput.of(command, CommandResult.run(command, commands.statusTimeout()));
  }

  private String run(CommandTemplate template, RollNode node)
      throws IOException, InterruptedException {
    List<String> command = expand(template, node);
    return CommandResult.run(command, commands.statusTimeout()).outputOrThrow(command);
  }

  List<String> expand(CommandTemplate template, RollNode node) throws IOException {
    try {
      return template.expand(node, variables.getOrDefault(node.id(), Map.of()));
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
