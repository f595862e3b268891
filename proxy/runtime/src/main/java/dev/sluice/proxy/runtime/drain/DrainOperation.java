// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.ConnectionRegistry;
import dev.sluice.proxy.runtime.connection.UndrainedConnectionInfo;
import dev.sluice.proxy.runtime.connection.quiesce.Successor;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Empties one or more generations. Each connection is switched to the next generation or closed, as
 * {@link Successor#decide} says.
 *
 * <p>Use only on the control thread, except for the listener methods and {@link #progress}.
 */
public final class DrainOperation
    implements ConnectionRegistry.DrainListener, ConnectionRegistry.ReconnectListener {

  private static final Logger LOG = LoggerFactory.getLogger(DrainOperation.class);

  /**
   * The connections to drain and their destination.
   *
   * @param registries the connections to drain, oldest generation first
   * @param next the generation that accepts new connections meanwhile, or null if there is none
   */
  public record Scope(
      List<ConnectionRegistry> registries, Successor successor, @Nullable ConnectionRegistry next) {
    public Scope {
      registries = List.copyOf(registries);
    }

    int connectionCount() {
      return registries.stream().mapToInt(ConnectionRegistry::size).sum();
    }

    /**
     * Returns whether connections keep waiting for their switch after the deadline. Only a change
     * that restricts access justifies closing them.
     */
    public boolean outlivesDeadline() {
      return successor instanceof Successor.InPlace(var context, _)
          && !context.mayRestrict(registries.getLast().context());
    }

    /** Returns the connections whose broker connection the successor may not use. */
    Stream<ClientConnection> withReplacedBroker() {
      if (!(successor instanceof Successor.InPlace next)) {
        return Stream.empty();
      }
      return registries.stream()
          .flatMap(ConnectionRegistry::stream)
          .filter(connection -> connection.needsNewBroker(next));
    }
  }

  private final Scope scope;
  private final Instant startedAt;
  private final EventExecutor controlExecutor;
  private final Runnable onDrained;
  private final DrainScheduler scheduler;
  private final SlowDrainMonitor slowDrainMonitor;
  private final CompletableFuture<DrainReport> publishedReport = new CompletableFuture<>();
  private final AtomicInteger lateConnectionCount = new AtomicInteger();

  private boolean completed;
  private volatile @Nullable LateConnections lateConnections;
  private volatile DrainDeadline deadline;
  private volatile Instant endsAt;
  private volatile DrainCounts counts = DrainCounts.NONE;

  /**
   * Creates and starts the drain. The callbacks run on the control thread.
   *
   * @param onDrained called when no connection remains, possibly more than once
   * @param onSlow called at most once, with a sample of the remaining connections
   */
  DrainOperation(
      Scope scope,
      Instant now,
      Instant endsAt,
      EventExecutor controlExecutor,
      Runnable onDrained,
      Consumer<List<UndrainedConnectionInfo>> onSlow) {
    this.scope = scope;
    this.startedAt = now;
    this.endsAt = endsAt;
    this.deadline = DrainDeadline.after(System.nanoTime(), Duration.between(now, endsAt));
    this.controlExecutor = controlExecutor;
    this.onDrained = onDrained;
    var config = scope.registries().getLast().context().config().drain();
    this.scheduler = new DrainScheduler(deadline, config.reconnectWait(), controlExecutor);
    this.slowDrainMonitor = new SlowDrainMonitor(this::connections, controlExecutor, onSlow);
    scope.registries().forEach(registry -> registry.setDrainListener(this));
    if (scope.next() != null) {
      scope.next().setReconnectListener(this);
    }
    var toClose = new ArrayList<ClientConnection>();
    for (var connection : connections().toList()) {
      if (!trySwitch(connection)) {
        toClose.add(connection);
      }
    }
    scheduler.close(toClose);
    // Deferred so that the caller can finish its transition first.
    controlExecutor.execute(this::maybeNotifyDrained);
  }

  /** Starts to switch a connection, and returns false if this drain must close it instead. */
  private boolean trySwitch(ClientConnection connection) {
    if (connection.isClosing()) {
      // The connection is already closing. Leave it alone, unless this drain must force-close it at
      // the deadline.
      return scope.outlivesDeadline();
    }
    var impact = connection.decide(scope.successor());
    var verb = impact.keepsConnection() ? "keep" : "close";
    connection.withLogKeys(LOG.atDebug()).log("Will {} the connection: {}", verb, impact.reason());
    if (!impact.keepsConnection()) {
      return false;
    }
    connection.switchTo(
        Objects.requireNonNull(scope.next()),
        (Successor.InPlace) scope.successor(),
        deadline.graceEnd(),
        scope.outlivesDeadline() ? DrainDeadline.never(System.nanoTime()) : deadline);
    return true;
  }

  /**
   * Serves new connections for a while, as described in {@link LateConnections}.
   *
   * @param closePorts starts closing the ports; its future completes on the control thread
   * @return false if this was already requested
   */
  public boolean serveLateConnections(Supplier<Future<?>> closePorts) {
    if (lateConnections != null) {
      return false;
    }
    var late =
        new LateConnections(
            connections().toList(), closePorts, this::drainLateConnections, controlExecutor);
    lateConnections = late;
    late.schedulePortClose(deadline);
    return true;
  }

  private void drainLateConnections(List<ClientConnection> connections) {
    if (!completed) {
      scheduler.close(connections);
      maybeNotifyDrained();
    }
  }

  /** Closes the ports now if they were kept open for late connections. */
  public void closePorts() {
    var late = lateConnections;
    if (late != null) {
      late.closePorts();
    }
  }

  void tightenDeadline(Instant now, Instant newEnd) {
    endsAt = newEnd;
    deadline = DrainDeadline.after(System.nanoTime(), Duration.between(now, newEnd));
    var late = lateConnections;
    if (late != null) {
      late.schedulePortClose(deadline);
    }
    scheduler.tightenDeadline(deadline);
    connections().forEach(connection -> connection.tightenDeadline(deadline));
  }

  /** Stops monitoring. Results that arrive later still count towards the report. */
  void complete() {
    completed = true;
    closePorts();
    slowDrainMonitor.stop();
    if (scope.next() != null) {
      scope.next().setReconnectListener(null);
    }
  }

  /** Closes a connection that has arrived after the drain started, or whose switch has failed. */
  private void scheduleClose(ClientConnection connection) {
    var late = lateConnections;
    if (late != null && late.mayArrive()) {
      late.add(connection); // Closed after the ports, so that its client cannot come back.
    } else if (completed) {
      // The switch has failed after the end of the drain, so the close gets a new, full timeout.
      var timeout = Duration.between(startedAt, endsAt);
      connection.closeGracefully(DrainDeadline.after(System.nanoTime(), timeout));
    } else {
      scheduler.closeSoon(connection);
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
    if (!trySwitch(connection)) {
      onSwitchFailed(connection);
    }
  }

  @Override
  public void onSwitchFailed(ClientConnection connection) {
    controlExecutor.execute(() -> scheduleClose(connection));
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
  public void onCounted(DrainCounts connection) {
    controlExecutor.execute(() -> counts = counts.plus(connection));
  }

  @Override
  public void onConnectionRemoved(ClientConnection connection) {
    controlExecutor.execute(
        () -> {
          // A connection that has only moved to a newer generation may still have to be closed.
          boolean closed = connection.outcome().toCompletableFuture().isDone();
          if (closed) {
            onConnectionClosed(connection);
          }
          maybeNotifyDrained();
        });
  }

  @Override
  public void onFirstResponse(ClientConnection connection) {
    var route = connection.route();
    controlExecutor.execute(() -> scheduler.onReconnected(route));
  }

  private void maybeNotifyDrained() {
    var late = lateConnections;
    boolean moreMayArrive = late != null && late.mayArrive();
    if (completed || moreMayArrive) {
      return;
    }
    if (scope.registries().stream().allMatch(ConnectionRegistry::isEmpty)) {
      onDrained.run();
    }
  }

  private Stream<ClientConnection> connections() {
    return scope.registries().stream().flatMap(ConnectionRegistry::stream);
  }

  /** Returns the current progress. Thread-safe. */
  DrainProgress progress() {
    return new DrainProgress(
        startedAt, endsAt, scope.connectionCount(), slowDrainMonitor.longestWaiting(), counts);
  }

  DrainReport report(Instant now) {
    // If the deadline closes nothing, busy connections adopt the new configuration later, so report
    // them as kept.
    long waiting = 0;
    if (scope.outlivesDeadline()) {
      waiting = connections().filter(connection -> !connection.isClosing()).count();
    }
    return new DrainReport(
        startedAt,
        Duration.between(startedAt, now),
        lateConnectionCount.get(),
        counts.plus(DrainCounts.ofKept((int) waiting)));
  }

  Scope scope() {
    return scope;
  }

  CompletableFuture<DrainReport> publishedReport() {
    return publishedReport;
  }
}
