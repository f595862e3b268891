package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.planner.config.ConfigApprovals;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.Exemption;
import dev.sluice.planner.policy.MaintenanceWindow;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.policy.RollTimeouts;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Parses the {@code policy} section of a roll configuration. */
final class RollPolicyConfigParser {

  private static final Duration MAX_WINDOW_DURATION = Duration.ofDays(1);

  private final ConfigTreeNode policy;

  RollPolicyConfigParser(ConfigTreeNode policy) {
    this.policy = policy;
  }

  RollPolicy parse(Set<Integer> skippedNodeIds) {
    var defaults = RollPolicy.DEFAULT;
    return new RollPolicy(
        parseTimeouts(),
        policy.getInt("maxParallel").orElse(defaults.maxParallel()),
        policy.getInt("minIsrMargin").orElse(defaults.minIsrMargin()),
        policy.getBoolean("continueWithNodesDown").orElse(defaults.continueWithNodesDown()),
        policy.getBoolean("forbidOutages").orElse(defaults.forbidOutages()),
        skippedNodeIds,
        parseExemptions(),
        parseMaintenanceWindows(),
        ConfigApprovals.NONE,
        Optional.empty());
  }

  private RollTimeouts parseTimeouts() {
    var defaults = RollTimeouts.DEFAULT;
    return new RollTimeouts(
        duration("observationTimeout", defaults.observationTimeout()),
        duration("startupTimeout", defaults.startupTimeout()),
        duration("minReadyTime", defaults.minReadyTime()),
        duration("restartProgressTimeout", defaults.restartProgressTimeout()),
        duration("blockedTimeout", defaults.blockedTimeout()));
  }

  private Duration duration(String key, Duration defaultValue) {
    return policy.getDuration(key).orElse(defaultValue);
  }

  private Set<Exemption> parseExemptions() {
    var exemptions = new HashSet<Exemption>();
    for (var exemption : policy.children("exemptions")) {
      var rule =
          exemption
              .getString("rule")
              .flatMap(
                  text ->
                      Arrays.stream(SafetyRule.values())
                          .filter(candidate -> label(candidate).equals(text))
                          .findFirst());
      if (exemption.getInt("node").isPresent() && rule.isPresent()) {
        exemptions.add(new Exemption(exemption.getInt("node").get(), rule.get()));
      }
    }
    return exemptions;
  }

  private static String label(SafetyRule rule) {
    return rule.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private List<MaintenanceWindow> parseMaintenanceWindows() {
    return policy.children("maintenanceWindows").stream()
        .flatMap(RollPolicyConfigParser::parseWindow)
        .toList();
  }

  private static Stream<MaintenanceWindow> parseWindow(ConfigTreeNode window) {
    var start = window.getString("start").map(LocalTime::parse);
    var duration = window.getDuration("duration");
    var zone = parseZone(window);
    if (duration.filter(l -> l.compareTo(MAX_WINDOW_DURATION) > 0).isPresent()) {
      window.error("duration", "must be at most 24h, but is " + window.displayValue("duration"));
      return Stream.empty();
    }
    if (start.isEmpty() || duration.isEmpty() || zone.isEmpty()) {
      return Stream.empty();
    }
    var days =
        window.getStringList("days").map(RollPolicyConfigParser::parseDays).orElse(everyDay());
    return days.isEmpty()
        ? Stream.empty()
        : Stream.of(new MaintenanceWindow(days, start.get(), duration.get(), zone.get()));
  }

  private static Optional<ZoneId> parseZone(ConfigTreeNode window) {
    try {
      return Optional.of(ZoneId.of(window.getString("zone").orElse("UTC")));
    } catch (DateTimeException _) {
      window.error(
          "zone",
          "must be a time zone such as Europe/Berlin, but is " + window.displayValue("zone"));
      return Optional.empty();
    }
  }

  private static Set<DayOfWeek> everyDay() {
    return EnumSet.allOf(DayOfWeek.class);
  }

  private static Set<DayOfWeek> parseDays(List<String> names) {
    var days = EnumSet.noneOf(DayOfWeek.class);
    for (var day : DayOfWeek.values()) {
      if (names.contains(day.name().toLowerCase(Locale.ROOT))) {
        days.add(day);
      }
    }
    return days;
  }
}
