// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The {@code policy} section of a roll configuration, except for its timeouts. */
record PolicySection(
    int maxParallel,
    int minIsrMargin,
    boolean continueWithNodesDown,
    boolean forbidOutages,
    List<ExemptionSection> exemptions,
    List<Window> maintenanceWindows) {

  RollPolicy toConfig(RollTimeouts timeouts, Set<Integer> skippedNodes, VerifyPolicy verify) {
    return new RollPolicy(
        timeouts,
        maxParallel,
        minIsrMargin,
        continueWithNodesDown,
        forbidOutages,
        skippedNodes,
        exemptions.stream().map(e -> new Exemption(e.node, e.rule)).collect(Collectors.toSet()),
        maintenanceWindows.stream().flatMap(window -> window.toConfig().stream()).toList(),
        ConfigApprovals.NONE,
        Optional.empty(),
        verify);
  }

  record ExemptionSection(int node, SafetyRule rule) {}

  record Window(
      ConfigNode node, Set<DayOfWeek> days, LocalTime start, Duration duration, ZoneId zone) {

    Optional<MaintenanceWindow> toConfig() {
      if (duration.compareTo(Duration.ofDays(1)) > 0) {
        node.child("duration").reject("at most 24h");
        return Optional.empty();
      }
      var openDays = days.isEmpty() ? EnumSet.allOf(DayOfWeek.class) : days;
      return Optional.of(new MaintenanceWindow(openDays, start, duration, zone));
    }
  }
}
