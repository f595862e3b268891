// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigReport;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.config.LoadedConfig;
import dev.sluice.roller.planner.config.RestartComparison;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.StoppedServices;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.HostReport;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.client.ParallelProbeRunner.PendingProbe;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.HostInspection;
import dev.sluice.roller.runtime.platform.Platform;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares the properties file that each node will start with, or has started with, with the values
 * from before the roll first changed the node, and reports on the node's unit.
 *
 * <p>A host is read once for the plan, again just before its batch, and at every observation from
 * which a stop, start or reboot can follow. Use only on the roll thread.
 */
final class HostMonitor {
  private final Platform platform;
  private final CheckObserver.ConfigRules rules;
  private final ParallelProbeRunner runner;
  private final RunningConfigMonitor configs;
  private final Map<Integer, Observed<HostInspection>> inspections = new HashMap<>();
  private final Map<Integer, PendingProbe<HostInspection>> probes = new HashMap<>();

  HostMonitor(
      Platform platform,
      CheckObserver.ConfigRules rules,
      RunningConfigMonitor.Reader reader,
      ParallelProbeRunner runner) {
    this.platform = platform;
    this.rules = rules;
    this.runner = runner;
    this.configs = new RunningConfigMonitor(reader, runner);
  }

  /** Begins the probes that are due. They run in the background until {@link #awaitRefresh}. */
  void startRefresh(
      Observation observation, RollHistory history, RollPolicy policy, Set<Integer> nextBatchIds) {
    for (RollNode node : observation.nodes()) {
      NodeHistory nodeHistory = history.forNode(node.id());
      NodeStatus status = observation.snapshot().node(node.id());
      boolean isNext = nextBatchIds.contains(node.id());
      boolean isChanging = isNext || nodeHistory.change().pending().isPresent();
      boolean isSelected = !policy.skippedNodes().contains(node.id());
      if (platform.inspectsHosts()) {
        if (isChanging || isSelected || nodeHistory.services().isPresent()) {
          configs.startRefresh(node, status, isChanging);
          startInspection(node, status, nodeHistory, isNext);
        }
      } else if (isChanging || nodeHistory.lastRestart().isPresent()) {
        configs.startRefresh(node, status, isChanging);
      }
    }
  }

  private void startInspection(
      RollNode node, NodeStatus status, NodeHistory history, boolean isNext) {
    int id = node.id();
    Steps steps = history.change().steps();
    if (status.platform() instanceof Missing<PlatformStatus>(String reason)) {
      inspections.put(id, Observed.missing(reason));
    } else if (!isNext
        && history.change().expectsDowntime()
        && steps.current() == MaintenanceStep.WHILE_STOPPED) {
      // A hook can take long, and what it has edited halfway through is of no use.
      inspections.put(
          id, Observed.missing("its host has not been read since the whileStopped hook"));
    } else if (isNext || !(inspections.get(id) instanceof Known<?>) || mayActOnHost(history)) {
      Optional<String> lastFile = baselineOf(history).flatMap(LoadedConfig::file);
      Set<String> services =
          history.services().<Set<String>>map(StoppedServices::names).orElse(Set.of());
      probes.put(
          id,
          runner.submit(
              "host of " + id,
              runner.newDeadlineNanos(),
              () -> platform.inspect(node, lastFile, services)));
    }
  }

  /**
   * Returns whether the node has steps left or has taken services down, so that its host must be
   * read at every observation. The beforeStop hook does not count, because the stop after it needs
   * a new batch, for which the host is read anyway.
   */
  private static boolean mayActOnHost(NodeHistory history) {
    Steps steps = history.change().steps();
    boolean hasSteps = !steps.isEmpty() && steps.current() != MaintenanceStep.BEFORE_STOP;
    return hasSteps || history.services().isPresent();
  }

  void awaitRefresh(ClusterSnapshot snapshot, Set<Integer> nextBatchIds)
      throws InterruptedException {
    configs.awaitRefresh(snapshot, nextBatchIds);
    for (var probe : probes.entrySet()) {
      inspections.put(probe.getKey(), probe.getValue().await());
    }
    probes.clear();
  }

  /** Returns the checks with the reports on the node's host and configuration. */
  NodeChecks addReports(NodeChecks checks, NodeStatus node, RollHistory history, Instant now) {
    NodeHistory nodeHistory = history.forNode(node.id());
    Observed<Optional<CurrentConfig>> running = configs.configOf(node.id(), now);
    Optional<CurrentConfig> current = running.toOptional().flatMap(config -> config);
    Observed<HostInspection> inspection = inspections.get(node.id());
    Optional<LoadedConfig> loaded = current.map(config -> toLoaded(config, inspection));

    Observed<HostReport> host = null;
    if (inspection != null) {
      host =
          inspection.map(
              found ->
                  new HostReport(found.unit(), checkFile(found.file(), nodeHistory, loaded, node)));
      if (running instanceof Missing<?>(String reason)
          && nodeHistory.change().unaccepted().isEmpty()) {
        host = Observed.missing(reason);
      }
    }
    return checks.withHostAndConfig(Optional.ofNullable(host), reportConfig(node, loaded, history));
  }

  private LoadedConfig toLoaded(
      CurrentConfig config, @Nullable Observed<HostInspection> inspection) {
    if (inspection instanceof Known<HostInspection>(var found, _)
        && found.file() instanceof HostInspection.Read file) {
      return LoadedConfig.forFile(config, file.path(), toDesired(file));
    }
    return LoadedConfig.ofOverridden(config);
  }

  private HostReport.FileCheck checkFile(
      HostInspection.StartupFile file,
      NodeHistory history,
      Optional<LoadedConfig> loaded,
      NodeStatus node) {
    Optional<LoadedConfig> inForce = loaded;
    if (history.change().unaccepted().isPresent()) {
      inForce =
          baselineOf(history).map(before -> loaded.map(before::withOverridesOf).orElse(before));
    }
    boolean wasRead = inForce.flatMap(LoadedConfig::file).isPresent();
    if (file instanceof HostInspection.Read read && wasRead) {
      return new HostReport.Compared(
          read.path(),
          RestartComparison.of(toDesired(read), inForce.orElseThrow(), rules.catalog()));
    }
    // Without a process, a path inside a container looks like a file that the host lacks.
    boolean runs = node.platform().toOptional().filter(PlatformStatus::isRunning).isPresent();
    if (file instanceof HostInspection.NotRead(var result)
        && (wasRead || runs || result instanceof HostReport.Unchecked)) {
      return result;
    }
    return HostReport.Unchecked.because("the values that the node ran with are unknown");
  }

  /** A desired configuration decides which dynamic configs are wanted, and has its own checks. */
  private ConfigReport reportConfig(
      NodeStatus node, Optional<LoadedConfig> loaded, RollHistory history) {
    NodeHistory nodeHistory = history.forNode(node.id());
    boolean hasRestarted =
        node.platform().toOptional().flatMap(nodeHistory::latestRestart).isPresent();
    boolean lacksDesiredConfig =
        node.configDiff() instanceof Known<ConfigDiff>(var diff, _) && !diff.compared();
    if (loaded.isEmpty() || !hasRestarted || !lacksDesiredConfig) {
      return new ConfigReport(loaded, List.of(), List.of());
    }
    return ConfigReport.afterRestart(
        loaded.get(),
        baselineOf(nodeHistory),
        history.managedConfigs().forNode(node.id()),
        rules.ignoredKeys(),
        rules.catalog());
  }

  private DesiredConfig toDesired(HostInspection.Read file) {
    Set<String> skippedKeys = new HashSet<>(rules.ignoredKeys());
    skippedKeys.addAll(file.overriddenKeys());
    return new DesiredConfig(file.values(), skippedKeys, Optional.empty());
  }

  private static Optional<LoadedConfig> baselineOf(NodeHistory history) {
    return history.change().unaccepted().flatMap(change -> change.baseline().config());
  }
}
