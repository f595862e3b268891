package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.quiesce.SimConnection.TrackedRequest;
import java.time.Duration;
import java.time.Instant;

/** A simulated broker that processes a connection's requests sequentially. */
final class SimBroker {

  private final QuiesceSimulation simulation;
  private final SeededRandom random;
  private final VirtualTime time;
  private Instant freeAt = Instant.MIN;
  private boolean closed;
  private int connectionEpoch;

  SimBroker(QuiesceSimulation simulation) {
    this.simulation = simulation;
    random = simulation.random();
    time = simulation.time();
  }

  boolean isClosed() {
    return closed;
  }

  void close() {
    closed = true;
  }

  /** Replaces the connection and drops its outstanding responses. */
  void reconnect() {
    connectionEpoch++;
    freeAt = time.now();
  }

  /** Handles a completely received request. */
  void onRequest(TrackedRequest request) {
    if (closed) {
      return;
    }
    int epoch = connectionEpoch;
    freeAt = SimClient.later(freeAt, time.now()).plus(processingTime(request));
    time.scheduleAt(
        freeAt,
        () -> {
          if (!closed && epoch == connectionEpoch) {
            simulation.connection().onResponseHeader(request);
          }
        });
    freeAt = freeAt.plusNanos(random.between(0, 500_000));
    var completeAt = freeAt;
    time.scheduleAt(
        completeAt,
        () -> {
          if (!closed && epoch == connectionEpoch) {
            simulation.connection().onResponseComplete(request);
          }
        });
  }

  private Duration processingTime(TrackedRequest request) {
    var work =
        Duration.ofNanos(
            1_000L * random.between(50, simulation.scenario().maxBrokerTimeMs() * 1_000));
    return switch (request.requestType().kind()) {
      case FETCH, SHARE_FETCH ->
          random.oneIn(3) ? work : request.requestType().maxWait().plus(work);
      case GROUP_WAIT -> random.durationMs(1, 120_000);
      case ORDINARY, OFFSET_COMMIT, HANDSHAKE -> work;
    };
  }

  /** Returns the broker's own throttle time, which is usually zero. */
  Duration quotaThrottleTime() {
    return !simulation.scenario().faultFree() && random.oneIn(20)
        ? random.durationMs(1, 400)
        : Duration.ZERO;
  }

  static boolean supportsThrottle(Kind kind, QuiesceScenario scenario) {
    return scenario.supportsThrottle() && kind != Kind.SHARE_FETCH;
  }
}
