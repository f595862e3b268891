// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import dev.sluice.proxy.runtime.filterchain.LosslessLog;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes through to its target until {@link #startQueueing}, and never blocks afterwards.
 *
 * <p>Each write is then queued or dropped as a whole, except that those of {@link LosslessLog} are
 * always queued, and repeated until they succeed. Logback makes one write for each event, so events
 * stay intact. Its {@code AsyncAppender} limits events rather than bytes, does not count what it
 * drops, and covers neither other configurations nor direct prints. Thread-safe.
 */
final class QueuedOutputStream extends OutputStream {

  /** What a queued write occupies apart from its content. */
  private static final int OVERHEAD_BYTES = 32;

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  /** A queued write, with the future to complete if it must not be lost. */
  private static final class Write {
    private final byte[] bytes;
    private final @Nullable CompletableFuture<Void> written;
    private final long queuedNanos = System.nanoTime();

    Write(byte[] bytes, @Nullable CompletableFuture<Void> written) {
      this.bytes = bytes;
      this.written = written;
    }
  }

  private final OutputStream target;
  private final int capacityBytes;
  private final LongConsumer onGap;

  /** A write stays here until the target has accepted it. */
  private final Queue<Write> queue = new ArrayDeque<>();

  private volatile boolean queueing;
  private long queuedBytes;
  private long completedWrites;
  private long droppedLines;
  private long reportedLines;

  /** The callback receives the number of dropped lines when the target has caught up. */
  QueuedOutputStream(OutputStream target, int capacityBytes, LongConsumer onGap) {
    this.target = target;
    this.capacityBytes = capacityBytes;
    this.onGap = onGap;
  }

  synchronized void startQueueing() {
    if (!queueing) {
      queueing = true;
      Thread.ofPlatform().daemon().name("sluice-log-writer").start(this::writeQueued);
    }
  }

  synchronized long droppedLines() {
    return droppedLines;
  }

  /** Returns how long the oldest write of {@link LosslessLog} has waited, or zero if none waits. */
  synchronized long losslessWaitNanos() {
    for (var write : queue) {
      if (write.written != null) {
        return System.nanoTime() - write.queuedNanos;
      }
    }
    return 0;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    if (queueing) {
      offer(Arrays.copyOfRange(bytes, offset, offset + length));
    } else {
      target.write(bytes, offset, length);
    }
  }

  private synchronized void offer(byte[] bytes) {
    if (LosslessLog.isRequired()) {
      // This exceeds the capacity by one action's lines at most, because the next waits for them.
      var written = new CompletableFuture<Void>();
      LosslessLog.awaitAfterAction(written);
      enqueue(new Write(bytes, written));
    } else if (queuedBytes + bytes.length + OVERHEAD_BYTES > capacityBytes) {
      droppedLines += countLines(bytes);
    } else {
      enqueue(new Write(bytes, null));
    }
  }

  private synchronized void enqueue(Write write) {
    queue.add(write);
    queuedBytes += write.bytes.length + OVERHEAD_BYTES;
    notifyAll();
  }

  /** Waits until the queue is empty, or the target has accepted nothing for the given time. */
  synchronized void awaitWritten(Duration stallTimeout) throws InterruptedException {
    while (!queue.isEmpty()) {
      long before = completedWrites;
      long deadlineNanos = System.nanoTime() + stallTimeout.toNanos();
      while (completedWrites == before) {
        long remainingNanos = deadlineNanos - System.nanoTime();
        if (remainingNanos <= 0) {
          return;
        }
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      }
    }
  }

  private void writeQueued() {
    while (true) {
      try {
        writeNext();
      } catch (InterruptedException | OutOfMemoryError _) {
        // Nothing would be logged again without this thread.
      }
    }
  }

  private void writeNext() throws InterruptedException {
    var next = awaitNext();
    if (next.written != null) {
      writeUntilSuccessful(next.bytes);
      next.written.complete(null);
    }
    try {
      if (next.written == null) {
        target.write(next.bytes);
      }
      long gap = takeGap();
      if (gap > 0) {
        onGap.accept(gap);
      }
    } catch (IOException _) {
      synchronized (this) {
        droppedLines += countLines(next.bytes);
      }
    } finally {
      synchronized (this) {
        queuedBytes -= queue.remove().bytes.length + OVERHEAD_BYTES;
        completedWrites++;
        notifyAll();
      }
    }
  }

  private void writeUntilSuccessful(byte[] bytes) throws InterruptedException {
    for (boolean retry = false; ; retry = true) {
      try {
        if (retry) {
          target.write('\n'); // A full disk may have taken the start of the line.
        }
        target.write(bytes);
        return;
      } catch (IOException _) {
        Thread.sleep(RETRY_INTERVAL);
      }
    }
  }

  private synchronized Write awaitNext() throws InterruptedException {
    while (queue.isEmpty()) {
      wait();
    }
    return queue.element();
  }

  /** Returns the number of unreported dropped lines, once there is room to report them. */
  private synchronized long takeGap() {
    if (queuedBytes > capacityBytes / 2 && queue.size() > 1) {
      return 0;
    }
    long gap = droppedLines - reportedLines;
    reportedLines = droppedLines;
    return gap;
  }

  private static long countLines(byte[] bytes) {
    return IntStream.range(0, bytes.length).filter(i -> bytes[i] == '\n').count();
  }
}
