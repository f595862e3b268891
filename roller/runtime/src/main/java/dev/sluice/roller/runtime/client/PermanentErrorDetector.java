// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.roller.planner.journal.RollHistory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
    Set<String> restartingKeys = new HashSet<>();
    for (int nodeId : history.nodes().keySet()) {
      if (history.forNode(nodeId).pendingRestart().isPresent()) {
        restartingKeys.add(listenerKey(nodeId));
      }
    }
    boolean restartInProgress = !restartingKeys.isEmpty();
    // During a restart, tolerate the errors of every probe for longer, because the Admin client may
    // send any request to the restarting node (KafkaAdminClient.LeastLoadedNodeProvider).
    Instant cutoff = now.minus(restartInProgress ? RESTART_GRACE_PERIOD : GRACE_PERIOD);

    Map<String, List<String>> probesByError = new TreeMap<>();
    for (var error : currentErrors.entrySet()) {
      String key = error.getKey();
      boolean concernsOtherNode =
          key.startsWith(LISTENER_KEY_PREFIX) && !restartingKeys.contains(key);
      if (restartInProgress && concernsOtherNode) {
        continue; // Let the restart complete before another node's error halts the roll.
      }
      if (!failingSince.getOrDefault(key, now).isAfter(cutoff)) {
        probesByError.computeIfAbsent(error.getValue(), _ -> new ArrayList<>()).add(key);
      }
    }
    currentErrors.clear();

    List<String> messages = new ArrayList<>();
    for (var error : probesByError.entrySet()) {
      String probes = String.join(", ", error.getValue());
      messages.add("%s (while checking %s)".formatted(error.getKey(), probes));
    }
    return messages;
  }
}
