// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.metrics.StalledWrite;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Notices when a connection's Produce request has waited for longer than {@link
 * StalledWrite#THRESHOLD}. Use only on the connection's event loop, except for {@link #needsCheck}.
 */
final class WriteStallDetector {
  private final InFlightRequests inFlight;

  /** Spares the event loop a periodic task for each connection that is idle or only reads. */
  private volatile boolean mayAwaitWrite;

  WriteStallDetector(InFlightRequests inFlight) {
    this.inFlight = inFlight;
  }

  void onRequest(short apiKey) {
    if (apiKey == ApiKeys.PRODUCE.id && !mayAwaitWrite) {
      mayAwaitWrite = true;
    }
  }

  boolean needsCheck() {
    return mayAwaitWrite;
  }

  /** Returns how long the oldest request has waited, if it is a stalled Produce request. */
  Optional<Duration> check(long nowNanos) {
    if (!inFlight.awaitsBrokerResponse()) {
      mayAwaitWrite = false;
      return Optional.empty();
    }
    long position = inFlight.brokerPosition();
    var waited = Duration.ofNanos(nowNanos - inFlight.receivedNanos(position));
    if (inFlight.apiKey(position) != ApiKeys.PRODUCE.id
        || waited.compareTo(StalledWrite.THRESHOLD) < 0) {
      return Optional.empty();
    }
    return Optional.of(waited);
  }
}
