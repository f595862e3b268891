package dev.sluice.app.configuration;

import dev.sluice.planner.Exemption;
import dev.sluice.planner.MaintenanceWindow;
import dev.sluice.planner.RestartEstimates;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.RollTimeouts;
import dev.sluice.planner.SafetyRule;
import dev.sluice.planner.config.ConfigApprovals;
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

  private static final Duration MOST = Duration.ofDays(1);

  private final ConfigNode policy;

  RollPolicyConfigParser(ConfigNode policy) {
    this.policy = policy;
  }

  RollPolicy bind(Set<Integer> held) {
    var standard = RollPolicy.DEFAULT;
    return new RollPolicy(
        patience(),
        policy.integer("maxParallel").orElse(standard.maxParallel()),
        policy.integer("margin").orElse(standard.margin()),
        policy.integer("maxRestarts").orElse(standard.maxRestarts()),
        policy.integer("maxReconfigurations").orElse(standard.maxReconfigurations()),
        policy.bool("curesDownServers").orElse(standard.curesDownServers()),
        held,
        exemptions(),
        windows(),
        new RestartEstimates(
            duration("expectedController", RestartEstimates.DEFAULT.controller()),
            duration("expectedBroker", RestartEstimates.DEFAULT.broker()),
            RestartEstimates.DEFAULT.reconfiguration()),
        ConfigApprovals.NONE);
  }

  private RollTimeouts patience() {
    var standard = RollTimeouts.DEFAULT;
    return new RollTimeouts(
        duration("readingAgeMax", standard.readingAgeMax()),
        duration("startGrace", standard.startGrace()),
        duration("recoveryStallMax", standard.recoveryStallMax()),
        duration("steadyHold", standard.steadyHold()),
        duration("returnBudget", standard.returnBudget()),
        duration("actionGrace", standard.actionGrace()),
        duration("changeSettles", standard.changeSettles()),
        duration("holdMax", standard.holdMax()));
  }

  private Duration duration(String key, Duration standard) {
    return policy.duration(key).orElse(standard);
  }

  private Set<Exemption> exemptions() {
    var exemptions = new HashSet<Exemption>();
    for (var each : policy.entries("exemptions")) {
      var rule =
          each.text("rule")
              .flatMap(
                  text ->
                      Arrays.stream(SafetyRule.values())
                          .filter(known -> label(known).equals(text))
                          .findFirst());
      if (each.integer("server").isPresent() && rule.isPresent()) {
        exemptions.add(new Exemption(each.integer("server").get(), rule.get()));
      }
    }
    return exemptions;
  }

  private static String label(SafetyRule rule) {
    return rule.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private List<MaintenanceWindow> windows() {
    return policy.entries("windows").stream().flatMap(RollPolicyConfigParser::window).toList();
  }

  private static Stream<MaintenanceWindow> window(ConfigNode window) {
    var from = window.text("from").map(LocalTime::parse);
    var length = window.duration("for");
    var zone = zone(window);
    if (length.filter(l -> l.compareTo(MOST) > 0).isPresent()) {
      window.error("for", "expected at most 24h, found " + window.shown("for"));
      return Stream.empty();
    }
    if (from.isEmpty() || length.isEmpty() || zone.isEmpty()) {
      return Stream.empty();
    }
    var days = window.texts("days").map(RollPolicyConfigParser::days).orElse(everyDay());
    return days.isEmpty()
        ? Stream.empty()
        : Stream.of(new MaintenanceWindow(days, from.get(), length.get(), zone.get()));
  }

  private static Optional<ZoneId> zone(ConfigNode window) {
    try {
      return Optional.of(ZoneId.of(window.text("zone").orElse("UTC")));
    } catch (DateTimeException _) {
      window.error("zone", "expected a zone such as Europe/Berlin, found " + window.shown("zone"));
      return Optional.empty();
    }
  }

  private static Set<DayOfWeek> everyDay() {
    return EnumSet.allOf(DayOfWeek.class);
  }

  private static Set<DayOfWeek> days(List<String> texts) {
    var days = EnumSet.noneOf(DayOfWeek.class);
    for (var day : DayOfWeek.values()) {
      if (texts.contains(day.name().toLowerCase(Locale.ROOT))) {
        days.add(day);
      }
    }
    return days;
  }
}
