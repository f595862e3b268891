package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.WhenLate;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.quiesce.ScenarioParameters.Ask;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;

/** A simulated client that sends requests, may honor throttling and counts cancelled requests. */
final class SimClient {

  private static final Ask HANDSHAKE =
      Ask.of("api versions", Kind.HANDSHAKE, 0, WhenLate.FORWARDED);

  private static final int NONE = -1;
  private static final int MAX_WANTED = 20;

  private final QuiesceSimulation world;
  private final ScenarioParameters habits;
  private final SeededRandom chance;
  private final VirtualTime time;
  private final Deque<Integer> outstanding = new ArrayDeque<>();
  private final Queue<Ask> wanted = new ArrayDeque<>();
  private Instant arrivesNext = Instant.MIN;
  private Instant pausesUntil = Instant.MIN;
  private int poll = NONE;
  private boolean ended;
  private boolean idle;
  private boolean endedInPause;
  private int cancelled;
  private int asked;

  SimClient(QuiesceSimulation world) {
    this.world = world;
    habits = world.habits();
    chance = world.chance();
    time = world.time();
  }

  void start() {
    send(HANDSHAKE);
    want();
  }

  void becomeIdle() {
    idle = true;
    wanted.clear();
  }

  /** Stops sending but keeps reading responses. */
  void leave() {
    if (!ended) {
      idle = true;
      wanted.clear();
      arrive(new Arriving.End());
    }
  }

  int cancelled() {
    return cancelled;
  }

  boolean endedInPause() {
    return endedInPause;
  }

  boolean isWaiting() {
    return !outstanding.isEmpty();
  }

  private void want() {
    if (ended || idle) {
      return;
    }
    var next = chance.oneOf(habits.asks());
    boolean polls = poll != NONE || wanted.contains(next);
    if (wanted.size() < MAX_WANTED && (next.kind() != Kind.POLL || !polls)) {
      wanted.add(next);
    }
    sendWanted();
    time.after(habits.interval(), this::want);
  }

  private void sendWanted() {
    if (ended) {
      return;
    }
    if (habits.pauses() && time.now().isBefore(pausesUntil)) {
      return;
    }
    while (!wanted.isEmpty() && outstanding.size() < habits.pipeline() && isGreeted()) {
      send(wanted.remove());
    }
  }

  private boolean isGreeted() {
    return !outstanding.contains(0);
  }

  private void send(Ask ask) {
    int id = asked++;
    if (!ask.oneWay()) {
      outstanding.add(id);
      poll = ask.kind() == Kind.POLL ? id : poll;
    }
    arrive(new Arriving.Head(id, ask));
    if (chance.onceIn(3)) {
      arrivesNext = later(arrivesNext, time.now()).plusNanos(chance.between(1, 3_000_000));
    }
    arrive(new Arriving.Rest(id));
  }

  private void arrive(Arriving bytes) {
    arrivesNext =
        later(arrivesNext, time.now().plus(habits.latency()).plusNanos(chance.between(0, 900_000)));
    time.at(arrivesNext, () -> world.connection().arrive(bytes));
  }

  void receive(int id, Duration throttle) {
    var expected = outstanding.peek();
    QuiesceInvariant.ANSWERS_KEEP_ORDER.require(
        expected != null && expected == id,
        () -> "answer to " + id + " while " + expected + " is next");
    outstanding.remove();
    if (id == poll) {
      poll = NONE;
    }
    var until = time.now().plus(throttle);
    if (habits.pauses() && until.isAfter(pausesUntil)) {
      pausesUntil = until;
      time.at(until, this::sendWanted);
    }
    time.after(Duration.ZERO, this::sendWanted);
  }

  void receiveEnd() {
    if (ended) {
      return;
    }
    ended = true;
    cancelled = outstanding.size();
    endedInPause = time.now().isBefore(pausesUntil);
    if (!habits.halfOpen()) {
      time.after(chance.millis(0, 3), () -> arrive(new Arriving.End()));
    }
  }

  static Instant later(Instant one, Instant other) {
    return one.isAfter(other) ? one : other;
  }

  /** A unit of input received by the proxy. */
  sealed interface Arriving {
    /** Enough of a request to classify it. */
    record Head(int id, Ask ask) implements Arriving {}

    /** The remainder of a request. */
    record Rest(int id) implements Arriving {}

    record End() implements Arriving {}
  }
}
