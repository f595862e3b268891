package dev.sluice.switchover.proxy;

import static dev.sluice.switchover.proxy.config.SwitchoverConfig.hasMoved;

import dev.sluice.proxy.cluster.Selection;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.upstream.UpstreamCluster;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.proxy.config.SwitchoverConfig;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The Kafka cluster and the map of one generation, and the check that they are still current. */
final class SwitchoverSelection implements Selection {

  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final VirtualClusterConfig config;
  private final Optional<Pause> pause;
  private final BooleanSupplier obsolete;
  private final SelectorContext context;

  /** Null until the brokers have been discovered. */
  private @Nullable DepartureCheck departureCheck;

  /**
   * Creates a selection.
   *
   * @param obsolete tells whether the attempt that the generation is for has ended without a commit
   */
  SwitchoverSelection(
      VirtualClusterConfig config,
      Optional<Pause> pause,
      BooleanSupplier obsolete,
      SelectorContext context) {
    this.config = config;
    this.pause = pause;
    this.obsolete = obsolete;
    this.context = context;
  }

  @Override
  public VirtualClusterConfig config() {
    return config;
  }

  @Override
  public Optional<Pause> pause() {
    return pause;
  }

  /** The target's brokers must get the ports that an instance would give them after a restart. */
  @Override
  public boolean keepsPorts() {
    return !hasMoved(config) || config.clusterId().equals(context.clusterIds().find(config));
  }

  @Override
  public boolean isAbandoned() {
    return context.commits().find(config).isPresent();
  }

  @Override
  public CompletionStage<Optional<InitializationException>> verify(
      UpstreamCluster upstream, Optional<UpstreamCluster> serving) {
    departureCheck = new DepartureCheck(upstream, context.reads(), context.proxy());
    // The periodic check is enough for topics that are being served, and does not delay a renewal.
    var found =
        serving.filter(current -> servesSameTopics(current, upstream)).isPresent()
            ? CompletableFuture.completedFuture(Optional.<InitializationException>empty())
            : findDeparture();
    return found.thenApply(
        problem ->
            obsolete.getAsBoolean()
                ? Optional.of(
                    new InitializationException(
                        "switchover_aborted", "The attempt to switch over has ended."))
                : problem);
  }

  /** See {@link DepartureCheck#start}. */
  Optional<Future<Optional<String>>> checkDeparture() {
    return departureCheck == null ? Optional.empty() : departureCheck.start();
  }

  private boolean servesSameTopics(UpstreamCluster current, UpstreamCluster next) {
    var earlier = current.identity().config();
    boolean dropsAttempt =
        SwitchoverConfig.of(earlier).target().isPresent()
            && !hasMoved(earlier)
            && SwitchoverConfig.of(config).target().isEmpty();
    return !dropsAttempt
        // A later check would come too late for clients that leave the proxy.
        && config.gateways().stream().noneMatch(GatewayConfig::isBypassed)
        && earlier.translationId().equals(config.translationId())
        && earlier.topicPrefix().equals(config.topicPrefix())
        && current.clusterId().equals(next.clusterId())
        && current.identity().clientRefusal().isEmpty();
  }

  /**
   * Without a map, a check that fails or takes too long is repeated while the generation serves.
   * With a map it must succeed first, because no fence would stop the clients of an outdated map.
   */
  private CompletableFuture<Optional<InitializationException>> findDeparture() {
    var check = checkDeparture();
    if (check.isEmpty()) {
      return CompletableFuture.completedFuture(unverifiedMap("no broker has responded"));
    }
    return NettyFutures.toStage(check.get())
        .thenApply(
            found -> found.map(reason -> new InitializationException("switched_over", reason)))
        .exceptionally(e -> unverifiedMap(Objects.requireNonNullElse(e.getCause(), e).getMessage()))
        .completeOnTimeout(
            unverifiedMap("the read has timed out"),
            CHECK_TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  private Optional<InitializationException> unverifiedMap(@Nullable String reason) {
    if (config.translationId().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new InitializationException(
            "map_unverified",
            "Cannot check in topic %s that the map is current: %s."
                .formatted(FenceLog.TOPIC, reason)));
  }
}
