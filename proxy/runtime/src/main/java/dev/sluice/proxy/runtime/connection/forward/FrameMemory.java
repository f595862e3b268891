// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.filterchain.FilterChain;
import dev.sluice.proxy.runtime.memory.DecodePool;
import dev.sluice.proxy.runtime.memory.MemoryPurpose;
import dev.sluice.proxy.runtime.memory.MemoryReservation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reserves memory for the frames of one direction of a connection that are buffered as a whole.
 *
 * <p>A frame's memory is reserved before its body is read, so frames that are partly read cannot
 * wait for each other. It is returned when the frame, or the response that a filter made of it, has
 * been written to a socket.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public final class FrameMemory {

  /** The approximate heap size of a decoded array element. */
  static final int BYTES_PER_ELEMENT = 96;

  /** A message that needs more borrows it from the {@link DecodePool}, if it can. */
  private static final long MAX_DECODED_BYTES = 24 << 20;

  /**
   * A connection that holds no other frame gets this much without waiting, so that heartbeats and
   * commits continue while the budget is used up.
   */
  private static final int SMALL_FRAME_BYTES = 32 * 1024;

  /** Allocating a larger array would hold up the event loop. */
  static final int MAX_HEAP_BUFFER_BYTES = 2 << 20;

  private static final long NO_POSITION = Long.MAX_VALUE;

  /** A reservation that ends, at the latest, when the response at the position is written. */
  private record Unwritten(MemoryReservation reservation, long position) {}

  private final ConnectionState state;
  private final Runnable onGranted;
  private final Deque<Unwritten> unwritten = new ArrayDeque<>(0);

  /** The reservation for a frame that has not started. */
  private @Nullable MemoryReservation next;

  /** The reservation of the frame that is being read or filtered. */
  private @Nullable MemoryReservation current;

  private boolean waiting;

  /** Whether any reservation exists. Read by the timeout check on the control thread. */
  private volatile boolean inUse;

  /**
   * Creates an instance without reservations.
   *
   * @param onGranted called in a task of its own when {@link #tryReserve} should be called again
   */
  FrameMemory(ConnectionState state, Runnable onGranted) {
    this.state = state;
    this.onGranted = onGranted;
  }

  /** Returns what to reserve for a frame together with its decoded form. */
  static long decodedSize(short apiKey, long frameBytes) {
    return FilterChain.carriesRecords(apiKey)
        ? opaqueDecodedSize(frameBytes)
        : frameBytes + Math.min(32 * frameBytes, MAX_DECODED_BYTES);
  }

  /** Like {@link #decodedSize}, for a frame that consists mostly of records or a token. */
  static long opaqueDecodedSize(long frameBytes) {
    return frameBytes + Math.min(3 * frameBytes, MAX_DECODED_BYTES);
  }

  /** Returns the part of {@link #opaqueDecodedSize} that partly used read buffers may take up. */
  static long reservedOverhead(long frameBytes) {
    return Math.min(2 * frameBytes, MAX_DECODED_BYTES);
  }

  /** Returns a buffer for a frame that filters will decode. Filling it copies no byte twice. */
  static ByteBuf newFilterBuffer(ByteBufAllocator allocator, long frameBytes) {
    return frameBytes <= MAX_HEAP_BUFFER_BYTES
        ? Unpooled.buffer((int) frameBytes)
        : allocator.compositeDirectBuffer(Integer.MAX_VALUE);
  }

  /**
   * Reserves memory for the next frame. If this returns false, the frame must not start until the
   * callback has run.
   */
  boolean tryReserve(MemoryPurpose purpose, long bytes) {
    if (next == null) {
      var reservation = state.context().memory().reserve(purpose, bytes);
      next = reservation;
      inUse = true;
      maybeGrantSmallFrame();
      if (!reservation.isHeld()) {
        waiting = true;
        state.metrics().recordLimitReached(LimitType.MAX_MEMORY);
        reservation.whenGranted().thenAccept(this::scheduleCallback);
      }
    }
    return !waiting;
  }

  private void maybeGrantSmallFrame() {
    if (next != null
        && !next.isHeld()
        && next.requestedBytes() <= SMALL_FRAME_BYTES
        && current == null
        && unwritten.isEmpty()) {
      next.forceGrant();
    }
  }

  private void scheduleCallback(MemoryReservation granted) {
    try {
      state
          .eventLoop()
          .execute(
              () -> {
                if (granted.equals(next)) {
                  waiting = false;
                  onGranted.run();
                }
              });
    } catch (RejectedExecutionException _) {
      granted.release(); // The proxy has shut down.
    }
  }

  /** Opens the account that limits the heap for decoding the current frame. */
  DecodePool.Account openDecodeAccount() {
    return state.context().memory().openDecodeAccount(current);
  }

  /** Returns whether a frame is waiting for memory. */
  boolean isWaiting() {
    return waiting;
  }

  /** Assigns the reserved memory to the frame that starts now, or returns it if it is streamed. */
  void onFrameStarted(boolean buffered) {
    if (next == null) {
      return;
    }
    waiting = false; // A reload may have removed the filter that needed the memory.
    if (buffered) {
      current = next;
    } else {
      next.release();
    }
    next = null;
    onChanged();
  }

  /**
   * Keeps memory of the current frame until the response at a position has been written.
   *
   * @param bytes the bytes that remain in use
   */
  void holdUntilResponded(long position, long bytes) {
    var _ = hold(position, bytes);
  }

  /**
   * Keeps memory of the current request until it has been written to the broker.
   *
   * @param attachmentBytes the bytes that filters keep until the response at the position
   * @return the action to run when the request has been written
   */
  Runnable holdUntilForwarded(long frameBytes, long position, long attachmentBytes) {
    var held = hold(attachmentBytes > 0 ? position : NO_POSITION, frameBytes + attachmentBytes);
    return () -> {
      if (held != null) {
        held.reservation().resize(attachmentBytes);
        if (attachmentBytes == 0) {
          unwritten.remove(held);
          onChanged();
        }
      }
    };
  }

  private @Nullable Unwritten hold(long position, long bytes) {
    if (current == null) {
      return null;
    }
    current.resize(bytes);
    var held = new Unwritten(current, position);
    unwritten.add(held);
    current = null;
    return held;
  }

  /** Returns the memory that was held for the responses before the given position. */
  void onResponsesWritten(long position) {
    if (unwritten.isEmpty()) {
      return;
    }
    for (var iterator = unwritten.iterator(); iterator.hasNext(); ) {
      var held = iterator.next();
      if (held.position() < position) {
        iterator.remove();
        held.reservation().release();
      }
    }
    onChanged();
  }

  /** Returns the bytes held for frames that have been passed on. */
  long unwrittenBytes() {
    long total = 0;
    for (var held : unwritten) {
      total += held.reservation().bytes();
    }
    return total;
  }

  /** Returns whether any memory is reserved. Thread-safe. */
  boolean isInUse() {
    return inUse;
  }

  /** Returns whether other frames are waiting for memory that was granted before the timeout. */
  boolean isBlockingOthers(long nowNanos, long timeoutNanos) {
    return Stream.concat(Stream.of(next, current), unwritten.stream().map(Unwritten::reservation))
        .anyMatch(held -> held != null && held.isBlockingOthers(nowNanos, timeoutNanos));
  }

  /** Returns the memory of the current frame, which leaves nothing behind. */
  void releaseCurrent() {
    if (current != null) {
      current.release();
      current = null;
      onChanged();
    }
  }

  /** Returns the memory of the frames that have not been passed on, and stops waiting. */
  public void cancel() {
    if (next != null) {
      next.release();
      next = null;
    }
    waiting = false;
    releaseCurrent();
    onChanged();
  }

  /** Returns all memory, because nothing remains to be written. */
  void releaseAll() {
    unwritten.forEach(held -> held.reservation().release());
    unwritten.clear();
    cancel();
  }

  private void onChanged() {
    maybeGrantSmallFrame();
    inUse = next != null || current != null || !unwritten.isEmpty();
  }
}
