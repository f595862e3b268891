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
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The Kafka cluster and the map of one generation, and the check that they are still current. */
final class SwitchoverSelection implements Selection {

  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final VirtualClusterConfig config;
  private final Optional<Pause> pause;
  private final Supplier<Optional<InitializationException>> obstacle;
  private final SelectorContext context;

  /** Null until the brokers have been discovered. */
  private @Nullable DepartureCheck departureCheck;

  /** Why the generation must not serve, according to the last conclusive check; or empty. */
  private volatile Optional<String> departure = Optional.empty();

  /**
   * Creates a selection.
   *
   * @param obstacle returns why the control log rules out this generation, if it does
   */
  SwitchoverSelection(
      VirtualClusterConfig config,
      Optional<Pause> pause,
      Supplier<Optional<InitializationException>> obstacle,
      SelectorContext context) {
    this.config = config;
    this.pause = pause;
    this.obstacle = obstacle;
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
    // If the same topics are already being served, rely on the periodic check, so that a read of
    // the fence log does not delay the new generation.
    var found =
        serving.filter(current -> servesSameTopics(current, upstream)).isPresent()
            ? CompletableFuture.completedFuture(Optional.<InitializationException>empty())
            : findDeparture(
                serving
                    .filter(current -> current.clusterId().equals(upstream.clusterId()))
                    .flatMap(current -> current.identity().clientRefusal()));
    return found.thenApply(
        problem -> {
          departure = problem.map(InitializationException::message);
          return obstacle.get().or(() -> problem);
        });
  }

  Optional<String> departure() {
    return departure;
  }

  /**
   * Repeats the check if it is due, and calls the listener when {@link #departure} is up to date.
   */
  void recheck(Runnable listener) {
    if (departureCheck != null) {
      departureCheck
          .start()
          .ifPresent(
              check ->
                  check.addListener(
                      _ -> {
                        if (check.isSuccess()) {
                          departure = check.getNow();
                          listener.run();
                        }
                      }));
    }
  }

  private boolean servesSameTopics(UpstreamCluster current, UpstreamCluster next) {
    var earlier = current.identity().config();
    boolean dropsAttempt =
        SwitchoverConfig.of(earlier).target().isPresent()
            && !hasMoved(earlier)
            && SwitchoverConfig.of(config).target().isEmpty();
    return !dropsAttempt
        // Clients of a bypassed gateway connect to the brokers directly, so a later check could not
        // stop them.
        && config.gateways().stream().noneMatch(GatewayConfig::isBypassed)
        && earlier.translationId().equals(config.translationId())
        && earlier.topicPrefix().equals(config.topicPrefix())
        && current.clusterId().equals(next.clusterId())
        && current.identity().clientRefusal().isEmpty();
  }

  /**
   * Without a map, a check that fails or takes too long is repeated while the generation serves.
   * With a map, the check must succeed before the generation serves, because no fence would keep
   * clients from using an outdated map.
   *
   * @param refusal why the serving generation refuses its clients, if it does. Only a successful
   *     check ends that refusal.
   */
  private CompletableFuture<Optional<InitializationException>> findDeparture(
      Optional<String> refusal) {
    var check = Objects.requireNonNull(departureCheck).start();
    if (check.isEmpty()) {
      return CompletableFuture.completedFuture(unverified("no broker has responded", refusal));
    }
    return NettyFutures.toStage(check.get())
        .thenApply(
            found -> found.map(reason -> new InitializationException("switched_over", reason)))
        .exceptionally(
            e -> unverified(Objects.requireNonNullElse(e.getCause(), e).getMessage(), refusal))
        .completeOnTimeout(
            unverified("the read has timed out", refusal),
            CHECK_TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  private Optional<InitializationException> unverified(
      @Nullable String reason, Optional<String> refusal) {
    if (config.translationId().isEmpty()) {
      return refusal.map(known -> new InitializationException("switched_over", known));
    }
    return Optional.of(
        new InitializationException(
            "map_unverified",
            "Cannot check in topic %s that the map is current: %s."
                .formatted(FenceLog.TOPIC, reason)));
  }
}
