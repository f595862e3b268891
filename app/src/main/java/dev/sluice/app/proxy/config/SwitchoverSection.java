package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.switchover.proxy.config.BuiltInSwitchoverFilters;
import dev.sluice.switchover.proxy.config.SwitchoverTarget;
import java.util.Optional;

/** The {@code switchover} of a virtual cluster. */
record SwitchoverSection(ConfigNode to) {

  /** Returns empty after reporting an error. */
  Optional<SwitchoverTarget> toConfig() {
    return TargetSection.bind(to)
        .map(
            section ->
                new SwitchoverTarget(
                    section.bootstrapServers(),
                    section.tls(),
                    section.discoveryProperties(),
                    section.readLogins(),
                    section.clusterId(),
                    BuiltInSwitchoverFilters.INSTANCE,
                    Optional.empty()));
  }
}
