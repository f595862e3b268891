// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.RequestKind;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.quiesce.QuiesceScenario.RequestType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;

/** A simulated client that sends requests, may honor throttling and counts cancelled requests. */
final class SimClient {

  private static final RequestType HANDSHAKE = new RequestType(RequestKind.HANDSHAKE, 0);

  /** The Java client's {@code reconnect.backoff.ms}, including its jitter. */
  private static final Duration RECONNECT_BACKOFF = Duration.ofMillis(60);

  private static final int NONE = -1;
  private static final int MAX_QUEUED = 20;

  private final QuiesceSimulation simulation;
  private final QuiesceScenario scenario;
  private final SeededRandom random;
  private final VirtualTime time;
  private final Deque<Integer> inFlight = new ArrayDeque<>();
  private final Queue<RequestType> sendQueue = new ArrayDeque<>();
  private Instant nextArrivalAt = Instant.MIN;
  private Instant throttledUntil = Instant.MIN;
  private Instant nextRequestAt = Instant.MAX;
  private int inFlightFetchId = NONE;
  private boolean eofReceived;
  private boolean eofNoticed;
  private boolean idle;

  private int cancelled;
  private int nextCorrelationId;

  SimClient(QuiesceSimulation simulation) {
    this.simulation = simulation;
    scenario = simulation.scenario();
    random = simulation.random();
    time = simulation.time();
  }

  void start() {
    send(HANDSHAKE);
    generateRequest();
  }

  void becomeIdle() {
    idle = true;
    sendQueue.clear();
  }

  boolean hasReceivedEof() {
    return eofReceived;
  }

  int cancelled() {
    return cancelled;
  }

  private void generateRequest() {
    if (eofNoticed || idle) {
      return;
    }
    var next = random.oneOf(scenario.requestTypes());
    boolean fetchPending = inFlightFetchId != NONE || sendQueue.contains(next);
    if (sendQueue.size() < MAX_QUEUED && (next.kind() != RequestKind.FETCH || !fetchPending)) {
      sendQueue.add(next);
    }
    sendQueued();
    nextRequestAt = time.now().plus(scenario.requestInterval());
    time.schedule(scenario.requestInterval(), this::generateRequest);
  }

  private void sendQueued() {
    if (eofNoticed) {
      return;
    }
    if (scenario.honorsThrottle() && time.now().isBefore(throttledUntil)) {
      return;
    }
    while (!sendQueue.isEmpty()
        && inFlight.size() < scenario.maxInFlightRequests()
        && isHandshakeComplete()) {
      send(sendQueue.remove());
    }
  }

  private boolean isHandshakeComplete() {
    return !inFlight.contains(0);
  }

  private void send(RequestType requestType) {
    int id = nextCorrelationId++;
    if (!requestType.acksZero()) {
      inFlight.add(id);
      inFlightFetchId = requestType.kind() == RequestKind.FETCH ? id : inFlightFetchId;
    }
    transmit(new Chunk.Header(id, requestType));
    if (scenario.type() == QuiesceScenario.Type.ANONYMOUS && random.oneIn(8)) {
      becomeIdle();
      return;
    }
    if (random.oneIn(3)) {
      nextArrivalAt = later(nextArrivalAt, time.now()).plusNanos(random.between(1, 3_000_000));
    }
    transmit(new Chunk.Body(id));
  }

  private void transmit(Chunk chunk) {
    nextArrivalAt =
        later(
            nextArrivalAt,
            time.now().plus(scenario.latency()).plusNanos(random.between(0, 900_000)));
    time.scheduleAt(nextArrivalAt, () -> simulation.connection().onClientData(chunk));
  }

  void onResponse(int id, Duration throttle) {
    var expected = inFlight.peek();
    QuiesceInvariant.RESPONSES_IN_ORDER.require(
        expected != null && expected == id,
        () -> "response to " + id + " arrived before " + expected);
    inFlight.remove();
    if (id == inFlightFetchId) {
      inFlightFetchId = NONE;
    }
    var until = time.now().plus(throttle);
    if (scenario.honorsThrottle() && until.isAfter(throttledUntil)) {
      throttledUntil = until;
      time.scheduleAt(until, this::sendQueued);
    }
    time.schedule(Duration.ZERO, this::sendQueued);
  }

  void onEof() {
    if (eofReceived) {
      return;
    }
    eofReceived = true;
    cancelled = inFlight.size();
    if (scenario.type() == QuiesceScenario.Type.PERIODIC_COMMITS && !idle) {
      QuiesceInvariant.PERIODIC_COMMITS_SUCCEED.require(
          inFlight.isEmpty()
              && sendQueue.isEmpty()
              && nextRequestAt.isAfter(time.now().plus(RECONNECT_BACKOFF)),
          () -> "disconnected at " + time.now() + " with a commit due at " + nextRequestAt);
    }

    if (scenario.ignoresEof()) {
      time.schedule(random.durationMs(0, 3_000), () -> eofNoticed = true);
    } else {
      eofNoticed = true;
      time.schedule(random.durationMs(0, 3), () -> transmit(new Chunk.Eof()));
    }
  }

  static Instant later(Instant first, Instant second) {
    return first.isAfter(second) ? first : second;
  }

  /** A unit of input received by the proxy. */
  sealed interface Chunk {
    /** Enough of a request to classify it. */
    record Header(int id, RequestType requestType) implements Chunk {}

    /** The remainder of a request. */
    record Body(int id) implements Chunk {}

    record Eof() implements Chunk {}
  }
}
