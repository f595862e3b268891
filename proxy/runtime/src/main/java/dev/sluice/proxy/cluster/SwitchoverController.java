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
import dev.sluice.proxy.cluster.SwitchoverMonitor.View;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayHostnameChecker;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.MapFile;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.TruncatedListFormat;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.drain.CloseOperation;
import dev.sluice.proxy.metrics.SwitchoverMetrics;
import dev.sluice.proxy.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.UnexpectedErrors;
import dev.sluice.proxy.net.VirtualClusterTimers;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.switchover.protocol.CopyProgress;
import dev.sluice.switchover.protocol.InstancePhase;
import dev.sluice.switchover.protocol.InstanceState;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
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
 * attempt is cleaned up or the pause ends, the drained generation takes its place.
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

  /** That of the last reload, which has read the logs once. */
  private @Nullable SwitchoverMonitor candidate;

  /** Why the target's generation could not be prepared. */
  private volatile Optional<String> moveError = Optional.empty();

  /**
   * The last configuration whose target's logins have passed. It has the digests of their files.
   */
  private @Nullable VirtualClusterConfig checkedConfig;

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

  /** A commit is final. Anything else is known only about the logs that it was read from. */
  private SwitchoverMonitor newMonitor(VirtualClusterConfig config) {
    var servers = config.switchover().orElseThrow().bootstrapServers();
    var known = View.UNREAD;
    for (var other :
        Stream.concat(Stream.ofNullable(monitor), Stream.ofNullable(candidate)).toList()) {
      boolean sameLogs =
          other.config().switchover().orElseThrow().bootstrapServers().equals(servers);
      if (other.config().controlTopic().equals(config.controlTopic())
          && !known.isCommitted()
          && (other.view().isCommitted() || (sameLogs && known.targetClusterId().isEmpty()))) {
        known = other.view();
      }
    }
    return new SwitchoverMonitor(config, known, clusterIds, proxy);
  }

  /** Lets attempts with this configuration pause. They have no time to check the logins again. */
  void onLoginsChecked(VirtualClusterConfig config) {
    checkedConfig = config;
  }

  /** Called on event loops. */
  private boolean mayBeFenced() {
    var current = monitor;
    return current != null && current.view().state().mayBeFenced(proxy.clock().instant());
  }

  /**
   * Returns the configuration that the next generation gets in place of the requested one.
   *
   * @return a future that may fail with {@link InitializationException}
   */
  Future<VirtualClusterConfig> choose(VirtualClusterConfig config, boolean dryRun) {
    var current = monitor;
    var control = proxy.controlExecutor();
    if (config.switchover().isEmpty() || findMapProblem(config).isPresent()) {
      return check(config.withMap(), clusterIds, proxy);
    }
    if (current == null
        || !current.config().switchover().equals(config.switchover())
        || !current.config().controlTopic().equals(config.controlTopic())) {
      var next = newMonitor(config);
      candidate = dryRun ? candidate : next;
      return NettyFutures.then(
          requireRead(next, proxy).addListener(_ -> next.close()),
          control,
          _ -> select(config, next, dryRun));
    }
    if (!(cluster.state() instanceof Serving)) {
      return NettyFutures.then(
          requireRead(current, proxy), control, _ -> chooseAfterPause(current));
    }
    // Any other change is applied first, so that an abort can return to the drained generation.
    if (current.serve() == Serve.PAUSE && config.equals(current.config())) {
      if (!config.switchover().get().logins().isEmpty() && !config.equals(checkedConfig)) {
        return fail(
            "login_failed",
            "The logins of switchover.to have not been checked since the last start or change of the configuration. List this instance in 'instances', and repeat 'sluice switchover run'.",
            proxy);
      }
      return findUnexposed(current)
          .map(error -> fail("switchover_unexposed", error, proxy))
          .orElseGet(() -> check(config.onTarget(current.view().move()), clusterIds, proxy));
    }
    return select(config, current, dryRun);
  }

  /** Like {@link #choose}, for the dry run of a virtual cluster that is not serving. */
  static Future<VirtualClusterConfig> predict(
      VirtualClusterConfig config, ClusterIdRegistry clusterIds, ProxyContext proxy) {
    if (config.switchover().isEmpty() || findMapProblem(config).isPresent()) {
      return check(config.withMap(), clusterIds, proxy);
    }
    var once = new SwitchoverMonitor(config, View.UNREAD, clusterIds, proxy);
    return NettyFutures.then(
        requireRead(once, proxy).addListener(_ -> once.close()),
        proxy.controlExecutor(),
        _ -> select(config, once, () -> false, clusterIds, proxy));
  }

  private Future<VirtualClusterConfig> chooseAfterPause(SwitchoverMonitor current) {
    if (current.isClosed() || current.serve() != Serve.PAUSE) {
      return select(current.config(), current, false);
    }
    var _ = sync();
    var control = proxy.controlExecutor();
    var later =
        control.schedule(() -> true, PAUSED_POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    return NettyFutures.then(later, control, _ -> chooseAfterPause(current));
  }

  /** Only the control log must be readable. The source may be down, or come back later. */
  private static Future<Boolean> requireRead(SwitchoverMonitor reader, ProxyContext proxy) {
    var control = proxy.controlExecutor();
    return NettyFutures.then(
        reader.readTarget(),
        control,
        _ ->
            reader.targetError().isPresent()
                ? control.newFailedFuture(
                    new InitializationException(
                        "switchover_unreadable", reader.targetError().get()))
                : reader.readSource());
  }

  private Future<VirtualClusterConfig> select(
      VirtualClusterConfig config, SwitchoverMonitor reader, boolean dryRun) {
    if (!dryRun) {
      rememberCommit(reader);
    }
    return select(config, reader, this::mayBeFenced, clusterIds, proxy);
  }

  /** Must precede the first client of the target, so that no reload can take the map away. */
  private void rememberCommit(SwitchoverMonitor reader) {
    var view = reader.view();
    if (view.isCommitted()) {
      clusterIds.onCommitted(reader.config(), view.state().control());
    }
  }

  private static Future<VirtualClusterConfig> select(
      VirtualClusterConfig config,
      SwitchoverMonitor reader,
      BooleanSupplier mayBeFenced,
      ClusterIdRegistry clusterIds,
      ProxyContext proxy) {
    return switch (reader.serve()) {
      case SOURCE, PAUSE -> check(config.onSource(mayBeFenced), clusterIds, proxy);
      case TARGET -> check(config.onTarget(reader.view().move()), clusterIds, proxy);
      case NOTHING -> fail("switched_over", reader.refusal().orElse(""), proxy);
    };
  }

  private static Future<VirtualClusterConfig> check(
      VirtualClusterConfig config, ClusterIdRegistry clusterIds, ProxyContext proxy) {
    return findMapProblem(config)
        .or(() -> clusterIds.findSwitchoverConflict(config))
        .map(conflict -> fail("switchover_conflict", conflict, proxy))
        .orElseGet(() -> proxy.controlExecutor().newSucceededFuture(config));
  }

  private static Future<VirtualClusterConfig> fail(
      String code, String message, ProxyContext proxy) {
    return proxy.controlExecutor().newFailedFuture(new InitializationException(code, message));
  }

  private static Optional<String> findMapProblem(VirtualClusterConfig config) {
    return config.map().map(MapFile::problem).filter(problem -> !problem.isEmpty());
  }

  /** Returns which of the target's brokers clients could not reach after the move, if any. */
  private Optional<String> findUnexposed(SwitchoverMonitor current) {
    var view = current.view();
    var tls =
        generations
            .find(cluster.lifecycle().generation())
            .map(it -> it.tlsContexts().gatewayContexts())
            .orElse(Map.of());
    for (var gateway :
        view.isCommitted() ? List.<GatewayConfig>of() : current.config().gateways()) {
      var mapping = new NodeAddressMapping(gateway);
      var _ = mapping.assignPorts(view.brokerIds(), true, 0);
      var missing = view.brokerIds().stream().filter(id -> !mapping.exposes(id)).sorted().toList();
      if (!missing.isEmpty()) {
        return Optional.of(
            "Gateway %s has no port for these brokers of the switchover's target: %s. %s."
                .formatted(
                    gateway.name(),
                    TruncatedListFormat.format(missing),
                    gateway.hasAutomaticPorts()
                        ? "Increase nodePortCount"
                        : "Add their IDs at the end of nodeIdRanges"));
      }
      // Clients cannot be verifying the names of a certificate that lacks the current ones.
      var context = tls.get(gateway.name());
      if (context != null
          && GatewayHostnameChecker.findMismatch(gateway, context.subjectAltNames()).isEmpty()) {
        var hosts =
            view.brokerIds().stream()
                .map(gateway::advertisedBrokerHost)
                .filter(host -> !context.subjectAltNames().covers(host))
                .sorted()
                .toList();
        if (!hosts.isEmpty()) {
          return Optional.of(
              "The certificate of gateway %s does not cover these brokers of the switchover's target: %s."
                  .formatted(gateway.name(), TruncatedListFormat.format(hosts)));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns whether a prepared generation is that of an attempt which has ended meanwhile. */
  boolean isObsolete(Generation prepared) {
    var current = monitor;
    return prepared.config().hasMoved()
        && current != null
        && current.config().onTarget(prepared.config().move()).equals(prepared.config())
        && !isWanted(current, prepared);
  }

  private static boolean isWanted(SwitchoverMonitor current, Generation target) {
    var serve = current.serve();
    return (serve == Serve.PAUSE || serve == Serve.TARGET)
        && current.view().move().equals(target.config().move());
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

  /** Reads both logs and acts on them. The future always succeeds, and waits for the target's. */
  Future<?> sync() {
    var current = monitor;
    reconcile(); // The pause must also end while a read hangs.
    if (current == null) {
      return proxy.controlExecutor().newSucceededFuture(true);
    }
    var _ = current.readSource();
    return current.readTarget().addListener(_ -> reconcile());
  }

  /** Like {@link #sync}, for the periodic check. */
  void poll() {
    if (monitor != null) {
      var _ = sync();
    }
    // The monitor follows the source's log.
    if (cluster.state() instanceof Serving(int number, _)
        && (monitor == null || generations.get(number).config().hasMoved())) {
      var generation = generations.get(number);
      generation
          .upstream()
          .checkDeparture()
          .ifPresent(
              check ->
                  check.addListener(
                      _ -> {
                        if (check.isSuccess()) {
                          setDeparture(generation, check.getNow());
                        }
                      }));
    }
  }

  /** Closes the connections to a Kafka cluster that has been left, and refuses new ones. */
  private void setDeparture(Generation generation, Optional<String> reason) {
    var identity = generation.upstream().identity();
    boolean news = reason.isPresent() && identity.departure().isEmpty();
    identity.setDeparture(reason);
    if (news) {
      LOG.atError()
          .addKeyValue("virtualCluster", cluster.config().name())
          .log("Refusing all clients. {}", reason.get());
      var _ =
          CloseOperation.start(
              generation.connections().stream().toList(),
              cluster.config().drain(),
              proxy.controlExecutor());
    }
  }

  /** Takes the next step towards what the logs say. Idempotent. */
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
    if (current.view().isCommitted()) {
      rememberCommit(current);
      generations.closeAbandoned();
    }
    var state = cluster.state();
    var source = generations.find(state.generation()).filter(it -> !it.config().hasMoved());
    source.ifPresent(it -> setDeparture(it, current.refusal()));
    boolean mustMove = source.isPresent() && (serve == Serve.PAUSE || serve == Serve.TARGET);
    if (isMoving(state)
        && state instanceof Initializing(int next, _, Setup.AfterDrain(int drained), _)) {
      boolean wanted = isWanted(current, generations.get(next));
      if (!wanted) {
        generations.swap(drained, next);
      }
      if (!wanted || serve == Serve.TARGET) {
        cluster.handle(new LifecycleEvent.Prepared(next, 1));
      }
    } else if (mustMove
        && state instanceof Serving
        && !state.isReloading()
        && !cluster.isReserved()
        && !now.isBefore(nextMove)) {
      UnexpectedErrors.watch(cluster.reconfigure(current.config()).thenAccept(this::onMoveStarted));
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
        failed
            ? cluster.lifecycle().lastFailure().map(InitializationFailure::cause)
            : Optional.empty();
    nextMove = failed ? proxy.clock().instant().plus(RETRY_INTERVAL) : Instant.MIN;
  }

  private void publish(SwitchoverProgress progress) {
    gauges.update(progress.phase(), progress.serving());
    if (progress.phase() == InstancePhase.READY) {
      unansweredBeforePause = metrics.unansweredProduceCount();
    } else if (progress.phase() == InstancePhase.MOVED) {
      metrics.apiUsage().setEnabled(false);
    }
    var name = cluster.config().name();
    if (progress.phase() != loggedPhase) {
      LOG.atInfo()
          .addKeyValue("virtualCluster", name)
          .addKeyValue("attempt", progress.attempt().orElse("none"))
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
    var view = current.view();
    var attempt = view.state().control().attempt();
    return Optional.of(
        new SwitchoverProgress(
            phase,
            current.serve() == Serve.NOTHING ? Serve.NOTHING : serving,
            view.targetClusterId(),
            attempt.isEmpty() ? Optional.empty() : Optional.of(attempt),
            // Read after the phase, because a connection is counted before it is removed.
            held ? (int) (metrics.unansweredProduceCount() - unansweredBeforePause) : 0,
            metrics.apiUsage().entries(),
            current.config().upstreams().anyMatch(it -> !it.logins().isEmpty()),
            current
                .refusal()
                .or(current::targetError)
                .or(current::sourceError)
                .or(() -> findUnexposed(current))
                .or(() -> moveError),
            phase == InstancePhase.MOVED ? Optional.empty() : current.copyReport()));
  }

  /**
   * An instance that starts during an attempt never reports that it has paused for it, because the
   * previous process may have left requests unanswered.
   */
  private InstancePhase phase(SwitchoverMonitor current, VirtualClusterState state, Serve serving) {
    if (serving == Serve.TARGET) {
      return InstancePhase.MOVED;
    }
    if (!isMoving(state) && !current.view().isCommitted()) {
      return current.serve() == Serve.PAUSE ? InstancePhase.PAUSING : InstancePhase.READY;
    }
    // A pause for an earlier attempt is going to end.
    boolean outdated = generations.active().stream().anyMatch(this::isObsolete);
    return serving == Serve.NOTHING && generations.connectionCount() == 0 && !outdated
        ? InstancePhase.PAUSED
        : InstancePhase.PAUSING;
  }

  /** Keeps what a command has reported about the copy, if there is a switchover. Thread-safe. */
  boolean reportCopy(CopyProgress progress) {
    var current = monitor;
    if (current != null) {
      current.setCopyReport(new SwitchoverProgress.CopyReport(progress, proxy.clock().instant()));
    }
    return current != null;
  }

  /** Called when the virtual cluster has been removed. */
  void removeMetrics() {
    monitor = null;
    gauges.clear();
  }
}
