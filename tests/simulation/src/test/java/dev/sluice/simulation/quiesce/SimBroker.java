package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.quiesce.SimConnection.Entry;
import java.time.Duration;
import java.time.Instant;

/** A simulated broker that processes a connection's requests sequentially. */
final class SimBroker {

  private final QuiesceSimulation world;
  private final SeededRandom chance;
  private final VirtualTime time;
  private Instant freeAt = Instant.MIN;
  private boolean ended;
  private int connection;

  SimBroker(QuiesceSimulation world) {
    this.world = world;
    chance = world.chance();
    time = world.time();
  }

  boolean hasEnded() {
    return ended;
  }

  void end() {
    ended = true;
  }

  /** Replaces the connection and drops its outstanding responses. */
  void beAnother() {
    connection++;
    freeAt = time.now();
  }

  /** Handles a completely received request. */
  void serve(Entry entry) {
    if (ended) {
      return;
    }
    int on = connection;
    freeAt = SimClient.later(freeAt, time.now()).plus(duration(entry));
    time.at(
        freeAt,
        () -> {
          if (!ended && on == connection) {
            world.connection().respond(entry);
          }
        });
    freeAt = freeAt.plusNanos(chance.between(0, 500_000));
    var end = freeAt;
    time.at(
        end,
        () -> {
          if (!ended && on == connection) {
            world.connection().responded(entry);
          }
        });
  }

  private Duration duration(Entry entry) {
    var work = Duration.ofNanos(1_000L * chance.between(50, world.habits().brokerMillis() * 1_000));
    return switch (entry.ask().kind()) {
      case POLL, SHARE_POLL -> chance.onceIn(3) ? work : entry.ask().maxWait().plus(work);
      case GROUP_WAIT -> chance.millis(1, 120_000);
      case ORDINARY, SHARING, HANDSHAKE -> work;
    };
  }

  /** Returns the broker's own throttle time, which is usually zero. */
  Duration ownThrottle() {
    return !world.habits().calm() && chance.onceIn(20) ? chance.millis(1, 400) : Duration.ZERO;
  }

  static boolean carries(Kind kind, ScenarioParameters habits) {
    return habits.carries() && kind != Kind.SHARING && kind != Kind.SHARE_POLL;
  }
}
