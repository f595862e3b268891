package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.ClientDrainEvent;
import dev.sluice.lifecycle.quiesce.ClientDrainState;
import dev.sluice.lifecycle.quiesce.ConnectionKey;
import dev.sluice.lifecycle.quiesce.DrainOrder;
import dev.sluice.lifecycle.quiesce.DrainPacing;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Quiesces connections in the order chosen by {@link DrainOrder}: one node at a time for each
 * client, and different clients concurrently. Use only on the control thread.
 */
final class DrainScheduler {

  /**
   * How long individually added connections are batched. If one of a client's connections cannot be
   * switched, the others usually cannot either, and they must be ordered together.
   */
  private static final Duration GATHERING = Duration.ofMillis(100);

  private final EventExecutor control;
  private final Duration reconnectWait;
  private QuiesceOptions terms;
  private long known;
  private final Map<Long, ClientConnection> connections = new HashMap<>();
  private final Map<ClientConnection, ConnectionKey> links = new HashMap<>();
  private final Map<ConnectionKey.ClientKey, ClientDrainState> tours = new HashMap<>();
  private final Map<ConnectionKey.ClientKey, Future<?>> timers = new HashMap<>();
  private final Set<ClientConnection> gathered = new LinkedHashSet<>();
  private @Nullable Future<?> gathering;

  DrainScheduler(QuiesceOptions terms, Duration reconnectWait, EventExecutor control) {
    this.terms = terms;
    this.reconnectWait = reconnectWait;
    this.control = control;
  }

  void begin(Collection<ClientConnection> all) {
    List<ConnectionKey> found = new ArrayList<>();
    for (var connection : all) {
      var link = take(connection);
      var tour = tours.get(link.client());
      if (tour == null) {
        found.add(link);
      } else {
        follow(DrainOrder.on(tour, new ClientDrainEvent.Joined(System.nanoTime(), link)));
      }
    }
    long chance = ThreadLocalRandom.current().nextLong();
    var pacing = new DrainPacing(DrainOrder.markBy(terms), reconnectWait.toNanos());
    DrainOrder.begin(System.nanoTime(), found, pacing, chance).forEach(this::follow);
  }

  private ConnectionKey take(ClientConnection connection) {
    var link = connection.introduction().link(known++, connection.from());
    connections.put(link.connection(), connection);
    links.put(connection, link);
    return link;
  }

  /** Adds a connection unless it is already scheduled. */
  void join(ClientConnection connection) {
    if (links.containsKey(connection)) {
      return;
    }
    gathered.add(connection);
    if (gathering == null) {
      gathering =
          control.schedule(this::beginGathered, GATHERING.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private void beginGathered() {
    gathering = null;
    var all = List.copyOf(gathered);
    gathered.clear();
    begin(all);
  }

  void closed(ClientConnection connection) {
    gathered.remove(connection);
    var link = links.remove(connection);
    if (link == null) {
      return;
    }
    connections.remove(link.connection());
    var tour = tours.get(link.client());
    if (tour != null && !tour.isDone()) {
      follow(
          DrainOrder.on(
              tour, new ClientDrainEvent.ConnectionClosed(System.nanoTime(), link.connection())));
    }
  }

  /** Moves the deadline earlier. The caller must update connections that are already quiescing. */
  void tighten(QuiesceOptions nearer) {
    terms = nearer;
    long at = System.nanoTime();
    for (var tour : List.copyOf(tours.values())) {
      if (!tour.isDone()) {
        follow(
            DrainOrder.on(tour, new ClientDrainEvent.MarkBySooner(at, DrainOrder.markBy(nearer))));
      }
    }
  }

  /** Lets a client's next node proceed, because its new connection has received a response. */
  void returned(ConnectionKey link) {
    var tour = tours.get(link.client());
    if (tour != null && !tour.isDone()) {
      follow(
          DrainOrder.on(tour, new ClientDrainEvent.ReturnAnswered(System.nanoTime(), link.node())));
    }
  }

  /** Returns how often a client did not reconnect before its next node was drained. */
  int waitsRanOut() {
    return tours.values().stream().mapToInt(ClientDrainState::waitsRanOut).sum();
  }

  void end() {
    timers.values().forEach(timer -> timer.cancel(false));
    timers.clear();
    if (gathering != null) {
      gathering.cancel(false);
      gathering = null;
    }
  }

  private void follow(DrainOrder.Step step) {
    var client = step.tour().client();
    tours.put(client, step.tour());
    for (long id : step.marks()) {
      var connection = connections.get(id);
      if (connection != null) {
        connection.mark(terms);
      }
    }
    var before = timers.remove(client);
    if (before != null) {
      before.cancel(false);
    }
    step.ringAt()
        .ifPresent(
            at ->
                timers.put(
                    client,
                    control.schedule(
                        () -> rang(client),
                        Math.max(0, at - System.nanoTime()),
                        TimeUnit.NANOSECONDS)));
  }

  private void rang(ConnectionKey.ClientKey client) {
    var tour = tours.get(client);
    if (tour != null && !tour.isDone()) {
      follow(DrainOrder.on(tour, new ClientDrainEvent.TimerRang(System.nanoTime())));
    }
  }
}
