package dev.sluice.proxy;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.ProxyState;
import dev.sluice.lifecycle.TransitionResult;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running proxy with its virtual clusters. Thread-safe; no method blocks. */
public final class Proxy {

  private static final Logger LOG = LoggerFactory.getLogger(Proxy.class);

  private static final Duration LOOK_AROUND = Duration.ofSeconds(1);

  private static final Duration LOOP_END = Duration.ofSeconds(2);

  private final NetworkContext engine;
  private final EventLoopGroup loops;
  private final ControlExecutor controlLoop;
  private final Control control;
  private final VirtualClusterManager host;
  private final Reconfiguration reconfiguration;
  private final CompletableFuture<ShutdownResult> ended = new CompletableFuture<>();

  private boolean endedAlready;

  private Proxy(ProxyConfig spec, MeterRegistry registry, Clock clock, LifecycleListener listener) {
    var transport = Transport.best();
    this.loops =
        new MultiThreadIoEventLoopGroup(
            spec.network().workerThreads(),
            new DefaultThreadFactory("sluice-worker"),
            transport.ioHandler());
    this.controlLoop = new ControlExecutor(new DefaultThreadFactory("sluice-control"));
    this.engine =
        new NetworkContext(
            transport,
            loops,
            task -> Thread.ofVirtual().name("tls-task").start(task),
            new SniPortRegistry(controlLoop),
            new RetiredListenerRegistry(controlLoop),
            controlLoop,
            spec.network(),
            spec.closePortsFirst(),
            new PortOwnerLookup(),
            registry,
            new ProxyMetrics(registry, spec.network()),
            clock);
    this.control = new Control(engine.control());
    this.host = new VirtualClusterManager(spec, engine, listener, this::end);
    this.reconfiguration = new Reconfiguration(host, control);
    LOG.atDebug().addKeyValue("transport", transport.name()).log("Proxy made");
  }

  /**
   * Starts all virtual clusters and returns without waiting for them to serve.
   *
   * @param registry the registry for the data path metrics
   * @param listener receives all lifecycle events, starting with the first
   */
  public static Proxy start(
      ProxyConfig spec, MeterRegistry registry, Clock clock, LifecycleListener listener) {
    var proxy = new Proxy(spec, registry, clock, listener);
    var executor = proxy.engine.control();
    executor.execute(proxy.host::begin);
    executor.scheduleAtFixedRate(
        () -> ControlExecutor.runGuarded(proxy::lookAround),
        LOOK_AROUND.toMillis(),
        LOOK_AROUND.toMillis(),
        TimeUnit.MILLISECONDS);
    return proxy;
  }

  private void lookAround() {
    host.hosts()
        .values()
        .forEach(cluster -> ControlExecutor.runGuarded(cluster::lookAfterConnections));
    engine.sharedPorts().tellLeftOut();
  }

  VirtualClusterManager host() {
    return host;
  }

  /** Returns the status of all virtual clusters, in configuration order. */
  public List<VirtualClusterStatus> virtualClusters() {
    return host.hosts().values().stream().map(VirtualCluster::view).toList();
  }

  /** Returns the status of a virtual cluster, or empty if it does not exist. */
  public Optional<VirtualClusterStatus> virtualCluster(String name) {
    return host.host(name).map(VirtualCluster::view);
  }

  /** Returns the lifecycle snapshots of all virtual clusters. */
  public List<LifecycleSnapshot> lives() {
    return host.hosts().values().stream().map(VirtualCluster::life).toList();
  }

  /** Returns the overall state, derived from the states of the virtual clusters. */
  public ProxyState state() {
    return ProxyState.of(lives());
  }

  /** Adds a lifecycle listener. Closing the result removes it. */
  public AutoCloseable listen(LifecycleListener listener) {
    host.listeners().add(listener);
    return () -> host.listeners().remove(listener);
  }

  /**
   * Retries a failed virtual cluster immediately.
   *
   * @return the result, which is a rejection if there is nothing to retry; empty if the cluster
   *     does not exist. The stage fails if the proxy has shut down.
   */
  public Optional<CompletionStage<TransitionResult>> retry(String name) {
    return asked(name, one -> control.supply(() -> one.tell(new LifecycleEvent.RetryAsked())));
  }

  /**
   * Starts to drain and stop a virtual cluster. Its lifecycle shows when the drain completes.
   *
   * @return see {@link #retry}; rejected during a reload
   */
  public Optional<CompletionStage<TransitionResult>> drain(String name) {
    return asked(
        name,
        one -> control.supply(() -> one.tell(new LifecycleEvent.DrainAsked(host.deadline(one)))));
  }

  /**
   * Starts a stopped virtual cluster with its last configuration.
   *
   * @return see {@link #retry}; rejected unless the cluster is stopped
   */
  public Optional<CompletionStage<TransitionResult>> start(String name) {
    return asked(name, one -> control.supply(() -> host.add(one.spec())));
  }

  /**
   * Replaces a virtual cluster's generation with a new one of the same configuration. The cluster
   * keeps serving, and counts as reloading until the previous generation has no connections.
   *
   * @param clients whether client connections are kept or closed
   * @return the result of the switch or of the failed preparation, otherwise as for {@link #retry};
   *     rejected if the cluster is reloading or not serving
   */
  public Optional<CompletionStage<TransitionResult>> restart(String name, RestartMode clients) {
    return asked(
        name,
        one -> control.compose(() -> new RestartOperation(one, clients, engine.clock()).begin()));
  }

  /** Runs an operator command, or rejects it if a reload is changing the cluster. */
  private Optional<CompletionStage<TransitionResult>> asked(
      String name, Function<VirtualCluster, CompletionStage<TransitionResult>> what) {
    return host.host(name)
        .map(
            one ->
                control.compose(
                    () ->
                        host.reloads().concerns(name)
                            ? CompletableFuture.completedFuture(CommandRejections.underReload())
                            : what.apply(one)));
  }

  /**
   * Applies a new configuration. Reloads run one at a time, and a newer request supersedes a
   * waiting one.
   *
   * @return the report, completed on the control thread; fails if the proxy has shut down
   */
  public CompletionStage<ReloadReport> reload(ReloadRequest request) {
    return control.compose(() -> host.reloads().reload(request));
  }

  /** Returns what {@link #reload} would do, without making changes. */
  public CompletionStage<ReloadReport> planReload(ReloadRequest request) {
    return control.supply(
        () -> ReloadReport.planned(host.reloads().plan(request), request.policy().strategy()));
  }

  /** Returns low-level access to the individual steps of a reload. */
  public Reconfiguration reconfiguration() {
    return reconfiguration;
  }

  /**
   * Shuts down gracefully, waiting for in-flight requests up to the shutdown timeout. Idempotent.
   *
   * @param why the reason to log
   */
  public CompletionStage<ShutdownResult> stop(String why) {
    try {
      engine.control().execute(() -> host.shutDown(new ShutdownResult(false, why)));
    } catch (RejectedExecutionException _) {
      // The proxy has already shut down.
    }
    return ended;
  }

  /**
   * Returns a stage that completes when the proxy has shut down, by {@link #stop} or by failure
   * policy.
   */
  public CompletionStage<ShutdownResult> ended() {
    return ended;
  }

  /** Returns whether shutdown has started or completed. */
  public boolean isStopping() {
    return host.ending().isPresent();
  }

  private void end() {
    if (endedAlready) {
      return;
    }
    endedAlready = true;
    loops
        .shutdownGracefully(0, LOOP_END.toMillis(), TimeUnit.MILLISECONDS)
        .addListener(
            _ ->
                controlLoop
                    .shutdownGracefully(0, LOOP_END.toMillis(), TimeUnit.MILLISECONDS)
                    .addListener(_ -> host.ending().ifPresent(this::ended)));
  }

  private void ended(ShutdownResult how) {
    LOG.atInfo().addKeyValue("reason", how.why()).log("Ended");
    ended.complete(how);
  }
}
