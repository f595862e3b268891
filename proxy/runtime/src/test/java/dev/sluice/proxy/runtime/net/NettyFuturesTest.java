// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NettyFuturesTest {

  private final EventExecutor immediate = ImmediateEventExecutor.INSTANCE;

  @Test
  void shouldRunStepOnGivenExecutor() throws Exception {
    var executor = new DefaultEventExecutor();
    try {
      var result =
          NettyFutures.map(immediate.newSucceededFuture(1), executor, _ -> executor.inEventLoop());

      assertThat(result.get()).isTrue();
    } finally {
      executor.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
    }
  }

  @Test
  void shouldSkipStepAndKeepCauseAfterFailure() {
    var failure = new IOException("refused");

    var result = NettyFutures.map(immediate.newFailedFuture(failure), immediate, _ -> "unused");

    assertThat(result.cause()).isSameAs(failure);
  }

  @Test
  void shouldFailWhenStepRunsOutOfMemory() {
    var failure = new OutOfMemoryError("direct buffer memory");

    var result =
        NettyFutures.then(
            immediate.newSucceededFuture(1),
            immediate,
            _ -> {
              throw failure;
            });

    assertThat(result.cause()).isSameAs(failure);
  }

  @Test
  void shouldWaitForAllFuturesDespiteFailure() {
    Promise<String> pending = immediate.newPromise();

    var done =
        NettyFutures.allDone(
            List.of(immediate.newFailedFuture(new IOException("refused")), pending), immediate);

    assertThat(done.isDone()).isFalse();
    pending.setSuccess("late");
    assertThat(done.isSuccess()).isTrue();
  }
}
