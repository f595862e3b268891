// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.simulation.quiesce.QuiesceScenario.RequestType;
import java.time.Duration;
import java.time.Instant;

/** A broker that processes the requests of one connection one at a time. */
final class SimBroker {
  private final QuiesceSimulation simulation;
  private Instant busyUntil = Instant.MIN;

  SimBroker(QuiesceSimulation simulation) {
    this.simulation = simulation;
  }

  void process(RequestType type, Runnable respond) {
    var random = simulation.random();
    boolean waits = type.maxWaitMs() > 0 && !random.oneIn(3);
    var duration =
        waits
            ? Duration.ofMillis(type.maxWaitMs())
            : random.durationMs(0, simulation.scenario().maxBrokerTimeMs());
    busyUntil = SimClient.later(busyUntil, simulation.time().now()).plus(duration);
    simulation.time().scheduleAt(busyUntil, respond);
  }
}
