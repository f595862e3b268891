package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The switch mode chosen for a cluster and the reason for it.
 *
 * @param aspects the sections that require this mode; empty if the strategy chose it
 */
public record SwitchDecision(Way way, Because because, Set<ConfigSection> aspects) {

  /** The reason for choosing a mode. */
  public enum Because {
    /** The changed sections require this mode. */
    OF_WHAT_CHANGED,
    /** The new upstream is a different Kafka cluster. */
    ANOTHER_KAFKA_CLUSTER,
    /** The upstream addresses changed and the cluster ID could not be determined. */
    UNKNOWN_KAFKA_CLUSTER,
    /** {@code reload.strategy} is drain. */
    OF_THE_STRATEGY
  }

  public SwitchDecision {
    aspects = Collections.unmodifiableSet(new TreeSet<>(aspects));
  }

  /**
   * Chooses the least disruptive safe mode that the strategy allows.
   *
   * @param changed the changed sections; not empty
   * @param upstream only considered if the upstream addresses changed
   */
  public static SwitchDecision of(
      Set<ConfigSection> changed, UpstreamIdentity upstream, ReloadStrategy strategy) {
    if (changed.contains(ConfigSection.UPSTREAM_ADDRESSES) && upstream != UpstreamIdentity.SAME) {
      return new SwitchDecision(
          Way.DRAIN,
          upstream == UpstreamIdentity.OTHER
              ? Because.ANOTHER_KAFKA_CLUSTER
              : Because.UNKNOWN_KAFKA_CLUSTER,
          Set.of(ConfigSection.UPSTREAM_ADDRESSES));
    }
    if (strategy == ReloadStrategy.DRAIN) {
      return new SwitchDecision(Way.DRAIN, Because.OF_THE_STRATEGY, Set.of());
    }
    var way =
        changed.stream().map(ConfigSection::leastWay).max(Way::compareTo).orElse(Way.IN_PLACE);
    var decisive =
        changed.stream().filter(one -> one.leastWay() == way).collect(Collectors.toSet());
    return new SwitchDecision(way, Because.OF_WHAT_CHANGED, decisive);
  }

  /** Returns the modes that are possible before the upstream cluster ID is known. */
  public static List<Way> possible(Set<ConfigSection> changed, ReloadStrategy strategy) {
    return Stream.of(UpstreamIdentity.SAME, UpstreamIdentity.OTHER)
        .map(upstream -> of(changed, upstream, strategy).way())
        .distinct()
        .toList();
  }

  /** Returns a human-readable reason. */
  public String sentence() {
    return switch (because) {
      case OF_WHAT_CHANGED ->
          aspects.stream().map(ConfigSection::label).collect(Collectors.joining(", ")) + " changed";
      case ANOTHER_KAFKA_CLUSTER -> "another Kafka cluster is behind it";
      case UNKNOWN_KAFKA_CLUSTER ->
          "its upstream addresses changed, and which Kafka cluster is there could not be asked";
      case OF_THE_STRATEGY -> "reload.strategy is drain";
    };
  }
}
