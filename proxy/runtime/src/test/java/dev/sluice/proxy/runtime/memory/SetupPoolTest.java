// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SetupPoolTest {

  private static final InetAddress USER = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress ATTACKER = InetAddress.ofLiteral("192.0.2.2");

  private final SetupPool pool = new SetupPool(100);
  private final List<String> evicted = new ArrayList<>();

  @Test
  void shouldEvictFromLargestAddressOfLargestOwner() {
    open("neighbor", "other", ATTACKER, 30);
    open("user", "attacked", USER, 10);
    for (int i = 0; i < 6; i++) {
      open("attacker " + i, "attacked", ATTACKER, 20);
    }

    assertThat(evicted).containsExactly("attacker 0", "attacker 1", "attacker 2");
  }

  @Test
  void shouldPostponeEvictionForAnswerButNotForInput() {
    var answered = open("answered", "one", USER, 40);
    var trickling = open("trickling", "one", USER, 30);
    answered.renew("one", USER);
    trickling.grow(31);

    open("new", "one", USER, 40);

    assertThat(evicted).containsExactly("trickling");
    assertThat(trickling.tryComplete()).isFalse();
    assertThat(answered.tryComplete()).isTrue();
    open("next", "one", USER, 60);
    assertThat(evicted).hasSize(1);
  }

  @Test
  void shouldRefuseInputOfLargestOwnerUntilEvictedConnectionsHaveClosed() {
    var closing = open("closing", "attacked", ATTACKER, 90);
    var refused = open("refused", "attacked", ATTACKER, 20);
    var later = open("later", "attacked", ATTACKER, 20);

    open("neighbor", "other", ATTACKER, 1).grow(10);
    refused.grow(21);
    closing.release();
    later.grow(21);

    assertThat(evicted).containsExactly("closing", "refused");
  }

  private SetupPool.Claim open(String name, String owner, InetAddress address, long bytes) {
    var claim = pool.newClaim(owner, address, () -> evicted.add(name));
    claim.resize(bytes);
    return claim;
  }
}
