// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PartialFrameTrackerTest {

  private static final long TIMEOUT_NANOS = 100;

  private final PartialFrameTracker frame = new PartialFrameTracker();

  @Test
  void shouldNotTimeOutWithoutPartialFrame() {
    assertThat(frame.isStalled(1_000, TIMEOUT_NANOS)).isFalse();
    frame.onBytesRead(1_000, false, false);
    assertThat(frame.isStalled(9_000, TIMEOUT_NANOS)).isFalse();
  }

  @Test
  void shouldTimeOutWhenBodyStalls() {
    frame.onBytesRead(1_000, false, true);
    assertThat(frame.isStalled(1_100, TIMEOUT_NANOS)).isFalse();
    assertThat(frame.isStalled(1_101, TIMEOUT_NANOS)).isTrue();
    frame.onBytesRead(1_101, false, true);
    assertThat(frame.isStalled(1_201, TIMEOUT_NANOS)).isFalse();
    frame.onBytesRead(1_201, false, false);
    assertThat(frame.isStalled(9_000, TIMEOUT_NANOS)).isFalse();
  }

  @Test
  void shouldNotCountPartialHeaderAsProgress() {
    frame.onBytesRead(1_000, true, false);
    frame.onBytesRead(1_090, true, false);
    assertThat(frame.isStalled(1_101, TIMEOUT_NANOS)).isTrue();
    frame.onBytesRead(1_101, false, true);
    assertThat(frame.isStalled(1_201, TIMEOUT_NANOS)).isFalse();
  }

  @Test
  void shouldRestartTimeoutForNextFrame() {
    frame.onBytesRead(1_000, true, false);
    frame.onBytesRead(1_050, false, false);
    frame.onBytesRead(1_100, true, false);
    assertThat(frame.isStalled(1_200, TIMEOUT_NANOS)).isFalse();
    assertThat(frame.isStalled(1_201, TIMEOUT_NANOS)).isTrue();
  }

  @Test
  void shouldRestartTimeoutWhenReadsResume() {
    frame.onBytesRead(1_000, false, true);
    frame.onReadResumed(5_000);
    assertThat(frame.isStalled(5_100, TIMEOUT_NANOS)).isFalse();
    assertThat(frame.isStalled(5_101, TIMEOUT_NANOS)).isTrue();
    frame.reset();
    assertThat(frame.isStalled(9_000, TIMEOUT_NANOS)).isFalse();
  }
}
