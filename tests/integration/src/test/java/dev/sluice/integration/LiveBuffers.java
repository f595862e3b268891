package dev.sluice.integration;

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
final class LiveBuffers implements AutoCloseable {

  private static final String MARK = "dev.sluice.Mark";
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Signals that all earlier events have been processed. */
  @Name(MARK)
  @StackTrace(false)
  static final class Mark extends Event {
    long number;
  }

  private final RecordingStream recorder = new RecordingStream();
  private final Set<Long> held = ConcurrentHashMap.newKeySet();
  private final AtomicLong counted = new AtomicLong();
  private long marks;

  private LiveBuffers() {
    recorder.enable("io.netty.AllocateBuffer").withoutStackTrace();
    recorder.enable("io.netty.FreeBuffer").withoutStackTrace();
    recorder.enable(Mark.class);
    recorder.onEvent("io.netty.AllocateBuffer", given -> held.add(address(given)));
    recorder.onEvent("io.netty.FreeBuffer", back -> held.remove(address(back)));
    recorder.onEvent(MARK, mark -> counted.set(mark.getLong("number")));
    recorder.startAsync();
  }

  static LiveBuffers counted() {
    return new LiveBuffers();
  }

  /** Waits until pending events are processed and returns the number of live buffers. */
  long now() {
    long number = ++marks;
    await("the flight recorder has told mark " + number)
        .atMost(PATIENCE)
        .until(
            () -> {
              // Emit on every poll, because events are lost until the stream has started.
              var mark = new Mark();
              mark.number = number;
              mark.commit();
              return counted.get();
            },
            told -> told >= number);
    return held.size();
  }

  private static long address(RecordedEvent event) {
    return event.getLong("address");
  }

  @Override
  public void close() {
    recorder.close();
  }
}
