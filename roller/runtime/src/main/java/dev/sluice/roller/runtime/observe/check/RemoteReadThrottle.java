// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps a remote store that hangs from using up a broker's threads. Kafka 3 reads the store on a
 * request handler thread, and goes on when the client gives up (UnifiedLog.fetchOffsetByTimestamp).
 *
 * <p>Not thread-safe.
 */
final class RemoteReadThrottle {

  private static final Duration FIRST_PAUSE = Duration.ofMinutes(1);

  private final Map<BrokerProcess, Pause> pauses = new HashMap<>();

  /** A new process has new threads, and perhaps corrected settings. */
  record BrokerProcess(int brokerId, Optional<Instant> startedAt) {}

  private record Pause(Instant since, Duration length, String cause) {}

  interface Read<T> {
    T run() throws IOException;
  }

  /** Runs the read, unless the last one got no answer. Each unanswered read doubles the pause. */
  <T> T run(BrokerProcess broker, Instant now, Read<T> read) throws IOException {
    Pause last = pauses.get(broker);
    if (last != null && now.isBefore(last.since().plus(last.length()))) {
      throw new IOException(last.cause());
    }
    try {
      T result = read.run();
      pauses.remove(broker);
      return result;
    } catch (IOException e) {
      Duration length = last == null ? FIRST_PAUSE : last.length().multipliedBy(2);
      pauses.put(broker, new Pause(now, length, ParallelProbeRunner.errorMessage(e)));
      throw e;
    }
  }
}
