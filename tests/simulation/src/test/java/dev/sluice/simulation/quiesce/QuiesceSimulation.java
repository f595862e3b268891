package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.Way;
import dev.sluice.lifecycle.quiesce.QuiescePhase;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.quiesce.ScenarioParameters.Ask;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;

/**
 * A seeded, single-threaded simulation of quiescing one connection. Throws {@code
 * InvariantViolation} if a check fails.
 */
public final class QuiesceSimulation {

  private static final Duration AFTERWARDS = Duration.ofSeconds(6);

  private final VirtualTime time = new VirtualTime();
  private final Trace trace = new Trace();
  private final QuiesceDecisions decisions;
  private final SeededRandom chance;
  private final boolean traced;
  private final ScenarioParameters habits;
  private final Watch watch;
  private final SimClient client;
  private final SimBroker broker;
  private final SimConnection connection;

  /**
   * Creates a simulation.
   *
   * @param traced whether to record a trace, which takes longer than the simulation itself
   */
  public QuiesceSimulation(long seed, QuiesceDecisions decisions, boolean traced) {
    this.decisions = decisions;
    this.traced = traced;
    chance = new SeededRandom(seed);
    habits = ScenarioParameters.of(chance);
    watch = new Watch(this);
    client = new SimClient(this);
    broker = new SimBroker(this);
    connection = new SimConnection(this);
    note(habits::toString);
  }

  /** Runs until some time after the connection has closed or switched. */
  public Trace run() {
    client.start();
    time.runUntil(time.now().plus(habits.markAfter()));
    if (habits.idleFromMark()) {
      client.becomeIdle();
    }
    disturb();
    var terms = mark(habits.way());
    time.runUntil(time.now().plus(habits.drainTimeout()).plus(AFTERWARDS));
    if (connection.state().phase() == QuiescePhase.SWITCHED && !habits.calm()) {
      terms = mark(Way.PAUSE_AND_CLOSE);
      time.runUntil(time.now().plus(habits.drainTimeout()).plus(AFTERWARDS));
    }
    watch.checkEnd(terms);
    return trace;
  }

  private void disturb() {
    int within = (int) habits.drainTimeout().toMillis();
    if (habits.leaves()) {
      time.after(chance.millis(0, within), client::leave);
    }
    if (habits.upstreamFails()) {
      time.after(chance.millis(0, within), connection::upstreamEnds);
    }
    if (!habits.calm() && habits.way().stays() && chance.onceIn(3)) {
      time.after(chance.millis(0, within), () -> tighten(Way.PAUSE_AND_CLOSE));
    }
  }

  private QuiesceOptions mark(Way way) {
    var terms = terms(way);
    connection.mark(terms);
    return terms;
  }

  private void tighten(Way way) {
    if (connection.state().phase() != QuiescePhase.SWITCHED && !connection.isClosed()) {
      connection.tighten(terms(way));
    }
  }

  private QuiesceOptions terms(Way way) {
    var terms = QuiesceOptions.of(way, habits.pause(), connection.now(), habits.drainTimeout());
    if (!connection.isClosed()) {
      watch.marked(after(terms.grace()), after(terms.deadline()));
    }
    return terms;
  }

  private Instant after(long nanos) {
    return time.now().plusNanos(nanos - connection.now());
  }

  boolean isSharing(Ask ask) {
    return ask.kind() == Kind.SHARING || ask.kind() == Kind.SHARE_POLL;
  }

  public Trace trace() {
    return trace;
  }

  void note(Supplier<String> line) {
    if (traced) {
      trace.note(line.get());
    }
  }

  VirtualTime time() {
    return time;
  }

  SeededRandom chance() {
    return chance;
  }

  ScenarioParameters habits() {
    return habits;
  }

  QuiesceDecisions decisions() {
    return decisions;
  }

  Watch watch() {
    return watch;
  }

  SimClient client() {
    return client;
  }

  SimBroker broker() {
    return broker;
  }

  SimConnection connection() {
    return connection;
  }
}
