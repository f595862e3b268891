package dev.sluice.roller.cluster.client;

import dev.sluice.planner.journal.RollHistory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Detects authentication, authorization and version errors that persist across observations.
 *
 * <p>One such error proves little, because a starting node can reject valid requests until it has
 * loaded its credentials and ACLs. Use only on the roll thread.
 */
public final class PermanentErrorDetector {

  static final Duration GRACE_PERIOD = Duration.ofSeconds(5);
  static final Duration RESTART_GRACE_PERIOD = Duration.ofSeconds(30);
  private static final String LISTENER_KEY_PREFIX = "node ";

  private final Map<String, Instant> failingSince = new HashMap<>();
  private final Map<String, String> currentErrors = new TreeMap<>();

  /** Returns the key of the probe that connects to one node. */
  public static String listenerKey(int nodeId) {
    return LISTENER_KEY_PREFIX + nodeId;
  }

  void onSuccess(String probeKey) {
    failingSince.remove(probeKey);
  }

  void onFailure(String probeKey, Throwable failure, String detail, Instant at) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String problem =
          switch (cause) {
            case AuthenticationException _ -> "cannot authenticate";
            case AuthorizationException _ -> "not authorized";
            case UnsupportedVersionException _ -> "unsupported Kafka version";
            default -> "";
          };
      if (!problem.isEmpty()) {
        failingSince.putIfAbsent(probeKey, at);
        currentErrors.put(probeKey, problem + ": " + detail);
        return;
      }
    }
  }

  /** Ends an observation and returns those of its errors that have outlasted the grace period. */
  public List<String> drain(RollHistory history, Instant now) {
    List<String> restarting =
        history.nodes().keySet().stream()
            .filter(id -> history.forNode(id).pendingRestart().isPresent())
            .map(PermanentErrorDetector::listenerKey)
            .toList();
    // The Admin client may send any request to a restarting node.
    Instant cutoff = now.minus(restarting.isEmpty() ? GRACE_PERIOD : RESTART_GRACE_PERIOD);
    Map<String, List<String>> probesByError = new TreeMap<>();
    currentErrors.forEach(
        (key, error) -> {
          // Another node's error does not keep a restart from completing.
          boolean relevant =
              restarting.isEmpty()
                  || restarting.contains(key)
                  || !key.startsWith(LISTENER_KEY_PREFIX);
          if (relevant && !failingSince.getOrDefault(key, now).isAfter(cutoff)) {
            probesByError.computeIfAbsent(error, _ -> new ArrayList<>()).add(key);
          }
        });
    currentErrors.clear();
    return probesByError.entrySet().stream()
        .map(
            entry ->
                "%s (while checking %s)"
                    .formatted(entry.getKey(), String.join(", ", entry.getValue())))
        .toList();
  }
}
