// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter.ReachedLimits;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.RecentDisconnects.Summary;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class LimitProblemTest {
  private static final LimitsConfig LIMITS =
      new LimitsConfig(1_000, 100, 32, 10, OptionalLong.empty());
  private static final ReachedLimits NONE = new ReachedLimits(false, List.of());
  private static final Instant NOW = Instant.EPOCH;

  @Test
  void shouldNameAddressThatIsAtItsLimit() {
    var reached = new ReachedLimits(false, List.of(InetAddress.ofLiteral("192.0.2.1")));

    assertThat(LimitProblem.find(reached, LIMITS, List.of(), NOW))
        .contains(
            "Refusing new connections from 192.0.2.1: limits.maxConnectionsPerAddress of 10 is reached.");
  }

  @Test
  void shouldEndSoonAfterLastRefusal() {
    var refused =
        List.of(new Summary(DisconnectCause.TOO_MANY_CONNECTIONS, 1, NOW, List.of(), false));

    assertThat(LimitProblem.find(NONE, LIMITS, refused, NOW)).isPresent();
    assertThat(LimitProblem.find(NONE, LIMITS, refused, NOW.plus(LimitProblem.REFUSAL_PERIOD)))
        .isEmpty();
  }

  @Test
  void shouldIgnoreFailedHandshakes() {
    var failed = List.of(new Summary(DisconnectCause.TLS_FAILED, 1_000, NOW, List.of(), false));

    assertThat(LimitProblem.find(NONE, LIMITS, failed, NOW)).isEmpty();
  }
}
