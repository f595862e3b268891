package dev.sluice.proxy;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Closes the connections of one or more generations, or switches them to a new generation, and
 * tracks the progress.
 *
 * <p>Use only on the control thread, except for the listener methods and {@link #progress}.
 */
final class DrainOperation implements ConnectionRegistry.Leaving, ConnectionRegistry.Returns {

  private final Leave leave;
  private final Instant since;
  private final EventExecutor control;
  private final int connectionsAtFirst;
  private final Runnable whenQuiet;
  private final DrainConfig drain;
  private final DrainScheduler tours;
  private final SlowDrainMonitor stragglers;

  private boolean over;
  private volatile QuiesceOptions terms;
  private volatile Instant deadline;
  private volatile QuiesceReport counted = QuiesceReport.NONE;

  /** Creates and starts the drain. */
  DrainOperation(Leave leave, Times times, EventExecutor control, Ears ears) {
    this.leave = leave;
    this.since = times.since();
    this.deadline = times.deadline();
    this.control = control;
    this.whenQuiet = ears.whenQuiet();
    this.drain = leave.left().getLast().spec().drain();
    this.terms = terms(times.budget());
    this.tours = new DrainScheduler(terms, drain.reconnectWait(), control);
    this.stragglers = new SlowDrainMonitor(this::left, control, ears.whenSlow());
    leave.left().forEach(generation -> generation.connections().leftBy(this));
    var connections = new ArrayList<ClientConnection>();
    leave.left().forEach(generation -> generation.connections().stream().forEach(connections::add));
    this.connectionsAtFirst = connections.size();
    var next = leave.staysWith();
    if (next == null) {
      begin(connections);
    } else {
      connections.forEach(connection -> connection.switchTo(next, terms));
    }
    // Deferred so that the caller can finish its transition first.
    control.execute(this::tellIfQuiet);
  }

  private void begin(List<ClientConnection> connections) {
    switch (drain.manner()) {
      case QUIET -> tours.begin(connections);
      case UNREAD -> connections.forEach(each -> each.mark(terms));
      case AT_ONCE -> connections.forEach(ClientConnection::force);
    }
  }

  /**
   * The connections to drain and their destination.
   *
   * @param left the generations to drain, oldest first
   * @param staysWith the generation to switch connections to, or null to close them
   */
  record Leave(Way way, List<Generation> left, @Nullable Generation staysWith) {
    Leave {
      left = List.copyOf(left);
    }
  }

  /**
   * Callbacks that run on the control thread.
   *
   * @param whenQuiet called when no connection remains, possibly more than once
   * @param whenSlow called at most once, with a sample of the remaining connections
   */
  record Ears(Runnable whenQuiet, Consumer<List<RemainingConnection>> whenSlow) {}

  record Times(Instant since, Instant deadline) {

    Duration budget() {
      var budget = Duration.between(since, deadline);
      return budget.isNegative() ? Duration.ZERO : budget;
    }
  }

  private QuiesceOptions terms(Duration budget) {
    return QuiesceOptions.of(
        QuiesceOptions.Way.PAUSE_AND_CLOSE, drain.pause(), System.nanoTime(), budget);
  }

  void tighten(Times nearer) {
    deadline = nearer.deadline();
    terms = terms(nearer.budget());
    tours.tighten(terms);
    leave.left().forEach(one -> one.connections().stream().forEach(each -> each.tighten(terms)));
  }

  /** Stops scheduling and monitoring. Results that arrive later still count towards the report. */
  void end() {
    over = true;
    tours.end();
    stragglers.end();
  }

  private void join(ClientConnection connection) {
    if (!over) {
      tours.join(connection);
    }
  }

  @Override
  public void onAcceptCompleted() {
    control.execute(this::tellIfQuiet);
  }

  @Override
  public void cameLate(ClientConnection connection) {
    var next = leave.staysWith();
    if (next != null) {
      connection.switchTo(next, terms);
    } else if (drain.manner() == DrainStrategy.QUIET) {
      control.execute(() -> join(connection));
    } else {
      connection.mark(terms);
    }
  }

  @Override
  public void cannotStay(ClientConnection connection) {
    control.execute(() -> join(connection));
  }

  @Override
  public void wentQuiet(QuiesceReport report) {
    control.execute(() -> counted = counted.plus(report));
  }

  @Override
  public void left(ClientConnection connection) {
    control.execute(
        () -> {
          tours.closed(connection);
          tellIfQuiet();
        });
  }

  @Override
  public void answered(ClientConnection connection) {
    var link = connection.introduction().link(0, connection.from());
    control.execute(() -> tours.returned(link));
  }

  private void tellIfQuiet() {
    if (!over && leave.left().stream().allMatch(one -> one.connections().isEmpty())) {
      whenQuiet.run();
    }
  }

  private Stream<ClientConnection> left() {
    return leave.left().stream().flatMap(generation -> generation.connections().stream());
  }

  int connectionsLeft() {
    return leave.left().stream().mapToInt(generation -> generation.connections().size()).sum();
  }

  /** Returns the current progress. Thread-safe. */
  DrainProgress progress() {
    return new DrainProgress(
        leave.way(),
        since,
        deadline,
        connectionsAtFirst,
        connectionsLeft(),
        stragglers.named(),
        counted);
  }

  DrainReport report(Instant now) {
    return new DrainReport(
        leave.way(),
        leave.left().getLast().number(),
        since,
        Duration.between(since, now),
        connectionsAtFirst,
        counted.withReconnectWaitsRanOut(tours.waitsRanOut()));
  }
}
