// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.runtime.platform.Platform.ProcessExit;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;

/** Remembers how the latest processes of each node ended. Thread-safe. */
public final class ProcessExits {

  /** Enough to outlast a crash loop of the next process until the roller asks. */
  static final int MAX_EXITS_PER_NODE = 32;

  /**
   * SIGHUP, SIGINT and SIGTERM, on which the JVM runs the shutdown hook that stops Kafka
   * (Kafka.main).
   */
  private static final Set<Integer> SHUTDOWN_SIGNALS = Set.of(1, 2, 15);

  private static final int SIGNAL_STATUS_OFFSET = 128;
  private static final int MAX_SIGNAL = 64;

  private final Map<Integer, SequencedMap<Instant, ProcessExit>> exitsByNode = new HashMap<>();

  /** Interprets an exit status as a shell reports it, which is 128 + n after signal n. */
  public static ProcessExit fromStatus(int status) {
    int signal = status - SIGNAL_STATUS_OFFSET;
    boolean endedBySignal = signal > 0 && signal <= MAX_SIGNAL;
    if (endedBySignal && !SHUTDOWN_SIGNALS.contains(signal)) {
      return new ProcessExit(
          true, "it was killed by signal %d (exit status %d)".formatted(signal, status));
    }
    return new ProcessExit(false, "it exited with status " + status);
  }

  static ProcessExit fromSignal(int signal) {
    return SHUTDOWN_SIGNALS.contains(signal)
        ? new ProcessExit(false, "it ended on signal " + signal)
        : new ProcessExit(true, "it was killed by signal " + signal);
  }

  /** Keeps the first report of an exit, because a later one may be about a failed start. */
  public synchronized void record(int nodeId, Instant processStartedAt, ProcessExit exit) {
    var exits = exitsByNode.computeIfAbsent(nodeId, _ -> new LinkedHashMap<>());
    exits.putIfAbsent(processStartedAt, exit);
    if (exits.size() > MAX_EXITS_PER_NODE) {
      exits.pollFirstEntry();
    }
  }

  public synchronized Optional<ProcessExit> find(int nodeId, Instant processStartedAt) {
    return Optional.ofNullable(exitsByNode.get(nodeId)).map(exits -> exits.get(processStartedAt));
  }
}
