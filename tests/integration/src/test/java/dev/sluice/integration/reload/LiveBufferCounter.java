// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import jdk.jfr.Event;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingStream;

/**
 * Counts the Netty buffers allocated since the start and not yet released, using the allocator's
 * JFR events.
 *
 * <p>JFR misses a few releases per million. Such a buffer is counted until its address is reused.
 */
final class LiveBufferCounter implements AutoCloseable {

  private static final String MARKER_EVENT = "dev.sluice.Mark";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Signals that all earlier events have been processed. */
  @Name(MARKER_EVENT)
  @StackTrace(false)
  static final class MarkerEvent extends Event {
    long number;
  }

  private final RecordingStream recorder = new RecordingStream();
  private final Set<Long> liveAddresses = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastProcessedMarker = new AtomicLong();
  private long markerSequence;

  private LiveBufferCounter() {
    recorder.enable("io.netty.AllocateBuffer").withoutStackTrace();
    recorder.enable("io.netty.FreeBuffer").withoutStackTrace();
    recorder.enable(MarkerEvent.class);
    recorder.onEvent("io.netty.AllocateBuffer", event -> liveAddresses.add(address(event)));
    recorder.onEvent("io.netty.FreeBuffer", event -> liveAddresses.remove(address(event)));
    recorder.onEvent(MARKER_EVENT, marker -> lastProcessedMarker.set(marker.getLong("number")));
    recorder.startAsync();
  }

  static LiveBufferCounter start() {
    return new LiveBufferCounter();
  }

  /** Waits until pending events are processed and returns the number of live buffers. */
  long count() {
    long number = ++markerSequence;
    await("JFR has delivered marker " + number)
        .atMost(TIMEOUT)
        .until(
            () -> {
              // Emit on every poll, because events are lost until the stream has started.
              var marker = new MarkerEvent();
              marker.number = number;
              marker.commit();
              return lastProcessedMarker.get();
            },
            processed -> processed >= number);
    return liveAddresses.size();
  }

  private static long address(RecordedEvent event) {
    return event.getLong("address");
  }

  @Override
  public void close() {
    recorder.close();
  }
}
