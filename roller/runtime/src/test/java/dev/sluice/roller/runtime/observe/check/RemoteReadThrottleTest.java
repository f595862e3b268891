// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.runtime.observe.check.RemoteReadThrottle.BrokerProcess;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RemoteReadThrottleTest {

  private static final BrokerProcess BROKER = new BrokerProcess(1, Optional.of(Instant.EPOCH));

  private final RemoteReadThrottle throttle = new RemoteReadThrottle();
  private final List<Integer> sentAt = new ArrayList<>();

  @Test
  void shouldBlockFewerThreadsThanBrokerHasWhileRollWaits() {
    for (int minute = 0; minute < 30; minute++) {
      readFromStoreThatHangs(minute);
    }

    assertThat(sentAt).containsExactly(0, 1, 3, 7, 15);
  }

  @Test
  void shouldAskNewProcessAtOnce() throws IOException {
    readFromStoreThatHangs(0);
    var restarted = new BrokerProcess(1, Optional.of(Instant.ofEpochSecond(1)));

    assertThat(throttle.<String>run(restarted, Instant.ofEpochSecond(2), () -> "read"))
        .isEqualTo("read");
  }

  private void readFromStoreThatHangs(int minute) {
    RemoteReadThrottle.Read<Void> read =
        () -> {
          sentAt.add(minute);
          throw new IOException("no answer");
        };
    assertThatThrownBy(() -> throttle.run(BROKER, Instant.ofEpochSecond(60L * minute), read))
        .hasMessage("no answer");
  }
}
