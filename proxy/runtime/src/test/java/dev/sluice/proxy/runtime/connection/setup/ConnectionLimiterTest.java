// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter.UNAUTHENTICATED_HEADROOM;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter.Slot;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionLimiterTest {

  private static final int MAX = 2;
  private static final InetAddress USER = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress ATTACKER = InetAddress.ofLiteral("192.0.2.2");

  private final ConnectionLimiter limiter = new ConnectionLimiter();
  private final List<String> evicted = new ArrayList<>();

  @Test
  void shouldEvictOldestConnectionOfAddressWithMostUnauthenticatedOnes() {
    var authenticated = open("authenticated", ATTACKER);
    assertThat(limiter.tryAuthenticate(authenticated, MAX)).isTrue();
    var user = open("user", USER);
    var first = open("0", ATTACKER);
    for (int i = 1; i < 10 * UNAUTHENTICATED_HEADROOM; i++) {
      open(String.valueOf(i), ATTACKER);
    }

    assertThat(evicted)
        .hasSize(9 * UNAUTHENTICATED_HEADROOM)
        .startsWith("0", "1", "2")
        .doesNotContain("user", "authenticated");
    assertThat(limiter.tryAuthenticate(first, MAX)).isFalse();
    assertThat(limiter.tryAuthenticate(user, MAX)).isTrue();
  }

  @Test
  void shouldLimitAuthenticatedConnections() {
    var slots = List.of(open("a", USER), open("b", USER), open("c", USER));
    assertThat(slots)
        .map(slot -> limiter.tryAuthenticate(slot, MAX))
        .containsExactly(true, true, false);
    assertThat(limiter.tryOpen(new Slot(USER, () -> {}), MAX)).isFalse();

    limiter.release(slots.getFirst());
    limiter.release(slots.getFirst());
    assertThat(limiter.tryAuthenticate(slots.getLast(), MAX)).isTrue();
    assertThat(limiter.tryOpen(new Slot(USER, () -> {}), MAX)).isFalse();
  }

  private Slot open(String name, InetAddress address) {
    // Behind a load balancer, the client's address is known only after the connection is counted.
    var slot = new Slot(InetAddress.getLoopbackAddress(), () -> evicted.add(name));
    assertThat(limiter.tryOpen(slot, MAX)).isTrue();
    limiter.evictExcess(MAX);
    assertThat(limiter.trySetAddress(slot, address, Integer.MAX_VALUE)).isTrue();
    return slot;
  }
}
