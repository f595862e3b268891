package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.QuiescePhase;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;

/**
 * A seeded, single-threaded simulation of quiescing one connection. Throws {@code
 * InvariantViolation} if a check fails.
 */
public final class QuiesceSimulation implements Simulation {

  private static final Duration SETTLE_TIME = Duration.ofSeconds(6);

  private final VirtualTime time = new VirtualTime();
  private final Trace trace = new Trace();
  private final QuiesceUnderTest logic;
  private final SeededRandom random;
  private final boolean traced;
  private final QuiesceScenario scenario;
  private final QuiesceInvariantChecker checker;
  private final SimClient client;
  private final SimBroker broker;
  private final SimConnection connection;

  /**
   * Creates a simulation.
   *
   * @param traced whether to record a trace, which takes longer than the simulation itself
   */
  public QuiesceSimulation(long seed, QuiesceUnderTest logic, boolean traced) {
    this.logic = logic;
    this.traced = traced;
    random = new SeededRandom(seed);
    scenario = chooseScenario(seed, random);
    checker = new QuiesceInvariantChecker(this);
    client = new SimClient(this);
    broker = new SimBroker(this);
    connection = new SimConnection(this);
    log(scenario::toString);
  }

  private static QuiesceScenario chooseScenario(long seed, SeededRandom random) {
    if (seed % 50 == 8) {
      return QuiesceScenario.slowBroker(random);
    }
    return seed % 10 == 9 ? QuiesceScenario.periodicCommits(random) : QuiesceScenario.of(random);
  }

  /** Runs until some time after the connection has closed or switched. */
  @Override
  public void run() {
    client.start();
    time.runUntil(time.now().plus(scenario.quiesceAfter()));
    if (scenario.idleWhileQuiescing()) {
      client.becomeIdle();
    }
    scheduleFaults();
    var options = quiesce(scenario.mode());
    time.runUntil(time.now().plus(scenario.drainTimeout()).plus(SETTLE_TIME));
    if (connection.state().phase() == QuiescePhase.SWITCHED && !scenario.faultFree()) {
      options = quiesce(QuiesceMode.THROTTLE_AND_CLOSE);
      time.runUntil(time.now().plus(scenario.drainTimeout()).plus(SETTLE_TIME));
    }
    checker.checkFinalState(options);
  }

  private void scheduleFaults() {
    int timeoutMs = (int) scenario.drainTimeout().toMillis();
    if (scenario.clientCloses()) {
      time.schedule(random.durationMs(0, timeoutMs), client::shutdownOutput);
    }
    if (scenario.upstreamFails()) {
      time.schedule(random.durationMs(0, timeoutMs), connection::closeUpstream);
    }
    if (!scenario.faultFree() && scenario.mode().keepsClientConnection() && random.oneIn(3)) {
      time.schedule(random.durationMs(0, timeoutMs), () -> tighten(QuiesceMode.THROTTLE_AND_CLOSE));
    }
  }

  private QuiesceOptions quiesce(QuiesceMode mode) {
    var options = options(mode);
    connection.quiesce(options);
    return options;
  }

  private void tighten(QuiesceMode mode) {
    if (connection.state().phase() != QuiescePhase.SWITCHED && !connection.isClosed()) {
      connection.tighten(options(mode));
    }
  }

  private QuiesceOptions options(QuiesceMode mode) {
    var options =
        QuiesceOptions.of(mode, scenario.throttleTime(), connection.now(), scenario.drainTimeout());
    if (!connection.isClosed()) {
      checker.onQuiesceRequested(toInstant(options.graceDeadline()), toInstant(options.deadline()));
    }
    return options;
  }

  private Instant toInstant(long nanos) {
    return time.now().plusNanos(nanos - connection.now());
  }

  @Override
  public Trace trace() {
    return trace;
  }

  void log(Supplier<String> line) {
    if (traced) {
      trace.append(line.get());
    }
  }

  VirtualTime time() {
    return time;
  }

  SeededRandom random() {
    return random;
  }

  QuiesceScenario scenario() {
    return scenario;
  }

  QuiesceUnderTest logic() {
    return logic;
  }

  QuiesceInvariantChecker checker() {
    return checker;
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
