// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodNodeMapping.NodeIdSource;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.platform.CommandPlatform.Commands;
import dev.sluice.roller.runtime.platform.CommandTemplate;
import dev.sluice.roller.runtime.platform.StepCommand;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The {@code platform} section of a roll configuration. */
record PlatformSection(Optional<Command> command, Optional<Kubernetes> kubernetes) {

  PlatformConfig toConfig() {
    return command
        .flatMap(Command::toConfig)
        .or(() -> kubernetes.flatMap(Kubernetes::toConfig))
        .orElseGet(PlatformConfig.None::new);
  }

  record Command(
      ConfigNode node,
      Optional<Arguments> restart,
      Optional<Arguments> stop,
      Optional<Arguments> start,
      Optional<Arguments> reboot,
      Optional<Arguments> status,
      Optional<Arguments> revision,
      Optional<Arguments> log,
      Duration statusTimeout,
      Duration restartTimeout,
      Hooks hooks) {

    Optional<PlatformConfig> toConfig() {
      if (hooks.whileStopped.isPresent() && !node.has("stop")) {
        node.child("hooks")
            .error("whileStopped", "requires stop and start commands instead of restart");
      }
      var startOrRestart = start.or(() -> restart);
      if (startOrRestart.isEmpty() || status.isEmpty()) {
        return Optional.empty();
      }
      return Optional.of(
          new PlatformConfig.Command(
              new Commands(
                  stop.map(Arguments::toConfig),
                  startOrRestart.get().toConfig(),
                  status.get().toConfig(),
                  revision.map(Arguments::toConfig),
                  log.map(Arguments::toConfig),
                  statusTimeout,
                  restartTimeout,
                  hooks.toConfig()),
              reboot.map(Arguments::toConfig)));
    }
  }

  /** A command as the file gives it: a program and its arguments. */
  record Arguments(List<String> words) {
    Arguments {
      var _ = new CommandTemplate(words); // Rejects a blank program, which the binder then reports.
    }

    CommandTemplate toConfig() {
      return new CommandTemplate(words);
    }
  }

  record Hooks(
      Optional<Hook> beforeStop,
      Optional<Hook> whileStopped,
      Optional<Hook> afterReady,
      Optional<Hook> rollback) {

    Map<MaintenanceStep, StepCommand> toConfig() {
      var hooks = new EnumMap<MaintenanceStep, StepCommand>(MaintenanceStep.class);
      beforeStop.ifPresent(hook -> hooks.put(MaintenanceStep.BEFORE_STOP, hook.toConfig()));
      whileStopped.ifPresent(hook -> hooks.put(MaintenanceStep.WHILE_STOPPED, hook.toConfig()));
      afterReady.ifPresent(hook -> hooks.put(MaintenanceStep.AFTER_READY, hook.toConfig()));
      rollback.ifPresent(hook -> hooks.put(MaintenanceStep.ROLLBACK, hook.toConfig()));
      return hooks;
    }
  }

  record Hook(Arguments command, Duration timeout) {

    StepCommand toConfig() {
      return new StepCommand(command.toConfig(), timeout);
    }
  }

  record Kubernetes(
      Optional<String> context,
      Optional<String> namespace,
      Optional<String> strimzi,
      List<Pods> pods,
      String container,
      RestartMethod action,
      Optional<Location> configuration) {

    Optional<PlatformConfig> toConfig() {
      var selections =
          strimzi.isPresent()
              ? List.of(PodNodeMapping.strimzi(strimzi.get()))
              : pods.stream().filter(Pods::isComplete).map(Pods::toConfig).toList();
      if (selections.isEmpty()) {
        return Optional.empty();
      }
      var location =
          configuration
              .flatMap(Location::toConfig)
              .or(() -> strimzi.map(_ -> ConfigLocation.STRIMZI));
      return Optional.of(
          new PlatformConfig.Kubernetes(
              new PodRollSettings(context, namespace, selections, container, action, location)));
    }
  }

  record Pods(
      Map<String, String> labels,
      Set<NodeRole> roles,
      Optional<String> nodeIdLabel,
      Optional<String> nodeIdAnnotation,
      int nodeIdOffset) {

    /** The schema has reported an incomplete selector. */
    boolean isComplete() {
      return !labels.isEmpty() && !roles.isEmpty();
    }

    PodNodeMapping toConfig() {
      var nodeId =
          nodeIdLabel
              .<NodeIdSource>map(NodeIdSource.Label::new)
              .or(() -> nodeIdAnnotation.map(NodeIdSource.Annotation::new))
              .orElseGet(() -> new NodeIdSource.Ordinal(nodeIdOffset));
      return new PodNodeMapping(new TreeMap<>(labels), roles, nodeId);
    }
  }

  record Location(Optional<String> configMap, Optional<String> secret, String key) {

    Optional<ConfigLocation> toConfig() {
      return secret
          .or(() -> configMap)
          .map(name -> new ConfigLocation(secret.isPresent(), name, key));
    }
  }
}
