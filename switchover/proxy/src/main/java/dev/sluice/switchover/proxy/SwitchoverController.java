package dev.sluice.switchover.proxy;

import static dev.sluice.switchover.proxy.config.SwitchoverConfig.controlTopic;
import static dev.sluice.switchover.proxy.config.SwitchoverConfig.hasMoved;
import static dev.sluice.switchover.proxy.config.SwitchoverConfig.onSource;
import static dev.sluice.switchover.proxy.config.SwitchoverConfig.onTarget;
import static dev.sluice.switchover.proxy.config.SwitchoverConfig.withMap;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.cluster.Generation;
import dev.sluice.proxy.cluster.GenerationManager;
import dev.sluice.proxy.cluster.Selection;
import dev.sluice.proxy.cluster.UpstreamSelector;
import dev.sluice.proxy.cluster.VirtualCluster;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayHostnameChecker;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.TruncatedListFormat;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.UnexpectedErrors;
import dev.sluice.proxy.upstream.UpstreamHealth.Status;
import dev.sluice.switchover.protocol.CopyProgress;
import dev.sluice.switchover.protocol.InstancePhase;
import dev.sluice.switchover.protocol.InstanceState;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import dev.sluice.switchover.protocol.LoginReport;
import dev.sluice.switchover.proxy.SwitchoverMonitor.View;
import dev.sluice.switchover.proxy.config.MapFile;
import dev.sluice.switchover.proxy.config.SwitchoverConfig;
import dev.sluice.switchover.proxy.config.SwitchoverFilters;
import dev.sluice.switchover.proxy.login.TargetLoginCheck;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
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
 * attempt is cleaned up or the pause ends, the drained generation serves again.
 *
 * <p>If the instance reads a commit while it still serves the source, it closes the source's
 * connections at once, in any lifecycle state. New connections are queued until the target's
 * generation is ready.
 *
 * <p>{@link #call} and {@link #status} are thread-safe. All other methods must be called on the
 * control thread.
 */
public final class SwitchoverController implements UpstreamSelector {

  private static final Logger LOG = LoggerFactory.getLogger(SwitchoverController.class);

  /**
   * Half of {@code CutoverState.FENCE_LIMIT}, which leaves the command the other half to catch up
   * and stop the mirror before it fences the source.
   */
  private static final Duration MAX_DRAIN = Duration.ofSeconds(5);

  private static final Duration PAUSED_POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

  /**
   * The configuration of the next generation.
   *
   * @param refusal why the logs allow neither Kafka cluster to be served, or empty if they allow
   *     one
   */
  private record Choice(VirtualClusterConfig config, Optional<InitializationException> refusal) {}

  private final VirtualCluster cluster;
  private final GenerationManager generations;
  private final SelectorContext context;
  private final VirtualClusterMetrics metrics;
  private final ProxyContext proxy;
  private final SwitchoverMetrics gauges;
  private @Nullable Future<?> nextSync;

  /** The monitor for the current configuration, or null if it has no switchover. */
  private volatile @Nullable SwitchoverMonitor monitor;

  /**
   * The temporary monitor with which the last reload read the logs. The next monitor starts with
   * the result of that read.
   */
  private @Nullable SwitchoverMonitor candidate;

  /** Why the target's generation could not be prepared. */
  private volatile Optional<String> moveError = Optional.empty();

  /**
   * The last configuration that has passed {@link #checkTargetLogins}. A configuration includes the
   * digests of the login files, so a changed file needs a new check.
   */
  private @Nullable VirtualClusterConfig checkedConfig;

  private volatile long unansweredBeforePause;
  private Instant nextMove = Instant.MIN;
  private InstancePhase loggedPhase = InstancePhase.READY;
  private boolean loggedError;

  SwitchoverController(VirtualCluster cluster, SelectorContext context) {
    this.cluster = cluster;
    this.generations = cluster.generations();
    this.context = context;
    this.metrics = cluster.metrics();
    this.proxy = context.proxy();
    this.gauges = new SwitchoverMetrics(proxy.meterRegistry(), cluster.config().name());
    onChanged();
  }

  /**
   * Calls the controller of a virtual cluster on the control thread. Allowed in any state.
   *
   * @param proxy a proxy that was started with {@link SwitchoverSelectors}
   * @return empty if the virtual cluster does not exist
   */
  public static <T> Optional<CompletionStage<T>> call(
      Proxy proxy, String name, Function<SwitchoverController, CompletionStage<T>> call) {
    return proxy.callSelector(name, selector -> call.apply((SwitchoverController) selector));
  }

  /** Monitors the current configuration unless the virtual cluster is stopped. */
  @Override
  public void onChanged() {
    var config = cluster.config();
    boolean stopped = cluster.state() instanceof Stopped;
    var previous = monitor;
    if (previous == null
        || !previous.config().equals(config)
        || (previous.isClosed() && !stopped)) {
      monitor = SwitchoverConfig.of(config).target().isEmpty() ? null : newMonitor(config);
      if (previous != null) {
        previous.close();
      }
      if (monitor == null) {
        gauges.clear();
      }
      metrics.apiUsage().setEnabled(monitor != null && context.commits().find(config).isEmpty());
    }
    var current = monitor;
    if (current != null && stopped) {
      current.close();
    }
  }

  /**
   * Creates a monitor that starts with what earlier monitors have read in the same control topic. A
   * commit is final, so it is always kept. Any other state is kept only if the target's bootstrap
   * servers are unchanged, because other servers may have another log.
   */
  private SwitchoverMonitor newMonitor(VirtualClusterConfig config) {
    var servers = SwitchoverConfig.of(config).target().orElseThrow().bootstrapServers();
    var known = View.UNREAD;
    for (var other :
        Stream.concat(Stream.ofNullable(monitor), Stream.ofNullable(candidate)).toList()) {
      boolean sameLogs =
          SwitchoverConfig.of(other.config())
              .target()
              .orElseThrow()
              .bootstrapServers()
              .equals(servers);
      if (controlTopic(other.config()).equals(controlTopic(config))
          && !known.isCommitted()
          && (other.view().isCommitted() || (sameLogs && known.targetClusterId().isEmpty()))) {
        known = other.view();
      }
    }
    return new SwitchoverMonitor(config, known, context);
  }

  /**
   * Tries the logins of the target, and predicts which clients would be refused after the move. An
   * attempt has no time for this check, so an instance with such logins pauses only with a
   * configuration that has passed this check.
   */
  public CompletionStage<LoginReport> checkTargetLogins(LoginReport.Request request) {
    var source = generations.find(cluster.lifecycle().generation());
    var targetId =
        progress(cluster.lifecycle())
            .filter(it -> it.serving() == Serve.SOURCE)
            .flatMap(SwitchoverProgress::targetClusterId);
    if (source.isEmpty() || targetId.isEmpty()) {
      return completedFuture(
          LoginReport.refused(
              "Cannot try the logins, because the source of a switchover is not being served."));
    }
    var requested = cluster.config();
    var target = onTarget(requested, Optional.empty(), targetId);
    return TargetLoginCheck.run(cluster, source.get(), target, request, proxy)
        .thenApplyAsync(
            report -> {
              if (report.refusals().isEmpty()) {
                checkedConfig = requested;
              }
              return report;
            },
            proxy.controlExecutor());
  }

  /** Called on event loops. */
  private boolean mayBeFenced() {
    var current = monitor;
    return current != null && current.view().state().mayBeFenced(proxy.clock().instant());
  }

  @Override
  public Future<Selection> select(VirtualClusterConfig requested, boolean dryRun) {
    return NettyFutures.map(
        choose(requested, dryRun),
        proxy.controlExecutor(),
        choice ->
            new SwitchoverSelection(
                choice.config,
                findPause(choice.config),
                () ->
                    isObsolete(choice.config)
                        ? Optional.of(
                            new InitializationException(
                                "switchover_aborted", "The attempt to switch over has ended."))
                        : choice.refusal,
                context));
  }

  /** A generation that takes the clients from the source to the target needs the pause. */
  private Optional<Selection.Pause> findPause(VirtualClusterConfig next) {
    if (!hasMoved(next)
        || !(cluster.state() instanceof Serving(int number, _))
        || hasMoved(generations.get(number).config())) {
      return Optional.empty();
    }
    return Optional.of(
        new Selection.Pause(
            Collections.min(List.of(cluster.config().drainTimeout(), MAX_DRAIN)),
            "Pausing for the switchover to Kafka cluster " + next.clusterId().orElseThrow() + "."));
  }

  /** Returns the configuration that the next generation gets in place of the requested one. */
  private Future<Choice> choose(VirtualClusterConfig config, boolean dryRun) {
    var current = monitor;
    var control = proxy.controlExecutor();
    if (SwitchoverConfig.of(config).target().isEmpty() || findMapProblem(config).isPresent()) {
      return check(withMap(config), context);
    }
    if (current == null
        || !SwitchoverConfig.of(current.config())
            .target()
            .equals(SwitchoverConfig.of(config).target())
        || !controlTopic(current.config()).equals(controlTopic(config))) {
      var next = newMonitor(config);
      candidate = dryRun ? candidate : next;
      return NettyFutures.then(
          requireRead(next, proxy).addListener(_ -> next.close()),
          control,
          _ -> chooseFromLogs(config, next, dryRun));
    }
    if (!(cluster.state() instanceof Serving)) {
      return NettyFutures.then(
          requireRead(current, proxy), control, _ -> chooseAfterPause(current));
    }
    // Pause only if the configuration is unchanged. A reload is first applied on the source, so
    // that an abort can return to the drained generation.
    if (current.serve() == Serve.PAUSE && config.equals(current.config())) {
      if (!SwitchoverConfig.of(config).target().get().logins().isEmpty()
          && !config.equals(checkedConfig)) {
        return fail(
            "login_failed",
            "The logins of switchover.to have not been checked since the last start or change of the configuration. List this instance in 'instances', and repeat 'sluice switchover run'.",
            proxy);
      }
      return findUnexposed(current)
          .map(error -> fail("switchover_unexposed", error, proxy))
          .orElseGet(() -> check(onTarget(config, current.view().move()), context));
    }
    return chooseFromLogs(config, current, dryRun);
  }

  /** Like {@link #select}, for the dry run of a virtual cluster that is not serving. */
  static Future<Selection> predict(VirtualClusterConfig config, SelectorContext context) {
    var proxy = context.proxy();
    Future<Choice> chosen;
    if (SwitchoverConfig.of(config).target().isEmpty() || findMapProblem(config).isPresent()) {
      chosen = check(withMap(config), context);
    } else {
      var once = new SwitchoverMonitor(config, View.UNREAD, context);
      chosen =
          NettyFutures.then(
              requireRead(once, proxy).addListener(_ -> once.close()),
              proxy.controlExecutor(),
              _ -> chooseFromLogs(config, once, () -> false, context));
    }
    return NettyFutures.map(
        chosen,
        proxy.controlExecutor(),
        it -> new SwitchoverSelection(it.config, Optional.empty(), it::refusal, context));
  }

  private Future<Choice> chooseAfterPause(SwitchoverMonitor current) {
    if (current.isClosed() || current.serve() != Serve.PAUSE) {
      return chooseFromLogs(current.config(), current, false);
    }
    var _ = readLogs();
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

  private Future<Choice> chooseFromLogs(
      VirtualClusterConfig config, SwitchoverMonitor reader, boolean dryRun) {
    if (!dryRun) {
      rememberCommit(reader);
    }
    return chooseFromLogs(config, reader, this::mayBeFenced, context);
  }

  /**
   * Must be called before the target serves its first client, so that no reload can remove the map
   * from clients that have moved.
   */
  private void rememberCommit(SwitchoverMonitor reader) {
    var view = reader.view();
    if (view.isCommitted()) {
      context.commits().add(reader.config(), view.state().control());
    }
  }

  private static Future<Choice> chooseFromLogs(
      VirtualClusterConfig config,
      SwitchoverMonitor reader,
      BooleanSupplier mayBeFenced,
      SelectorContext context) {
    return switch (reader.serve()) {
      case SOURCE, PAUSE -> check(onSource(config, mayBeFenced), context);
      case TARGET -> check(onTarget(config, reader.view().move()), context);
      case NOTHING -> {
        var refusal = new InitializationException("switched_over", reader.refusal().orElse(""));
        yield NettyFutures.map(
            check(onSource(config, mayBeFenced), context),
            context.proxy().controlExecutor(),
            it -> new Choice(it.config, Optional.of(refusal)));
      }
    };
  }

  private static Future<Choice> check(VirtualClusterConfig config, SelectorContext context) {
    return findMapProblem(config)
        .or(() -> context.commits().findConflict(config))
        .map(conflict -> fail("switchover_conflict", conflict, context.proxy()))
        .orElseGet(
            () ->
                context
                    .proxy()
                    .controlExecutor()
                    .newSucceededFuture(new Choice(config, Optional.empty())));
  }

  private static Future<Choice> fail(String code, String message, ProxyContext proxy) {
    return proxy.controlExecutor().newFailedFuture(new InitializationException(code, message));
  }

  private static Optional<String> findMapProblem(VirtualClusterConfig config) {
    return SwitchoverConfig.of(config)
        .map()
        .map(MapFile::problem)
        .filter(problem -> !problem.isEmpty());
  }

  /**
   * Returns an error that lists the target's brokers that clients could not reach after the move,
   * because a gateway has no port or no certificate name for them.
   */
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
      // If the certificate does not even cover the gateway's current hostnames, clients cannot be
      // verifying hostnames, so the target's brokers need not be covered either.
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

  /**
   * Returns whether a generation's configuration is for an attempt that has ended without a commit.
   */
  private boolean isObsolete(VirtualClusterConfig prepared) {
    var current = monitor;
    return hasMoved(prepared)
        && current != null
        && onTarget(current.config(), SwitchoverConfig.of(prepared).move()).equals(prepared)
        && !isWanted(current, prepared);
  }

  private static boolean isWanted(SwitchoverMonitor current, VirtualClusterConfig target) {
    var serve = current.serve();
    return (serve == Serve.PAUSE || serve == Serve.TARGET)
        && current.view().move().equals(SwitchoverConfig.of(target).move());
  }

  @Override
  public void onPaused() {
    reconcile();
  }

  /**
   * Reads both logs now, and acts on them. The read can take as long as the connect timeout for
   * each server.
   *
   * @return the progress afterwards, or empty if the virtual cluster has no switchover
   */
  public CompletionStage<Optional<SwitchoverProgress>> sync() {
    return NettyFutures.toStage(readLogs()).thenApply(_ -> progress(cluster.lifecycle()));
  }

  /** Returns the committed map that clients are being served with, if any. */
  public Optional<SwitchoverFilters.Move> servedMap() {
    return cluster.state() instanceof Serving(int number, _)
        ? SwitchoverConfig.of(generations.get(number).config()).servedMap()
        : Optional.empty();
  }

  /**
   * Reads both logs and acts on them. The future always succeeds, and waits only for the read of
   * the control log.
   */
  private Future<?> readLogs() {
    var current = monitor;
    reconcile(); // The pause must also end while a read hangs.
    if (current == null) {
      return proxy.controlExecutor().newSucceededFuture(true);
    }
    var _ = current.readSource();
    return current.readTarget().addListener(_ -> reconcile());
  }

  @Override
  public void poll() {
    if (monitor != null) {
      var _ = readLogs();
    }
    if (cluster.state() instanceof Serving(int number, _)) {
      var generation = generations.get(number);
      var selection = (SwitchoverSelection) generation.selection();
      // While the source of a switchover is served, the monitor follows the fence log.
      if (monitor == null || hasMoved(generation.config()) || selection.departure().isPresent()) {
        selection.recheck(() -> updateRefusal(generation));
      }
    }
  }

  private void updateRefusal(Generation generation) {
    var current = monitor;
    var ofLogs =
        current == null || hasMoved(generation.config())
            ? Optional.<String>empty()
            : current.refusal();
    cluster.refuseClients(
        generation, ofLogs.or(((SwitchoverSelection) generation.selection())::departure));
  }

  /** Takes the next step towards the state that the logs require. Idempotent. */
  private void reconcile() {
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
    var source = generations.find(state.generation()).filter(it -> !hasMoved(it.config()));
    source.ifPresent(this::updateRefusal);
    boolean mustMove = source.isPresent() && (serve == Serve.PAUSE || serve == Serve.TARGET);
    if (cluster.findPause(state).isPresent() && state instanceof Initializing) {
      boolean wanted = isWanted(current, generations.get(state.generation()).config());
      if (!wanted || serve == Serve.TARGET) {
        cluster.endPause(wanted);
      }
    } else if (mustMove
        && state instanceof Serving
        && !state.isReloading()
        && !cluster.isReserved()
        && !now.isBefore(nextMove)) {
      UnexpectedErrors.watch(cluster.reconfigure(current.config()).thenAccept(this::onMoveStarted));
    }
    if (mustMove || serve == Serve.PAUSE) {
      if (nextSync != null) {
        nextSync.cancel(false);
      }
      nextSync =
          proxy
              .controlExecutor()
              .schedule(
                  () -> {
                    var _ = readLogs();
                  },
                  PAUSED_POLL_INTERVAL.toMillis(),
                  TimeUnit.MILLISECONDS);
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

  @Override
  public Optional<Status> status(VirtualClusterLifecycle lifecycle) {
    return progress(lifecycle).map(Status.class::cast);
  }

  private Optional<SwitchoverProgress> progress(VirtualClusterLifecycle lifecycle) {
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
            .map(it -> hasMoved(it.config()) ? Serve.TARGET : Serve.SOURCE)
            .orElse(Serve.NOTHING);
    var phase = phase(current, state, serving);
    var refusal =
        current
            .refusal()
            .or(
                () ->
                    generations
                        .find(state.generation())
                        .flatMap(it -> it.upstream().identity().clientRefusal()));
    boolean held = phase == InstancePhase.PAUSING || phase == InstancePhase.PAUSED;
    var view = current.view();
    var attempt = view.state().control().attempt();
    return Optional.of(
        new SwitchoverProgress(
            phase,
            refusal.isPresent() ? Serve.NOTHING : serving,
            view.targetClusterId(),
            attempt.isEmpty() ? Optional.empty() : Optional.of(attempt),
            // Read after the phase, because a connection is counted before it is removed.
            held ? (int) (metrics.unansweredProduceCount() - unansweredBeforePause) : 0,
            metrics.apiUsage().entries(),
            current.config().upstreams().anyMatch(it -> !it.logins().isEmpty()),
            refusal
                .or(current::targetError)
                .or(current::sourceError)
                .or(() -> findUnexposed(current))
                .or(() -> moveError),
            phase == InstancePhase.MOVED ? Optional.empty() : current.copyReport()));
  }

  /**
   * An instance that starts during an attempt never reports {@code PAUSED} for that attempt,
   * because the previous process may have left requests unanswered.
   */
  private InstancePhase phase(SwitchoverMonitor current, VirtualClusterState state, Serve serving) {
    if (serving == Serve.TARGET) {
      return InstancePhase.MOVED;
    }
    if (cluster.findPause(state).isEmpty() && !current.view().isCommitted()) {
      return current.serve() == Serve.PAUSE ? InstancePhase.PAUSING : InstancePhase.READY;
    }
    // A pause for an earlier attempt is about to end, so it must not be reported as PAUSED.
    boolean outdated =
        generations.active().stream().map(Generation::config).anyMatch(this::isObsolete);
    return serving == Serve.NOTHING && generations.connectionCount() == 0 && !outdated
        ? InstancePhase.PAUSED
        : InstancePhase.PAUSING;
  }

  /**
   * Stores the copy progress that a command has reported, so that the status can show it. Returns
   * empty without a switchover.
   */
  public Optional<SwitchoverProgress> reportCopy(CopyProgress progress) {
    var current = monitor;
    if (current != null) {
      current.setCopyReport(new SwitchoverProgress.CopyReport(progress, proxy.clock().instant()));
    }
    return progress(cluster.lifecycle());
  }

  @Override
  public void close() {
    monitor = null;
    gauges.clear();
  }
}
