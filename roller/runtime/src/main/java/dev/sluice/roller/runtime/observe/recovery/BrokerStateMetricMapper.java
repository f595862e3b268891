// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import java.io.IOException;

/**
 * Interprets the {@code kafka.server:type=KafkaServer,name=BrokerState} metric.
 *
 * <p>A KRaft broker can recover its logs while still in the STARTING state, because only a
 * heartbeat response moves it to RECOVERY (BrokerLifecycleManager). Only the number of remaining
 * logs and segments reveals that (LogManager.addLogRecoveryMetrics).
 *
 * @see <a href="https://kafka.apache.org/documentation/#monitoring">Kafka monitoring</a>
 */
final class BrokerStateMetricMapper {

  private static final int NOT_RUNNING = 0;
  private static final int STARTING = 1;
  private static final int RECOVERY = 2;
  private static final int SHUTTING_DOWN = 7;

  private BrokerStateMetricMapper() {}

  /** Returns whether the remaining log counts are needed to detect recovery in this state. */
  static boolean mayBeRecovering(int state) {
    return state == STARTING;
  }

  static LogRecoveryStatus toRecoveryStatus(int state, int remainingLogs, int remainingSegments)
      throws IOException {
    if (state < NOT_RUNNING || state > SHUTTING_DOWN) {
      throw new IOException("unknown BrokerState value " + state);
    }
    boolean recovering =
        state == RECOVERY || (state == STARTING && (remainingLogs > 0 || remainingSegments > 0));
    return recovering
        ? new LogRecoveryStatus(true, Math.max(0, remainingLogs), Math.max(0, remainingSegments))
        : LogRecoveryStatus.NOT_RECOVERING;
  }
}
