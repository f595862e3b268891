// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Writes through to its target until {@link #startQueueing}, and never blocks afterwards.
 *
 * <p>Each write is then queued or dropped as a whole. Logback makes one write for each event, so
 * events stay intact. Its {@code AsyncAppender} limits events rather than bytes, does not count
 * what it drops, and covers neither other configurations nor direct prints. Thread-safe.
 */
final class QueuedOutputStream extends OutputStream {

  /** What a queued write occupies apart from its content. */
  private static final int OVERHEAD_BYTES = 32;

  private final OutputStream target;
  private final int capacityBytes;
  private final LongConsumer onGap;

  /** A write stays here until the target has accepted it. */
  private final Queue<byte[]> queue = new ArrayDeque<>();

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
    if (queuedBytes + bytes.length + OVERHEAD_BYTES > capacityBytes) {
      droppedLines += countLines(bytes);
    } else {
      queue.add(bytes);
      queuedBytes += bytes.length + OVERHEAD_BYTES;
      notifyAll();
    }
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
    var bytes = awaitNext();
    try {
      target.write(bytes);
      long gap = takeGap();
      if (gap > 0) {
        onGap.accept(gap);
      }
    } catch (IOException _) {
      synchronized (this) {
        droppedLines += countLines(bytes);
      }
    } finally {
      synchronized (this) {
        queuedBytes -= queue.remove().length + OVERHEAD_BYTES;
        completedWrites++;
        notifyAll();
      }
    }
  }

  private synchronized byte[] awaitNext() throws InterruptedException {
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
