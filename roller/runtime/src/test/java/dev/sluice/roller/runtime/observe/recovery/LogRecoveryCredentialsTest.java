// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import static org.assertj.core.api.Assertions.assertThatCode;

import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class LogRecoveryCredentialsTest {

  @Test
  @Timeout(60)
  void shouldNotWaitForHungNodeOnceAnotherAcceptsCredentials() {
    LogRecoveryProbe probe =
        node -> {
          if (node.id() == 1) {
            new CountDownLatch(1).await();
          }
          return LogRecoveryStatus.NOT_RECOVERING;
        };
    var nodes =
        Stream.of(1, 2)
            .map(id -> new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty()))
            .toList();

    assertThatCode(() -> probe.checkCredentials(nodes)).doesNotThrowAnyException();
  }
}
