package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.switchover.InstancePhase;
import dev.sluice.lifecycle.switchover.InstanceState;
import dev.sluice.lifecycle.switchover.InstanceState.Serve;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.metrics.SwitchoverMetrics;
import dev.sluice.proxy.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.VirtualClusterTimers;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which Kafka cluster each generation of a virtual cluster serves, and makes the virtual
 * cluster follow the {@link InstanceState} of its switchover.
 *
 * <p>The pause is a generation change in drain mode. The target's generation is prepared while the
 * source is served, but after the drain it is installed only once the attempt is committed. If the
 * attempt is aborted or the pause ends, the drained generation takes its place.
 *
 * <p>A commit that finds the source still served closes its connections at once, in any state. New
 * ones are queued until the target's generation is ready.
 *
 * <p>{@link #progress} is thread-safe. All other methods must be called on the control thread.
 */
final class SwitchoverController {

  private static final Logger LOG = LoggerFactory.getLogger(SwitchoverController.class);

  /** Leaves the command half of the time in which it must start to fence. */
  private static final Duration MAX_DRAIN = Duration.ofSeconds(5);

  private static final Duration PAUSED_POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

  private final VirtualCluster cluster;
  private final GenerationManager generations;
  private final ClusterIdRegistry clusterIds;
  private final VirtualClusterMetrics metrics;
  private final ProxyContext proxy;
  private final SwitchoverMetrics gauges;
  private final VirtualClusterTimers timers;

  /** That of the current configuration, if it has a switchover. */
  private volatile @Nullable SwitchoverMonitor monitor;

  /** That of the last reload, which has read the markers once. */
  private @Nullable SwitchoverMonitor candidate;

  /** Why the target's generation could not be prepared. */
  private volatile Optional<String> moveError = Optional.empty();

  private volatile long unansweredBeforePause;
  private Instant nextMove = Instant.MIN;
  private InstancePhase loggedPhase = InstancePhase.READY;
  private boolean loggedError;

  SwitchoverController(
      VirtualCluster cluster,
      ClusterIdRegistry clusterIds,
      VirtualClusterMetrics metrics,
      ProxyContext proxy) {
    this.cluster = cluster;
    this.generations = cluster.generations();
    this.clusterIds = clusterIds;
    this.metrics = metrics;
    this.proxy = proxy;
    this.gauges = new SwitchoverMetrics(proxy.meterRegistry(), cluster.config().name());
    this.timers = new VirtualClusterTimers(proxy);
    followConfig();
  }

  /** Monitors the current configuration unless it is stopped. Call when either has changed. */
  void followConfig() {
    var config = cluster.config();
    boolean stopped = cluster.state() instanceof Stopped;
    var previous = monitor;
    if (previous == null
        || !previous.config().equals(config)
        || (previous.isClosed() && !stopped)) {
      monitor = config.switchover().isEmpty() ? null : newMonitor(config);
      if (previous != null) {
        previous.close();
      }
      if (monitor == null) {
        gauges.clear();
      }
      metrics.apiUsage().setEnabled(monitor != null && clusterIds.findCommit(config).isEmpty());
    }
    var current = monitor;
    if (current != null && stopped) {
      current.close();
    }
  }

  private SwitchoverMonitor newMonitor(VirtualClusterConfig config) {
    var hash = config.switchover().orElseThrow().mapHash();
    var known =
        Stream.concat(Stream.ofNullable(monitor), Stream.ofNullable(candidate))
            .filter(other -> other.switchover().mapHash().equals(hash))
            .map(SwitchoverMonitor::state)
            .reduce((first, second) -> first.observe(second.attempt(), proxy.clock().instant()));
    return new SwitchoverMonitor(config, known.orElse(InstanceState.UNREAD), clusterIds, proxy);
  }

  /**
   * Returns the configuration that the next generation gets in place of the requested one.
   *
   * @return a future that may fail with {@link InitializationException}
   */
  Future<VirtualClusterConfig> choose(VirtualClusterConfig config, boolean dryRun) {
    var current = monitor;
    var control = proxy.controlExecutor();
    if (config.switchover().isEmpty()) {
      return check(config, clusterIds, proxy);
    }
    if (current == null || !current.config().switchover().equals(config.switchover())) {
      var next = newMonitor(config);
      candidate = dryRun ? candidate : next;
      return readOnce(next, clusterIds, proxy);
    }
    if (!(cluster.state() instanceof Serving)) {
      return NettyFutures.then(
          requireRead(current, proxy), control, _ -> chooseAfterPause(current));
    }
    // Any other change is applied first, so that an abort can return to the drained generation.
    if (current.serve() == Serve.PAUSE && config.equals(current.config())) {
      return current
          .exposureError()
          .map(error -> fail("switchover_unexposed", error, proxy))
          .orElseGet(() -> select(config, Serve.TARGET, clusterIds, proxy));
    }
    return select(config, current.serve(), clusterIds, proxy);
  }

  /** Like {@link #choose}, for the dry run of a virtual cluster that is not serving. */
  static Future<VirtualClusterConfig> predict(
      VirtualClusterConfig config, ClusterIdRegistry clusterIds, ProxyContext proxy) {
    return config.switchover().isEmpty()
        ? check(config, clusterIds, proxy)
        : readOnce(
            new SwitchoverMonitor(config, InstanceState.UNREAD, clusterIds, proxy),
            clusterIds,
            proxy);
  }

  private Future<VirtualClusterConfig> chooseAfterPause(SwitchoverMonitor current) {
    if (current.isClosed() || current.serve() != Serve.PAUSE) {
      return select(current.config(), current.serve(), clusterIds, proxy);
    }
    var _ = sync();
    var control = proxy.controlExecutor();
    var later =
        control.schedule(() -> true, PAUSED_POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    return NettyFutures.then(later, control, _ -> chooseAfterPause(current));
  }

  private static Future<VirtualClusterConfig> readOnce(
      SwitchoverMonitor once, ClusterIdRegistry clusterIds, ProxyContext proxy) {
    return NettyFutures.then(
        requireRead(once, proxy).addListener(_ -> once.close()),
        proxy.controlExecutor(),
        _ -> select(once.config(), once.serve(), clusterIds, proxy));
  }

  private static Future<VirtualClusterConfig> requireRead(
      SwitchoverMonitor reader, ProxyContext proxy) {
    var control = proxy.controlExecutor();
    return NettyFutures.then(
        reader.read(),
        control,
        _ ->
            reader
                .readError()
                .map(error -> fail("switchover_unreadable", error, proxy))
                .orElseGet(() -> control.newSucceededFuture(reader.config())));
  }

  private static Future<VirtualClusterConfig> select(
      VirtualClusterConfig config, Serve serve, ClusterIdRegistry clusterIds, ProxyContext proxy) {
    return switch (serve) {
      case SOURCE, PAUSE -> check(config.onSource(), clusterIds, proxy);
      case TARGET -> check(config.onTarget(), clusterIds, proxy);
      case NOTHING -> fail("switchover_conflict", otherMapError(config), proxy);
    };
  }

  private static Future<VirtualClusterConfig> check(
      VirtualClusterConfig config, ClusterIdRegistry clusterIds, ProxyContext proxy) {
    return clusterIds
        .findSwitchoverConflict(config)
        .map(conflict -> fail("switchover_conflict", conflict, proxy))
        .orElseGet(() -> proxy.controlExecutor().newSucceededFuture(config));
  }

  private static Future<VirtualClusterConfig> fail(
      String code, String message, ProxyContext proxy) {
    return proxy.controlExecutor().newFailedFuture(new InitializationException(code, message));
  }

  private static String otherMapError(VirtualClusterConfig config) {
    return "The switchover was committed with another map than %s. Replace that file with the map that was used."
        .formatted(config.switchover().orElseThrow().mapFile().path());
  }

  /** Returns whether a prepared generation is that of an attempt which has ended meanwhile. */
  boolean isObsolete(Generation prepared) {
    var current = monitor;
    return prepared.config().hasMoved()
        && current != null
        && current.config().onTarget().equals(prepared.config())
        && current.serve() == Serve.SOURCE;
  }

  /**
   * Returns whether the second generation takes the virtual cluster from the source to the target.
   */
  boolean isMove(int from, int to) {
    return generations.find(from).filter(it -> !it.config().hasMoved()).isPresent()
        && generations.find(to).filter(it -> it.config().hasMoved()).isPresent();
  }

  /** Returns whether the source is being drained, or has been, for the target's generation. */
  boolean isMoving(VirtualClusterState state) {
    return switch (state) {
      case Draining(int from, DrainPurpose.Reload(int to), _) -> isMove(from, to);
      case Initializing(int to, _, Setup.AfterDrain(int from), _) -> isMove(from, to);
      default -> false;
    };
  }

  /** Returns how long the pause waits for requests in flight. */
  Duration drainTimeout() {
    return Collections.min(List.of(cluster.config().drainTimeout(), MAX_DRAIN));
  }

  /** Reads the markers and acts on them. The future succeeds even if they cannot be read. */
  Future<?> sync() {
    var current = monitor;
    reconcile(); // The pause must also end while a read hangs.
    if (current == null) {
      return proxy.controlExecutor().newSucceededFuture(true);
    }
    current.maybeReadLag();
    return current.read().addListener(_ -> reconcile());
  }

  /** Like {@link #sync}, for the periodic check. Does nothing without a switchover. */
  void poll() {
    if (monitor != null) {
      var _ = sync();
    }
  }

  /** Takes the next step towards what the markers say. Idempotent. */
  void reconcile() {
    var current = monitor;
    if (current == null) {
      return;
    }
    if (!current.isClosed()) {
      act(current);
    }
    progress(cluster.lifecycle()).ifPresent(this::publish);
  }

  private void act(SwitchoverMonitor current) {
    var serve = current.serve();
    var now = proxy.clock().instant();
    if (current.state().isFinal()) {
      clusterIds.onCommitted(current.config(), current.state().attempt());
      generations.closeAbandoned();
    }
    var state = cluster.state();
    boolean onSource =
        generations.find(state.generation()).filter(it -> !it.config().hasMoved()).isPresent();
    boolean mustMove = onSource && (serve == Serve.PAUSE || serve == Serve.TARGET);
    if (serve != Serve.PAUSE
        && isMoving(state)
        && state instanceof Initializing(int next, _, Setup.AfterDrain(int drained), _)) {
      if (serve != Serve.TARGET) {
        generations.swap(drained, next);
      }
      cluster.handle(new LifecycleEvent.Prepared(next, 1));
    } else if (mustMove
        && state instanceof Serving
        && !state.isReloading()
        && !cluster.isReserved()
        && !now.isBefore(nextMove)) {
      var _ = cluster.reconfigure(current.config()).thenAccept(this::onMoveStarted);
    }
    if (mustMove || serve == Serve.PAUSE) {
      timers.schedule(
          VirtualClusterTimers.Type.SWITCHOVER, now.plus(PAUSED_POLL_INTERVAL), this::sync);
    } else {
      moveError = Optional.empty();
      nextMove = Instant.MIN;
    }
  }

  private void onMoveStarted(TransitionResult result) {
    boolean failed = result.reason().code() == TransitionReason.Code.PREPARE_FAILED_NEXT_GENERATION;
    moveError =
        cluster.lifecycle().lastFailure().filter(_ -> failed).map(InitializationFailure::cause);
    nextMove = failed ? proxy.clock().instant().plus(RETRY_INTERVAL) : Instant.MIN;
  }

  private void publish(SwitchoverProgress progress) {
    gauges.update(progress.phase(), progress.serving(), progress.mirrorLag());
    if (progress.phase() == InstancePhase.READY) {
      unansweredBeforePause = metrics.unansweredProduceCount();
    } else if (progress.phase() == InstancePhase.MOVED) {
      metrics.apiUsage().setEnabled(false);
    }
    var name = cluster.config().name();
    if (progress.phase() != loggedPhase) {
      LOG.atInfo()
          .addKeyValue("virtualCluster", name)
          .addKeyValue("attempt", progress.attempt())
          .log(
              "The switchover of virtual cluster {} is now in phase {}",
              name,
              progress.phase().label());
    }
    if (progress.error().isPresent() && !loggedError) {
      LOG.atWarn().addKeyValue("virtualCluster", name).log("{}", progress.error().get());
    }
    loggedPhase = progress.phase();
    loggedError = progress.error().isPresent();
  }

  Optional<SwitchoverProgress> progress(VirtualClusterLifecycle lifecycle) {
    var current = monitor;
    if (current == null) {
      return Optional.empty();
    }
    var state = lifecycle.state();
    var serving =
        generations
            .find(state.generation())
            .filter(
                it ->
                    (state instanceof Serving || state instanceof Draining)
                        && !it.connections().isClosed())
            .map(it -> it.config().hasMoved() ? Serve.TARGET : Serve.SOURCE)
            .orElse(Serve.NOTHING);
    var phase = phase(current, state, serving);
    boolean held = phase == InstancePhase.PAUSING || phase == InstancePhase.PAUSED;
    var known = current.state();
    return Optional.of(
        new SwitchoverProgress(
            current.switchover(),
            phase,
            serving,
            known.attemptToRead(),
            // Read after the phase, because a connection is counted before it is removed.
            held ? (int) (metrics.unansweredProduceCount() - unansweredBeforePause) : 0,
            current
                .lag()
                .filter(_ -> !known.isFinal() && state.kind() != VirtualClusterState.Kind.STOPPED),
            metrics.apiUsage().entries(),
            known.attempt().state() == Markers.State.COMMITTED_WITH_OTHER_MAP
                ? Optional.of(otherMapError(current.config()))
                : current.readError().or(current::exposureError).or(() -> moveError)));
  }

  /**
   * An instance that starts during an attempt never reports that it has paused for it, because the
   * previous process may have left requests unanswered.
   */
  private InstancePhase phase(SwitchoverMonitor current, VirtualClusterState state, Serve serving) {
    if (serving == Serve.TARGET) {
      return InstancePhase.MOVED;
    }
    if (!isMoving(state) && !current.state().isFinal()) {
      return current.serve() == Serve.PAUSE ? InstancePhase.PAUSING : InstancePhase.READY;
    }
    return serving == Serve.NOTHING && generations.connectionCount() == 0
        ? InstancePhase.PAUSED
        : InstancePhase.PAUSING;
  }

  /** Called when the virtual cluster has been removed. */
  void removeMetrics() {
    monitor = null;
    gauges.clear();
  }
}
