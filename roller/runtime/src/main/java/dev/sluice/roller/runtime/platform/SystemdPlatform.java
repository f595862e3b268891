// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages nodes that run as systemd units, over SSH.
 *
 * <p>The script {@code systemd-host.sh} answers every question about a host. Stops, starts and
 * hooks are ordinary commands, which a {@link CommandPlatform} runs. They do not use the shared
 * login, because they must outlive the roller.
 */
public final class SystemdPlatform implements Platform {

  private static final String LOG_PREFIX = "log=";

  /**
   * What systemd logs when it refuses to start a unit that has reached its start limit. The unit's
   * Result property does not show this, because it keeps the earlier failure.
   */
  private static final String START_LIMIT_HIT = "Start request repeated too quickly";

  private static final String SCRIPT = loadScript();
  private static final Logger LOG = LoggerFactory.getLogger(SystemdPlatform.class);

  private final SystemdUnit unit;
  private final CommandPlatform commandPlatform;
  private final SharedSshLogins logins;
  private final Duration timeout;
  private final DetachedProcesses detached = new DetachedProcesses();

  /** The arguments of the script's function {@code preflight}. */
  private final List<String> needs = new ArrayList<>();

  /** Creates the platform for a unit, whose stop and start commands must be among the commands. */
  public SystemdPlatform(
      SystemdUnit unit,
      CommandPlatform.Commands commands,
      SortedMap<Integer, Map<String, String>> variables,
      Path stateDir,
      SharedSshLogins logins) {
    this.logins = logins;
    this.unit = unit;
    this.commandPlatform = new CommandPlatform(commands, variables, stateDir);
    this.timeout = commands.statusTimeout();
    for (var step : commands.optionalSteps().entrySet()) {
      boolean isRemote = step.getValue().template().isRemote();
      if (step.getKey() == MaintenanceStep.REBOOT) {
        needs.add(isRemote ? "reboot" : "boot");
      } else if (isRemote) {
        needs.add("hook");
      }
    }
  }

  @Override
  public String name() {
    return commandPlatform.nameWithHooks(unit.describe());
  }

  @Override
  public void verify(List<RollNode> nodes, Set<Integer> skippedIds)
      throws IOException, InterruptedException {
    SortedMap<Integer, Map<String, String>> answersByNode = new ConcurrentSkipListMap<>();
    commandPlatform.verify(
        nodes,
        skippedIds,
        node -> {
          // Do not yet require proof that a stopped node has no process. That proof counts the
          // Kafka processes of the other nodes on its host, whose status may not have been read.
          StatusCommandOutput status = readStatus(node, /* needsProofOfStop= */ false);
          if (!skippedIds.contains(node.id())) {
            answersByNode.put(
                node.id(), StatusCommandOutput.parsePairs(ask(node, "preflight", needs)));
          }
          return status;
        });
    for (RollNode node : nodes) {
      if (answersByNode.containsKey(node.id())) {
        checkHost(node, answersByNode.get(node.id()));
      }
    }
    List<String> ttyExemptions = describeDenied(answersByNode, "tty");
    if (!ttyExemptions.isEmpty()) {
      throw new IOException(
          "sudo refuses to run without a terminal, which Sluice's SSH sessions lack. Add to sudoers:\n  "
              + String.join("\n  ", ttyExemptions));
    }
    List<String> required = describeDenied(answersByNode, "stop", "start", "reboot");
    List<String> optional = describeDenied(answersByNode, "journal");
    if (!optional.isEmpty()) {
      LOG.warn(
          "The SSH user is not allowed to read systemd's journal, so Sluice cannot show Kafka's error if a node fails. Allow in sudoers: {}",
          String.join("; ", optional));
    }
    if (!required.isEmpty()) {
      throw new IOException(
          "The SSH user lacks sudo rights that this roll needs. Allow these commands in sudoers, with NOPASSWD:\n  "
              + String.join("\n  ", required));
    }
  }

  /** Fails if the answers of {@code preflight} show that the node cannot be rolled. */
  private void checkHost(RollNode node, Map<String, String> answers) throws IOException {
    String host = expand("{host}", node);
    String actualId = answers.get("nodeId");
    if (actualId != null && !actualId.equals(Integer.toString(node.id()))) {
      throw new IOException(
          "Sluice would stop the wrong process, because the unit %s on %s runs node %s, not node %d. Check --systemd-unit and --controller-systemd-unit, and the node's host."
              .formatted(expand(unit.nameFor(node), node), host, actualId, node.id()));
    }
    // A job that hangs at every boot would leave the host's nodes stopped after the reboot.
    if (answers.containsKey("jobs")) {
      throw new IOException(
          "The host of node %d has not finished booting (running jobs: %s), and with --reboot, Sluice starts no node on such a host. Wait, or fix the job that 'systemctl list-jobs' shows there."
              .formatted(node.id(), answers.get("jobs")));
    }
    if (answers.containsKey("hookLock")) {
      throw new IOException(
          "No hook could run for node %d on %s, because %s. A hook needs flock, timeout, and a lock file in the SSH user's home directory."
              .formatted(node.id(), host, answers.get("hookLock")));
    }
    if (detached.isAmbiguous(node.id())) {
      throw new IOException(
          "Sluice could not tell when node %d has stopped, because its unit detaches, and %s has other Kafka processes outside any unit. Let the unit run its container in the foreground."
              .formatted(node.id(), host));
    }
  }

  /** Returns each denied command once, with the nodes on which it is denied. */
  private static List<String> describeDenied(
      SortedMap<Integer, Map<String, String>> answersByNode, String... keys) {
    Map<String, List<Integer>> nodeIdsByCommand = new LinkedHashMap<>();
    for (var node : answersByNode.entrySet()) {
      for (String key : keys) {
        String command = node.getValue().get(key);
        if (command != null) {
          nodeIdsByCommand.computeIfAbsent(command, _ -> new ArrayList<>()).add(node.getKey());
        }
      }
    }
    List<String> lines = new ArrayList<>();
    nodeIdsByCommand.forEach(
        (command, ids) -> lines.add(command + " (" + PlannerMessageFormat.nodes(ids) + ")"));
    return lines;
  }

  @Override
  public Optional<String> hostOf(RollNode node) {
    return commandPlatform.hostOf(node);
  }

  @Override
  public PlatformStatus status(RollNode node) throws IOException, InterruptedException {
    return commandPlatform.status(node, known -> readStatus(known, /* needsProofOfStop= */ true));
  }

  private StatusCommandOutput readStatus(RollNode node, boolean needsProofOfStop)
      throws IOException, InterruptedException {
    List<String> command = command(node, "status", List.of());
    CommandResult result = run(command, CommandResult.MAX_OUTPUT_BYTES);
    StatusCommandOutput status = StatusCommandOutput.of(command, result);
    Map<String, String> fields = StatusCommandOutput.parsePairs(result.output());
    detached.record(node.id(), fields);
    if (needsProofOfStop && detached.mayOutliveUnit(node.id(), fields)) {
      throw new IOException(
          "its unit is stopped, but a Kafka process still runs outside the unit; start the unit if that process is the node, and otherwise stop the process");
    }
    return status;
  }

  @Override
  public boolean inspectsHosts() {
    return true;
  }

  @Override
  public HostInspection inspect(RollNode node, Optional<String> lastFile, Set<String> services)
      throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of(lastFile.orElse("")));
    arguments.addAll(services);
    List<String> command = command(node, "inspect", arguments);
    return InspectionOutput.parse(command, run(command, InspectionOutput.MAX_BYTES));
  }

  @Override
  public Optional<ProcessExit> exitOf(RollNode node, Instant processStartedAt) {
    return commandPlatform.exitOf(node, processStartedAt);
  }

  @Override
  public Map<String, String> storageIds(RollNode node, List<String> logDirs)
      throws IOException, InterruptedException {
    Map<String, String> idsByIndex =
        StatusCommandOutput.parsePairs(ask(node, "directory_ids", logDirs));
    Map<String, String> ids = new HashMap<>();
    for (int i = 0; i < logDirs.size(); i++) {
      String id = idsByIndex.getOrDefault(Integer.toString(i), "");
      if (!id.isEmpty()) {
        ids.put(logDirs.get(i), id);
      }
    }
    return ids;
  }

  /** Also follows links, and finds the directories on a tmpfs. */
  @Override
  public List<String> findTemporaryDirs(RollNode node, List<String> logDirs)
      throws IOException, InterruptedException {
    Map<String, String> byIndex =
        StatusCommandOutput.parsePairs(ask(node, "temporary_directories", logDirs));
    List<String> temporary = new ArrayList<>();
    for (int i = 0; i < logDirs.size(); i++) {
      if (byIndex.containsKey(Integer.toString(i))) {
        temporary.add(logDirs.get(i));
      }
    }
    return temporary;
  }

  @Override
  public Optional<String> explainMissingStorageId(String logDir) {
    return Optional.of(
        "the SSH user cannot read the directory ID that Kafka has written since 3.7 (allow '/usr/bin/cat %s/meta.properties' in sudoers)"
            .formatted(logDir));
  }

  @Override
  public List<String> logTail(RollNode node, int maxLines) {
    try {
      String output = ask(node, "log", List.of());
      String deniedCommand = StatusCommandOutput.parsePairs(output).get("journal");
      if (deniedCommand != null) {
        return List.of(
            "(The SSH user is not allowed to read systemd's journal. Allow '%s' in sudoers, or read Kafka's server.log.)"
                .formatted(deniedCommand));
      }
      List<String> lines = new ArrayList<>();
      for (String line : output.lines().toList()) {
        if (line.startsWith(LOG_PREFIX)) {
          lines.add(line.substring(LOG_PREFIX.length()));
        }
      }
      lines.add(
          "(These are the journal's last errors and lines. If Kafka logs to files, read server.log on %s.)"
              .formatted(expand("{host}", node)));
      if (output.contains(START_LIMIT_HIT)) {
        lines.add(
            "(The unit has reached its StartLimitBurst, so systemd may refuse to start it even after the error is fixed. Sluice resets that limit before a start if sudoers allows it. Otherwise, run 'systemctl reset-failed %s' on %s as root.)"
                .formatted(expand(unit.nameFor(node), node), expand("{host}", node)));
      }
      return lines.subList(Math.max(0, lines.size() - maxLines), lines.size());
    } catch (IOException e) {
      return List.of("(failed to read the log: " + e.getMessage() + ")");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  @Override
  public StepExecutor stepExecutor(List<RollNode> nodes) {
    return commandPlatform.stepExecutor(nodes);
  }

  @Override
  public HookCommands hookCommands(List<RollNode> nodes) {
    return commandPlatform.hookCommands(nodes);
  }

  @Override
  public Map<Integer, Map<MaintenanceStep, String>> hookDigests(List<RollNode> nodes, String salt) {
    return commandPlatform.hookDigests(nodes, salt);
  }

  @Override
  public Set<Integer> selectNodes(StepCommand condition, Collection<List<RollNode>> hosts)
      throws IOException, InterruptedException {
    return commandPlatform.selectNodes(condition, hosts);
  }

  /** Runs one function of the script on the node's host, and returns its output. */
  private String ask(RollNode node, String question, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> command = command(node, question, arguments);
    return run(command, CommandResult.MAX_OUTPUT_BYTES).outputOrThrow(command);
  }

  private CommandResult run(List<String> command, int maxOutputBytes)
      throws IOException, InterruptedException {
    return CommandResult.run(command, SCRIPT, maxOutputBytes, timeout).withoutLogin();
  }

  private List<String> command(RollNode node, String question, List<String> arguments)
      throws IOException, InterruptedException {
    String host = expand("{host}", node);
    var command = new ArrayList<>(commandPlatform.expand(unit.client(), node));
    command.addAll(logins.optionsFor(command, host, timeout));
    List<String> call =
        SystemdUnit.scriptCall(question, expand(unit.nameFor(node), node), arguments);
    command.addAll(List.of("--", host, CommandTemplate.toShellCommand(call)));
    return command;
  }

  private String expand(String text, RollNode node) throws IOException {
    return commandPlatform.expand(new CommandTemplate(List.of(text)), node).getFirst();
  }

  private static String loadScript() {
    try (InputStream in = SystemdPlatform.class.getResourceAsStream("systemd-host.sh")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
