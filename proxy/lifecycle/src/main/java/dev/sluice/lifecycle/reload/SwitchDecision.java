package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The switch mode chosen for a cluster and the reason for it.
 *
 * @param changedSections the sections that require this mode; empty if the strategy chose it
 */
public record SwitchDecision(SwitchMode mode, Reason reason, Set<ConfigSection> changedSections) {

  /** The reason for choosing a mode. */
  public enum Reason {
    /** The changed sections require this mode. */
    CHANGED_SECTIONS,
    /** The new upstream is a different Kafka cluster. */
    DIFFERENT_KAFKA_CLUSTER,
    /** The upstream addresses changed and the cluster ID could not be determined. */
    UNKNOWN_KAFKA_CLUSTER,
    /** {@code reload.strategy} is drain. */
    DRAIN_STRATEGY
  }

  public SwitchDecision {
    changedSections = Collections.unmodifiableSet(new TreeSet<>(changedSections));
  }

  /**
   * Chooses the least disruptive safe mode that the strategy allows.
   *
   * @param changed the changed sections; not empty
   * @param upstream only considered if the upstream addresses changed
   */
  public static SwitchDecision of(
      Set<ConfigSection> changed, UpstreamClusterMatch upstream, ReloadStrategy strategy) {
    if (changed.contains(ConfigSection.UPSTREAM_ADDRESSES)
        && upstream != UpstreamClusterMatch.SAME) {
      return new SwitchDecision(
          SwitchMode.DRAIN,
          upstream == UpstreamClusterMatch.OTHER
              ? Reason.DIFFERENT_KAFKA_CLUSTER
              : Reason.UNKNOWN_KAFKA_CLUSTER,
          Set.of(ConfigSection.UPSTREAM_ADDRESSES));
    }
    if (strategy == ReloadStrategy.DRAIN) {
      return new SwitchDecision(SwitchMode.DRAIN, Reason.DRAIN_STRATEGY, Set.of());
    }
    var mode =
        changed.stream()
            .map(ConfigSection::minimumMode)
            .max(SwitchMode::compareTo)
            .orElse(SwitchMode.IN_PLACE);
    var decidingSections =
        changed.stream()
            .filter(section -> section.minimumMode() == mode)
            .collect(Collectors.toSet());
    return new SwitchDecision(mode, Reason.CHANGED_SECTIONS, decidingSections);
  }

  /** Returns a human-readable reason. */
  public String message() {
    return switch (reason) {
      case CHANGED_SECTIONS ->
          changedSections.stream().map(ConfigSection::displayName).collect(Collectors.joining(", "))
              + " changed";
      case DIFFERENT_KAFKA_CLUSTER -> "the target is a different Kafka cluster";
      case UNKNOWN_KAFKA_CLUSTER ->
          "the bootstrap servers changed and the cluster ID could not be verified";
      case DRAIN_STRATEGY -> "reload.strategy is drain";
    };
  }
}
