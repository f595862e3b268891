// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.runtime.ProxyLogCapture;
import io.netty.handler.codec.DecoderException;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class UnexpectedErrorsTest {

  @Test
  void shouldLogWhereStepHasThrownWithoutItsMessages() {
    try (var log = new ProxyLogCapture()) {
      var result =
          NettyFutures.submit(
              ImmediateEventExecutor.INSTANCE,
              () -> ImmediateEventExecutor.INSTANCE.newSucceededFuture(buggyStep()));

      assertThat(result.cause()).isInstanceOf(IllegalStateException.class);
      assertThat(log.errors())
          .singleElement()
          .asString()
          .contains("IllegalStateException", "buggyStep", "IOException")
          .doesNotContain("s3cret");
    }
  }

  @Test
  void shouldLogFailuresThatNobodyWaitsFor() throws InterruptedException {
    var executor = new ControlExecutor(Thread.ofPlatform().daemon().factory());
    Runnable task = UnexpectedErrorsTest::buggyStep;
    try (var log = new ProxyLogCapture()) {
      executor.schedule(task, 0, TimeUnit.SECONDS).await();
      UnexpectedErrors.watch(CompletableFuture.completedFuture(true).thenRun(task));
      assertThatThrownBy(UnexpectedErrors.guard(task)::run)
          .isInstanceOf(IllegalStateException.class);

      assertThat(log.errors()).hasSize(3).allMatch(error -> error.contains("buggyStep"));
    } finally {
      executor.shutdownGracefully(0, 0, TimeUnit.SECONDS).await();
    }
  }

  @Test
  void shouldNotLogWhatPeersOrShutdownCause() {
    try (var log = new ProxyLogCapture()) {
      UnexpectedErrors.logStackTrace(new CompletionException(new IOException("reset")));
      UnexpectedErrors.logStackTrace(new DecoderException("not Kafka"));
      UnexpectedErrors.logStackTrace(new RejectedExecutionException("shut down"));

      assertThat(log.errors()).isEmpty();
    }
  }

  private static boolean buggyStep() {
    throw new IllegalStateException("s3cret", new IOException("s3cret"));
  }
}
