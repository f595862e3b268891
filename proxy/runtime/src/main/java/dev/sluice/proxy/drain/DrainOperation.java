package dev.sluice.proxy.drain;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.proxy.config.DrainConfig;
import dev.sluice.proxy.config.DrainStrategy;
import dev.sluice.proxy.connection.ClientConnection;
import dev.sluice.proxy.connection.ConnectionRegistry;
import dev.sluice.proxy.connection.UndrainedConnectionInfo;
import dev.sluice.proxy.connection.UpstreamReconnectPolicy;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Closes the connections of one or more generations, or switches them to a new generation, and
 * tracks the progress.
 *
 * <p>Use only on the control thread, except for the listener methods and {@link #progress}.
 */
public final class DrainOperation
    implements ConnectionRegistry.DrainListener, ConnectionRegistry.ReconnectListener {

  private final Scope scope;
  private final Instant startedAt;
  private final EventExecutor controlExecutor;
  private final int initialConnections;
  private final Runnable onDrained;
  private final DrainConfig config;
  private final DrainScheduler scheduler;
  private final SlowDrainMonitor slowDrainMonitor;

  private final CompletableFuture<DrainReport> publishedReport = new CompletableFuture<>();
  private boolean completed;
  private volatile @Nullable LateConnections lateConnections;
  private final AtomicInteger lateConnectionCount = new AtomicInteger();
  private volatile QuiesceOptions options;
  private volatile Instant deadline;
  private volatile QuiesceReport totals = QuiesceReport.EMPTY;

  /** Creates and starts the drain. */
  DrainOperation(Scope scope, Window window, EventExecutor controlExecutor, Callbacks callbacks) {
    this.scope = scope;
    this.startedAt = window.startedAt();
    this.deadline = window.deadline();
    this.controlExecutor = controlExecutor;
    this.onDrained = callbacks.onDrained();
    this.config = scope.registries().getLast().context().config().drain();
    this.options = createOptions(window.timeout());
    this.scheduler =
        new DrainScheduler(
            options, config.reconnectWait(), controlExecutor, ClientConnection::quiesce);
    this.slowDrainMonitor =
        new SlowDrainMonitor(this::connections, controlExecutor, callbacks.onSlow());
    scope.registries().forEach(registry -> registry.setDrainListener(this));
    var connections = connections().toList();
    this.initialConnections = connections.size();
    var next = scope.switchTarget();
    if (next == null) {
      start(connections);
    } else {
      connections.forEach(connection -> switchTo(next, connection));
    }
    // Deferred so that the caller can finish its transition first.
    controlExecutor.execute(this::maybeNotifyDrained);
  }

  private void switchTo(SwitchTarget next, ClientConnection connection) {
    connection.switchTo(
        next.registry(),
        next.reconnectPolicy(),
        scope.outlivesDeadline() ? options.withoutDeadline() : options);
  }

  private void start(List<ClientConnection> connections) {
    switch (config.strategy()) {
      case QUIESCE -> scheduler.start(connections);
      case SUSPEND_READS -> connections.forEach(connection -> connection.quiesce(options));
      case FORCE_CLOSE -> connections.forEach(ClientConnection::forceClose);
    }
  }

  /**
   * The connections to drain and their destination.
   *
   * @param registries the connections to drain, oldest generation first
   * @param switchTarget the generation to switch connections to, or null to close them
   */
  public record Scope(
      SwitchMode mode, List<ConnectionRegistry> registries, @Nullable SwitchTarget switchTarget) {
    public Scope {
      registries = List.copyOf(registries);
    }

    /**
     * Returns whether connections keep waiting for their switch after the deadline. Only a change
     * that restricts access justifies closing them.
     */
    public boolean outlivesDeadline() {
      return switchTarget != null
          && !switchTarget.registry().context().mayRestrict(registries.getLast().context());
    }
  }

  /** The generation that takes over the connections in an in-place switch. */
  public record SwitchTarget(
      ConnectionRegistry registry, UpstreamReconnectPolicy reconnectPolicy) {}

  /**
   * Callbacks that run on the control thread.
   *
   * @param onDrained called when no connection remains, possibly more than once
   * @param onSlow called at most once, with a sample of the remaining connections
   */
  record Callbacks(Runnable onDrained, Consumer<List<UndrainedConnectionInfo>> onSlow) {}

  record Window(Instant startedAt, Instant deadline) {

    Duration timeout() {
      var timeout = Duration.between(startedAt, deadline);
      return timeout.isNegative() ? Duration.ZERO : timeout;
    }
  }

  private QuiesceOptions createOptions(Duration timeout) {
    return QuiesceOptions.of(
        QuiesceOptions.QuiesceMode.THROTTLE_AND_CLOSE,
        config.throttleTime(),
        System.nanoTime(),
        timeout);
  }

  /**
   * Serves new connections for a while, as described in {@link LateConnections}.
   *
   * @return false if this was already requested
   */
  boolean serveLateConnections(Supplier<Future<?>> closePorts) {
    if (lateConnections != null) {
      return false;
    }
    var late =
        new LateConnections(
            connections().toList(), closePorts, this::drainLateConnections, controlExecutor);
    lateConnections = late;
    late.schedulePortClose(options);
    return true;
  }

  private void drainLateConnections(List<ClientConnection> connections) {
    if (!completed) {
      start(connections.stream().filter(connection -> !scheduler.contains(connection)).toList());
      maybeNotifyDrained();
    }
  }

  /** Closes the ports now if they were kept open for late connections. */
  void closePorts() {
    var late = lateConnections;
    if (late != null) {
      late.closePorts();
    }
  }

  private boolean expectsLateConnections() {
    var late = lateConnections;
    return late != null && late.mayArrive();
  }

  void tightenDeadline(Window window) {
    deadline = window.deadline();
    options = createOptions(window.timeout());
    var late = lateConnections;
    if (late != null) {
      late.schedulePortClose(options);
    }
    scheduler.tightenDeadline(options);
    connections().forEach(connection -> connection.tightenDeadline(options));
  }

  /** Stops scheduling and monitoring. Results that arrive later still count towards the report. */
  void complete() {
    completed = true;
    closePorts();
    scheduler.stop();
    slowDrainMonitor.stop();
  }

  private void schedule(ClientConnection connection) {
    var late = lateConnections;
    if (late != null && late.mayArrive()) {
      late.add(connection);
    } else if (!completed) {
      scheduler.add(connection);
    }
  }

  @Override
  public void onAcceptCompleted() {
    controlExecutor.execute(this::maybeNotifyDrained);
  }

  @Override
  public boolean acceptsLateConnections() {
    return lateConnections != null;
  }

  @Override
  public void onLateConnection(ClientConnection connection) {
    if (acceptsLateConnections()) {
      lateConnectionCount.incrementAndGet();
      scope.registries().getLast().context().metrics().recordLateConnection();
    }
    var next = scope.switchTarget();
    if (next != null) {
      switchTo(next, connection);
    } else if (config.strategy() == DrainStrategy.QUIESCE || acceptsLateConnections()) {
      controlExecutor.execute(() -> schedule(connection));
    } else {
      connection.quiesce(options);
    }
  }

  @Override
  public void onSwitchImpossible(ClientConnection connection) {
    controlExecutor.execute(() -> schedule(connection));
  }

  @Override
  public void onHalfClosed(ClientConnection connection) {
    controlExecutor.execute(() -> onConnectionClosed(connection));
  }

  private void onConnectionClosed(ClientConnection connection) {
    scheduler.onConnectionClosed(connection);
    var late = lateConnections;
    if (late != null) {
      late.onConnectionClosed(connection);
    }
  }

  @Override
  public void onQuiesced(QuiesceReport report) {
    controlExecutor.execute(() -> totals = totals.plus(report));
  }

  @Override
  public void onConnectionRemoved(ClientConnection connection) {
    controlExecutor.execute(
        () -> {
          onConnectionClosed(connection);
          maybeNotifyDrained();
        });
  }

  @Override
  public void onFirstResponse(ClientConnection connection) {
    var key = connection.key(0);
    controlExecutor.execute(() -> scheduler.onReconnected(key));
  }

  private void maybeNotifyDrained() {
    if (!completed
        && !expectsLateConnections()
        && scope.registries().stream().allMatch(registry -> registry.isEmpty())) {
      onDrained.run();
    }
  }

  private Stream<ClientConnection> connections() {
    return scope.registries().stream().flatMap(registry -> registry.stream());
  }

  int remainingConnections() {
    return scope.registries().stream().mapToInt(registry -> registry.size()).sum();
  }

  /** Returns the current progress. Thread-safe. */
  DrainProgress progress() {
    return new DrainProgress(
        scope.mode(),
        startedAt,
        deadline,
        initialConnections,
        lateConnectionCount.get(),
        remainingConnections(),
        slowDrainMonitor.longestWaiting(),
        totals);
  }

  DrainReport report(Instant now) {
    return new DrainReport(
        scope.mode(),
        scope.registries().getLast().context().generation(),
        startedAt,
        Duration.between(startedAt, now),
        initialConnections,
        lateConnectionCount.get(),
        outlivesDeadline() ? remainingConnections() : 0,
        totals.plusReconnectWaitsExpired(scheduler.reconnectWaitsExpired()));
  }

  boolean outlivesDeadline() {
    return scope.outlivesDeadline();
  }

  CompletableFuture<DrainReport> publishedReport() {
    return publishedReport;
  }
}
