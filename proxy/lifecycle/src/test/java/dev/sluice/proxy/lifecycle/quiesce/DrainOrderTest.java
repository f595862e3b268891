// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a client's connections are closed node by node and before the deadline. */
class DrainOrderTest {
  private static final DrainDeadline DEADLINE = DrainDeadline.after(0, Duration.ofSeconds(10));

  private final DrainOrder<String> order =
      new DrainOrder<>(0, QuiesceLimits.DEFAULT_RECONNECT_WAIT);

  @BeforeEach
  void startFirstNode() {
    order.add("3", 3, 0);
    order.add("1a", 1, 0);
    order.add("1b", 1, 0);
    order.add("2", 2, 0);
    assertThat(order.takeDue(0, DEADLINE)).containsExactly("1a", "1b");
  }

  @Test
  void shouldMoveOnShortlyAfterClientHasReconnected() {
    closeFirstNode(100);
    order.onReconnected(1, ms(120));
    assertNext(ms(170), "2");
  }

  @Test
  void shouldCountReconnectBeforeLastConnectionCloses() {
    order.onClosed("1a", ms(100));
    order.onReconnected(1, ms(105));
    order.onClosed("1b", ms(110));
    assertNext(ms(160), "2");
  }

  @Test
  void shouldMoveOnIfClientReconnectsOnlyToOtherNodes() {
    closeFirstNode(100);
    order.onReconnected(2, ms(120));
    assertNext(ms(250), "2");
  }

  @Test
  void shouldLimitEachNodeToItsShareOfTime() {
    long share = DEADLINE.lastStart() / 3;
    assertNext(share, "2");
    assertNext(share + (DEADLINE.lastStart() - share) / 2, "3");
    assertThat(order.nextStartAt(DEADLINE)).isEmpty();
  }

  @Test
  void shouldSkipClosedConnection() {
    order.onClosed("2", ms(1));
    closeFirstNode(100);
    assertNext(ms(250), "3");
  }

  @Test
  void shouldCloseAddedConnectionWithItsNode() {
    order.add("2b", 2, ms(50));
    closeFirstNode(100);
    assertNext(ms(250), "2", "2b");
  }

  @Test
  void shouldStartAllRemainingWhenTimeIsUp() {
    assertThat(order.takeDue(1, DrainDeadline.after(1, Duration.ZERO))).containsExactly("2", "3");
  }

  @Test
  void shouldWaitForReconnectWhenConnectionIsAddedAfterTheLast() {
    assertThat(order.takeDue(1, DrainDeadline.after(1, Duration.ZERO))).hasSize(2);
    order.add("4", 4, ms(100));
    assertNext(ms(250), "4");
  }

  @Test
  void shouldNotWaitForReconnectToBootstrap() {
    order.add("bootstrap", DrainOrder.BOOTSTRAP, 0);
    closeFirstNode(100);
    assertNext(ms(250), "bootstrap");
    order.onClosed("bootstrap", ms(300));
    assertNext(ms(300), "2");
  }

  @Test
  void shouldSpreadClientsOverAtMostOneSecond() {
    var longDrain = DrainDeadline.after(0, Duration.ofMinutes(5));
    assertThat(DrainOrder.startTime(0, longDrain, 0, 3)).isZero();
    assertThat(DrainOrder.startTime(0, longDrain, 2, 3)).isEqualTo(ms(2));
    assertThat(DrainOrder.startTime(0, longDrain, 9_999, 10_000)).isBetween(ms(990), ms(1_000));
  }

  private void closeFirstNode(long atMs) {
    order.onClosed("1a", ms(atMs));
    order.onClosed("1b", ms(atMs));
  }

  private void assertNext(long at, String... connections) {
    assertThat(order.nextStartAt(DEADLINE)).hasValue(at);
    assertThat(order.takeDue(at - 1, DEADLINE)).isEmpty();
    assertThat(order.takeDue(at, DEADLINE)).containsExactly(connections);
  }

  private static long ms(long millis) {
    return Duration.ofMillis(millis).toNanos();
  }
}
