// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ControlExecutorTest {

  @Test
  void shouldRunNextTaskAfterTaskThrows() throws Exception {
    var executor = new ControlExecutor(new DefaultThreadFactory("control-under-test"));
    try {
      executor.execute(
          () -> {
            throw new IllegalStateException("injected failure");
          });
      executor.execute(
          () -> {
            throw new AssertionError("another");
          });
      assertThat(executor.submit(() -> "done").get()).isEqualTo("done");
    } finally {
      executor.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
    }
  }
}
