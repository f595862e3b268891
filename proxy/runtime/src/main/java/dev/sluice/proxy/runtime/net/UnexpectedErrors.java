// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.channel.ChannelException;
import io.netty.handler.codec.DecoderException;
import java.io.UncheckedIOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the stack traces of bugs that a future would otherwise swallow or reduce to a message. */
public final class UnexpectedErrors {

  private static final Logger LOG = LoggerFactory.getLogger(UnexpectedErrors.class);

  /** A chain of causes can be circular. */
  private static final int MAX_CAUSES = 8;

  private UnexpectedErrors() {}

  /**
   * Logs where a failure was thrown, unless a peer, a lack of resources or a shutdown explains it.
   * The messages are left to the caller, because they can quote a secret or a record.
   */
  public static void logStackTrace(Throwable failure) {
    if (isUnexpected(failure)) {
      log(withoutMessages(failure, MAX_CAUSES));
    }
  }

  /** Logs an unexpected failure of a stage that nobody waits for. */
  public static void watch(CompletionStage<?> stage) {
    var _ =
        stage.whenComplete(
            (_, failure) -> {
              if (failure != null && isUnexpected(failure)) {
                log(failure);
              }
            });
  }

  /** Wraps the task of a timer, whose exception Netty would only store in the timer's future. */
  public static Runnable guard(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        if (isUnexpected(e)) {
          log(e);
        }
        throw e;
      }
    };
  }

  private static void log(Throwable failure) {
    LOG.atError().setCause(failure).log("Unexpected error");
  }

  private static boolean isUnexpected(Throwable failure) {
    var cause = failure.getCause();
    if (failure instanceof CompletionException && cause != null) {
      return isUnexpected(cause);
    }
    boolean peer =
        failure instanceof DecoderException
            || failure instanceof KafkaException
            || failure instanceof UncheckedIOException;
    boolean resources = failure instanceof OutOfMemoryError || failure instanceof ChannelException;
    boolean shutdown =
        failure instanceof CancellationException
            || failure instanceof RejectedExecutionException
            || cause instanceof RejectedExecutionException;
    return (failure instanceof RuntimeException || failure instanceof Error)
        && !(peer || resources || shutdown);
  }

  private static Throwable withoutMessages(Throwable failure, int causes) {
    var copy = new Throwable(failure.getClass().getName());
    copy.setStackTrace(failure.getStackTrace());
    var cause = failure.getCause();
    return cause == null || causes == 0 ? copy : copy.initCause(withoutMessages(cause, causes - 1));
  }
}
