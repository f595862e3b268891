// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.Random;
import org.junit.jupiter.api.Test;

class InFlightRequestsTest {

  private final InFlightRequests inFlight = new InFlightRequests();

  @Test
  void shouldMatchResponsesInRequestOrder() {
    addRequest(1);
    addRequest(2);
    assertThat(inFlight.correlationId(inFlight.respondedPosition())).isEqualTo(1);
    inFlight.markResponded();
    assertThat(inFlight.correlationId(inFlight.respondedPosition())).isEqualTo(2);
  }

  @Test
  void shouldStoreExtremeValues() {
    inFlight.add((short) 0x7FFF, (short) -1, Integer.MIN_VALUE, false, Long.MIN_VALUE);
    assertThat(inFlight.apiKey(0)).isEqualTo((short) 0x7FFF);
    assertThat(inFlight.version(0)).isEqualTo((short) -1);
    assertThat(inFlight.correlationId(inFlight.respondedPosition())).isEqualTo(Integer.MIN_VALUE);
    assertThat(inFlight.receivedNanos(0)).isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void shouldKeepRequestInFlightUntilResponseIsWritten() {
    addRequest(1);
    inFlight.markResponded();
    assertThat(inFlight.hasPendingResponse()).isFalse();
    assertThat(inFlight.size()).isEqualTo(1);
    inFlight.markWrittenUpTo(inFlight.respondedPosition());
    assertThat(inFlight.isEmpty()).isTrue();
  }

  @Test
  void shouldIgnoreStaleWritePosition() {
    addRequest(1);
    inFlight.markResponded();
    long first = inFlight.respondedPosition();
    addRequest(2);
    inFlight.markResponded();
    inFlight.markWrittenUpTo(inFlight.respondedPosition());
    inFlight.markWrittenUpTo(first);
    assertThat(inFlight.isEmpty()).isTrue();
  }

  @Test
  void shouldQueueLocalResponseBehindEarlierRequests() {
    addRequest(1);
    inFlight.add((short) 18, (short) 99, 2, true, 0);
    assertThat(inFlight.isNextResponseLocal()).isFalse();
    inFlight.markResponded();
    assertThat(inFlight.isNextResponseLocal()).isTrue();
  }

  @Test
  void shouldRejectResponseWithoutRequest() {
    assertThat(inFlight.isNextResponseLocal()).isFalse();
    assertThatThrownBy(inFlight::markResponded).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void shouldRejectWriteWithoutResponse() {
    addRequest(1);
    assertThatThrownBy(() -> inFlight.markWrittenUpTo(1)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void shouldBehaveLikeQueueUnderRandomOperations() {
    long seed = System.nanoTime();
    System.out.println("seed " + seed);
    var random = new Random(seed);
    var pending = new ArrayDeque<Integer>();
    int requestCount = 0;
    int responseCount = 0;
    int writtenCount = 0;
    for (int i = 0; i < 100_000; i++) {
      int choice = random.nextInt(i % 1000 < 500 ? 4 : 6);
      if (choice < 2) {
        addRequest(++requestCount);
        pending.add(requestCount);
      } else if (choice < 4 && !pending.isEmpty()) {
        assertThat(inFlight.correlationId(inFlight.respondedPosition()))
            .isEqualTo(pending.remove());
        inFlight.markResponded();
        responseCount++;
      } else {
        writtenCount += random.nextInt(responseCount - writtenCount + 1);
        inFlight.markWrittenUpTo(writtenCount);
      }
      assertThat(inFlight.size()).isEqualTo(requestCount - writtenCount);
      assertThat(inFlight.hasPendingResponse()).isEqualTo(!pending.isEmpty());
    }
  }

  private void addRequest(int correlationId) {
    inFlight.add((short) 12, (short) 4, correlationId, false, correlationId);
  }
}
