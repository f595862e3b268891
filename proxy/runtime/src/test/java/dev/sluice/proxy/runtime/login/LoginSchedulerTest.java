// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class LoginSchedulerTest {

  private final Queue<Runnable> threads = new ArrayDeque<>();
  private final LoginScheduler scheduler = new LoginScheduler(1, threads::add);
  private final List<String> order = new ArrayList<>();

  @Test
  void shouldTakeTurnsBetweenVirtualClustersAndAddresses() {
    for (int i = 0; i < 4; i++) {
      submit("one", 1, "flood");
    }
    submit("one", 2, "neighbor");
    submit("one", 3, "closed").cancel();
    submit("two", 1, "tenant");

    while (!threads.isEmpty()) {
      assertThat(threads).hasSize(1);
      threads.remove().run();
    }

    assertThat(order).containsExactly("flood", "flood", "tenant", "neighbor", "flood", "flood");
  }

  private LoginScheduler.Ticket submit(String virtualCluster, int host, String name) {
    var ticket = scheduler.newTicket(virtualCluster, InetAddress.ofLiteral("10.0.0." + host));
    ticket.execute(() -> order.add(name));
    return ticket;
  }
}
