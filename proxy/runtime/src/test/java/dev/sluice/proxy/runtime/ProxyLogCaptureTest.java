// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.ImmediateEventExecutor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("Other tests would capture the warning too")
class ProxyLogCaptureTest {

  @Test
  void shouldRevealExceptionInListener() {
    try (var log = new ProxyLogCapture()) {
      ImmediateEventExecutor.INSTANCE
          .newSucceededFuture(true)
          .addListener(
              _ -> {
                throw new IllegalStateException("swallowed");
              });

      assertThat(log.nettyWarnings()).singleElement().asString().contains("swallowed");
    }
  }
}
