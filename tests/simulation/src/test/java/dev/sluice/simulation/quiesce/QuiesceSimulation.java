// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A seeded, single-threaded simulation of switching and closing one connection. Throws {@code
 * InvariantViolation} if a check fails.
 */
final class QuiesceSimulation implements Simulation {

  private final VirtualTime time = new VirtualTime();
  private final Trace trace = new Trace();
  private final QuiesceUnderTest logic;
  private final SeededRandom random;
  private final boolean traced;
  private final QuiesceScenario scenario;

  private final SimClient client;
  private final SimBroker broker;
  private final SimConnection connection;

  /**
   * Creates a simulation.
   *
   * @param traced whether to record a trace, which takes longer than the simulation itself
   */
  QuiesceSimulation(long seed, QuiesceUnderTest logic, boolean traced) {
    this.logic = logic;
    this.traced = traced;
    random = new SeededRandom(seed);
    scenario = QuiesceScenario.of(random);

    client = new SimClient(this);
    broker = new SimBroker(this);
    connection = new SimConnection(this);
    log(scenario::toString);
  }

  /** Runs until the connection has closed. */
  @Override
  public void run() {
    client.start();
    time.runUntil(time.now().plus(scenario.quiesceAfter()));
    if (scenario.idleWhileQuiescing()) {
      client.becomeIdle();
    }
    if (scenario.switches()) {
      connection.startSwitch();
      if (scenario.type() == QuiesceScenario.Type.FAULTS && random.oneIn(3)) {
        time.runUntil(time.now().plus(random.durationMs(0, 100))); // The close may overtake it.
      } else {
        awaitDeadline(() -> !connection.isSwitching());
      }
    }
    if (!connection.isClosed()) {
      connection.startClose();
      awaitDeadline(connection::isClosed);
    }
    // Without a throttle, a request can cross the EOF. Only one with acks=0 may do so here.
    QuiesceInvariant.FAULT_FREE_DRAIN_IS_LOSSLESS.require(
        scenario.type() != QuiesceScenario.Type.FAULT_FREE || client.cancelled() == 0,
        () -> client.cancelled() + " requests were canceled");
  }

  private void awaitDeadline(BooleanSupplier done) {
    var deadline = time.now().plus(scenario.drainTimeout());
    while (!done.getAsBoolean() && time.runNext(deadline)) { // The tasks change the state.
    }
    QuiesceInvariant.CLOSED_BY_DEADLINE.require(done.getAsBoolean(), deadline::toString);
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
