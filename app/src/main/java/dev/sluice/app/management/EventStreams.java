package dev.sluice.app.management;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.reload.ReloadListener;
import dev.sluice.app.reload.ReloadResult;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.proxy.LifecycleListener;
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
 * {@code transition}, {@code note} and {@code reload}.
 *
 * <p>Thread-safe. Publishing never blocks.
 */
final class EventStreams implements LifecycleListener, ReloadListener, AutoCloseable {

  /** Further clients are rejected with 503. */
  static final int MAX_CLIENTS = 100;

  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private static final Duration PAUSE = Duration.ofMillis(10);

  private record BrowserClient(SseClient client) implements EventStream.Client {

    @Override
    public boolean isGone() {
      return client.terminated();
    }

    @Override
    public void send(EventStream.Event event) {
      client.sendEvent(event.kind(), event.data(), Long.toString(event.id()));
    }

    @Override
    public void remark() {
      client.sendComment("still here");
    }
  }

  private final Set<EventStream> streams = ConcurrentHashMap.newKeySet();
  private final AtomicLong ids = new AtomicLong();

  /** Sends the snapshot and then streams events, blocking until the client disconnects. */
  void serve(Context call, Supplier<JsonNode> snapshot) {
    if (streams.size() >= MAX_CLIENTS) {
      throw new ProblemException(
          503,
          "Service Unavailable",
          "Expected at most "
              + MAX_CLIENTS
              + " clients of events, found as many already; try later.");
    }
    call.contentType("text/event-stream; charset=utf-8");
    call.header("Cache-Control", "no-cache").header("X-Accel-Buffering", "no");
    var stream = new EventStream(new BrowserClient(new SseClient(call)));
    streams.add(stream);
    try {
      // Register before taking the snapshot, so that a concurrent transition is duplicated rather
      // than lost.
      stream.offer(
          new EventStream.Event(
              ids.incrementAndGet(), "snapshot", VirtualClusterJson.text(snapshot.get())));
      stream.write();
    } finally {
      streams.remove(stream);
    }
  }

  @Override
  public void stepped(LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step) {
    switch (step) {
      case TransitionResult.Moved _ -> send("transition", before, after, step);
      case TransitionResult.Noted _ -> send("note", before, after, step);
      case TransitionResult.Stayed _, TransitionResult.Refused _ -> {}
    }
  }

  /** Queues an event for all connected clients. */
  void tell(String kind, ObjectNode node) {
    if (!streams.isEmpty()) {
      var event = new EventStream.Event(ids.incrementAndGet(), kind, VirtualClusterJson.text(node));
      streams.forEach(stream -> stream.offer(event));
    }
  }

  private void send(
      String kind, LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step) {
    if (streams.isEmpty()) {
      return;
    }
    var node = VirtualClusterJson.object();
    node.put("virtualCluster", after.name());
    node.put("from", before.state().kind().label());
    node.put("to", after.state().kind().label());
    node.put("since", VirtualClusterJson.time(after.since()));
    node.put("generation", after.generation());
    node.set("reason", VirtualClusterJson.of(step.reason()));
    tell(kind, node);
  }

  @Override
  public void reloaded(ReloadResult result) {
    tell("reload", ReloadJson.of(result));
  }

  /** Waits a bounded time for queued events to be written, then closes all streams. */
  void finish() {
    streams.forEach(EventStream::endWhenWritten);
    var deadline = System.nanoTime() + PATIENCE.toNanos();
    while (!streams.isEmpty() && System.nanoTime() < deadline) {
      LockSupport.parkNanos(PAUSE.toNanos());
    }
    close();
  }

  @Override
  public void close() {
    streams.forEach(EventStream::end);
  }
}
