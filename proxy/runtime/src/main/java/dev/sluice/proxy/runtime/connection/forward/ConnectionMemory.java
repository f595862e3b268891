// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.memory.MemoryPurpose;
import dev.sluice.proxy.runtime.memory.MemoryReservation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Owns the reservations of one connection, so that closing it returns all of them.
 *
 * <p>Use only on the connection's event loop, unless noted otherwise.
 */
final class ConnectionMemory {

  private final ConnectionState state;
  private final FrameMemory requests;
  private final FrameMemory responses;

  /** Reservations of filter tasks that may still be waiting. Guarded by this. */
  private final List<MemoryReservation> waitingTasks = new ArrayList<>(0);

  /** Guarded by this. */
  private boolean closing;

  ConnectionMemory(ConnectionState state, Runnable onRequestGranted, Runnable onResponseGranted) {
    this.state = state;
    this.requests = new FrameMemory(state, onRequestGranted);
    this.responses = new FrameMemory(state, onResponseGranted);
  }

  FrameMemory requests() {
    return requests;
  }

  FrameMemory responses() {
    return responses;
  }

  /** Reserves memory for a filter's task. The caller releases it once granted. Thread-safe. */
  synchronized MemoryReservation reserveForTask(long bytes) {
    var reservation = state.context().memory().reserve(MemoryPurpose.FILTER_TASK, bytes);
    if (!reservation.isHeld()) {
      state.metrics().recordLimitReached(LimitType.MAX_MEMORY);
      waitingTasks.removeIf(other -> other.whenGranted().toCompletableFuture().isDone());
      waitingTasks.add(reservation);
      if (closing) {
        cancelTasks();
      }
    }
    return reservation;
  }

  private synchronized void cancelTasks() {
    closing = true;
    var canceled = List.copyOf(waitingTasks);
    waitingTasks.clear();
    canceled.stream().filter(task -> !task.isHeld()).forEach(MemoryReservation::release);
  }

  void onResponsesWritten(long position) {
    requests.onResponsesWritten(position);
    responses.onResponsesWritten(position);
  }

  /** Returns the bytes that are reserved for responses, including those that filters created. */
  long unwrittenBytes() {
    return requests.unwrittenBytes() + responses.unwrittenBytes();
  }

  /** Returns whether any frame has a reservation. Thread-safe. */
  boolean isInUse() {
    return requests.isInUse() || responses.isInUse();
  }

  /** Returns whether others are waiting for memory that a frame has held beyond the timeout. */
  boolean isBlockingOthers(long nowNanos, Duration timeout) {
    return requests.isBlockingOthers(nowNanos, timeout.toNanos())
        || responses.isBlockingOthers(nowNanos, timeout.toNanos());
  }

  /** Stops waiting. Frames that are being written keep their memory until {@link #onClosed}. */
  void onClosing() {
    requests.cancel();
    responses.cancel();
    cancelTasks();
  }

  void onClosed() {
    requests.releaseAll();
    responses.releaseAll();
  }
}
