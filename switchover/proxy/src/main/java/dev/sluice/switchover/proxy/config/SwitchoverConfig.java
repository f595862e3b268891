package dev.sluice.switchover.proxy.config;

import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.SelectorConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.proxy.config.SwitchoverFilters.Move;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The keys of a virtual cluster that concern a switchover. The static methods derive the
 * configuration of a generation from the configuration that the operator wrote.
 *
 * @param target the key {@code switchover.to}
 * @param map the key {@code targetCluster.map}, which has the result of the last finished move
 */
public record SwitchoverConfig(Optional<SwitchoverTarget> target, Optional<MapFile> map)
    implements SelectorConfig {

  private static final SwitchoverConfig NONE =
      new SwitchoverConfig(Optional.empty(), Optional.empty());

  /**
   * Returns the value for {@link VirtualClusterConfig#selector}, which is empty without either key.
   */
  public Optional<SelectorConfig> toSelector() {
    return equals(NONE) ? Optional.empty() : Optional.of(this);
  }

  /** Returns the two switchover keys of a virtual cluster, which may both be absent. */
  public static SwitchoverConfig of(VirtualClusterConfig config) {
    return config.selector().orElse(NONE) instanceof SwitchoverConfig keys ? keys : NONE;
  }

  /**
   * Returns the map of the attempt whose target this configuration serves, if it serves a target.
   */
  public Optional<Move> move() {
    return target.flatMap(SwitchoverTarget::move);
  }

  /** Returns the map that clients get, from a control log or from a file. */
  public Optional<Move> servedMap() {
    return move().or(() -> map.flatMap(MapFile::move));
  }

  /** Returns whether a generation with this configuration serves the target of its switchover. */
  public static boolean hasMoved(VirtualClusterConfig config) {
    return of(config).move().isPresent();
  }

  /** Returns the name of the control log's topic on the target. */
  public static String controlTopic(VirtualClusterConfig config) {
    return ControlLog.topicFor(
        config.topicPrefix(),
        of(config).move().map(Move::previousMapId).orElseGet(config::translationId));
  }

  /**
   * Returns the configuration that serves the source. The key {@code switchover} must be present.
   *
   * @param mayBeFenced see {@link SwitchoverFilters#forSource}
   */
  public static VirtualClusterConfig onSource(
      VirtualClusterConfig config, BooleanSupplier mayBeFenced) {
    var filters = of(config).target.orElseThrow().filters();
    return withMapAfter(config, filters.forSource(config.topicPrefix(), mayBeFenced));
  }

  /** Returns the configuration that applies {@code targetCluster.map}, if there is one. */
  public static VirtualClusterConfig withMap(VirtualClusterConfig config) {
    return of(config).map.isEmpty() ? config : withMapAfter(config, List.of());
  }

  private static VirtualClusterConfig withMapAfter(
      VirtualClusterConfig config, List<FilterConfig> first) {
    var last = of(config).map.flatMap(MapFile::move).map(Move::filters).orElse(List.of());
    var added = Stream.concat(first.stream(), last.stream()).distinct();
    return new VirtualClusterConfig(
        config.name(),
        config.drain(),
        config.bootstrapServers(),
        config.gateways(),
        config.limits(),
        Stream.concat(config.filters().stream(), added).toList(),
        config.upstreamTls(),
        config.discoveryProperties(),
        config.clusterId(),
        config.source(),
        config.selector(),
        config.authentication(),
        config.logins());
  }

  /**
   * Returns the configuration for the target. The key {@code switchover} must be present.
   *
   * @param move the attempt's map, or empty if the returned configuration will not serve clients
   */
  public static VirtualClusterConfig onTarget(VirtualClusterConfig config, Optional<Move> move) {
    return onTarget(config, move, move.map(Move::targetClusterId));
  }

  /**
   * Like {@link #onTarget(VirtualClusterConfig, Optional)}, with the ID that the target is known to
   * have.
   */
  public static VirtualClusterConfig onTarget(
      VirtualClusterConfig config, Optional<Move> move, Optional<String> targetId) {
    var to = of(config).target.orElseThrow();
    return new VirtualClusterConfig(
        config.name(),
        config.drain(),
        to.bootstrapServers(),
        config.gateways(),
        config.limits(),
        Stream.concat(config.filters().stream(), move.stream().flatMap(it -> it.filters().stream()))
            .toList(),
        to.tls(),
        to.discoveryProperties(),
        targetId.or(to::clusterId),
        config.source(),
        new SwitchoverConfig(Optional.of(to.with(move)), Optional.empty()).toSelector(),
        config.authentication(),
        to.logins());
  }

  @Override
  public String upstreamKey() {
    return move().isPresent() ? "switchover.to" : "targetCluster";
  }

  /** Returns the ID of the {@link #servedMap}, or an empty string. */
  @Override
  public String translationId() {
    return move().map(Move::mapId).or(() -> map.map(MapFile::id)).orElse("");
  }

  @Override
  public List<VirtualClusterConfig> alternatives(VirtualClusterConfig config) {
    return target.isPresent() ? List.of(onTarget(config, Optional.empty())) : List.of();
  }

  @Override
  public boolean hasAdded(FilterConfig filter) {
    return filter.factory().type().equals(SwitchoverFilters.TYPE);
  }

  @Override
  public String bypassObstacle() {
    return target.isPresent()
        ? "clients would not follow the switchover"
        : "clients would lose the offsets and topic IDs of targetCluster.map";
  }

  @Override
  public SelectorConfig withFiles(Function<String, UnaryOperator<FileReference>> byPart) {
    return new SwitchoverConfig(
        target.map(it -> it.withFiles(part -> byPart.apply("switchover " + part))), map);
  }
}
