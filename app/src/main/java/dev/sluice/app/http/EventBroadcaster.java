package dev.sluice.app.http;

import io.javalin.http.Context;
import io.javalin.http.sse.SseClient;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Broadcasts server-sent events. Each client receives a {@code snapshot} followed by events such as
 * {@code transition}, {@code update} and {@code reload}.
 *
 * <p>Thread-safe. Publishing never blocks.
 */
public final class EventBroadcaster implements AutoCloseable {

  public static final String PATH = "/api/v1/events";

  /** Further clients are rejected with 503. */
  static final int MAX_CLIENTS = 100;

  private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration FLUSH_POLL_INTERVAL = Duration.ofMillis(10);

  private record SseClientAdapter(SseClient client) implements EventStream.Client {

    @Override
    public boolean isDisconnected() {
      return client.terminated();
    }

    @Override
    public void send(EventStream.Event event) {
      client.sendEvent(event.type(), event.data(), Long.toString(event.id()));
    }

    @Override
    public void sendHeartbeat() {
      client.sendComment("keep-alive");
    }
  }

  private final Set<EventStream> streams = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastEventId = new AtomicLong();

  /** Sends the snapshot and then streams events, blocking until the client disconnects. */
  public void serve(Context ctx, Supplier<?> snapshot) {
    if (streams.size() >= MAX_CLIENTS) {
      throw new ProblemException(
          503,
          "Service Unavailable",
          "Too many event stream clients (limit: " + MAX_CLIENTS + "). Try again later.");
    }
    ctx.contentType("text/event-stream; charset=utf-8");
    ctx.header("Cache-Control", "no-cache").header("X-Accel-Buffering", "no");
    var stream = new EventStream(new SseClientAdapter(new SseClient(ctx)));
    streams.add(stream);
    try {
      // Register before taking the snapshot, so that a concurrent transition is duplicated rather
      // than lost.
      stream.offer(
          new EventStream.Event(
              lastEventId.incrementAndGet(), "snapshot", Json.serialize(snapshot.get())));
      stream.writeUntilClosed();
    } finally {
      streams.remove(stream);
    }
  }

  public boolean hasClients() {
    return !streams.isEmpty();
  }

  /** Queues an event for all connected clients. */
  public void publish(String type, Object data) {
    if (hasClients()) {
      var event = new EventStream.Event(lastEventId.incrementAndGet(), type, Json.serialize(data));
      streams.forEach(stream -> stream.offer(event));
    }
  }

  /** Waits a bounded time for queued events to be written, then closes all streams. */
  public void flushAndClose() {
    streams.forEach(EventStream::closeAfterFlush);
    var deadlineNanos = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
    while (!streams.isEmpty() && System.nanoTime() < deadlineNanos) {
      LockSupport.parkNanos(FLUSH_POLL_INTERVAL.toNanos());
    }
    close();
  }

  @Override
  public void close() {
    streams.forEach(EventStream::close);
  }
}
