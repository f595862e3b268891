// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs a filter's expensive work, such as decompression, within the CPU and memory limits of its
 * virtual cluster. Thread-safe.
 *
 * <p>Each virtual cluster runs tasks on its own threads, at most one for every two CPUs. Tasks must
 * not wait for I/O or for each other.
 */
public interface FilterExecutor {

  /** The maximum number of unfinished tasks for one request or response. */
  int MAX_TASKS = 16;

  /** Runs each task on the calling thread, for testing filters. */
  FilterExecutor DIRECT =
      new FilterExecutor() {
        @Override
        public <T> CompletionStage<T> submit(long memoryBytes, Callable<T> task) {
          try {
            return CompletableFuture.completedFuture(task.call());
          } catch (Exception e) {
            return CompletableFuture.failedFuture(e);
          }
        }
      };

  /**
   * Runs a task once its memory is available. The wait does not count toward the filter's {@code
   * timeout}, but running the task does.
   *
   * @param memoryBytes the most heap and native memory that the task uses at a time, which counts
   *     toward {@code limits.maxMemory} until the task returns
   * @return the task's result, completed on a task thread. Fails with {@link
   *     RejectedExecutionException} beyond {@link #MAX_TASKS} tasks, and without running the task
   *     if the connection closes first.
   */
  <T> CompletionStage<T> submit(long memoryBytes, Callable<T> task);

  /**
   * Runs an action that logs lines which must not be lost, such as audit records. The proxy drops
   * other lines while the reader of its log stalls. The wait does not count toward the filter's
   * {@code timeout}, and holds up only this connection.
   *
   * @param logging runs on a thread that all virtual clusters share, so it must only log
   * @return completes once the lines have been written to standard error or standard output, or
   *     have been passed to another appender. For a request, it fails if the connection closes
   *     first.
   */
  default CompletionStage<Void> logWithoutLoss(Runnable logging) {
    return CompletableFuture.runAsync(logging, Runnable::run);
  }
}
