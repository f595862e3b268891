// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.metrics.StalledWrite;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class WriteStallDetectorTest {
  private static final long THRESHOLD_NANOS = StalledWrite.THRESHOLD.toNanos();

  private final InFlightRequests inFlight = new InFlightRequests();
  private final WriteStallDetector detector = new WriteStallDetector(inFlight);

  @Test
  void shouldReportWriteFromThresholdUntilItIsAnswered() {
    add(ApiKeys.PRODUCE);

    assertThat(detector.check(THRESHOLD_NANOS - 1)).isEmpty();
    assertThat(detector.needsCheck()).isTrue();
    assertThat(detector.check(THRESHOLD_NANOS)).contains(StalledWrite.THRESHOLD);

    inFlight.onBrokerResponse();
    assertThat(detector.check(THRESHOLD_NANOS)).isEmpty();
    assertThat(detector.needsCheck()).isFalse();
  }

  @Test
  void shouldIgnoreFetchThatWaitsForRecords() {
    add(ApiKeys.FETCH);

    assertThat(detector.needsCheck()).isFalse();
    assertThat(detector.check(THRESHOLD_NANOS)).isEmpty();
  }

  private void add(ApiKeys api) {
    inFlight.add(api.id, (short) 9, 1, false, 0);
    detector.onRequest(api.id);
  }
}
