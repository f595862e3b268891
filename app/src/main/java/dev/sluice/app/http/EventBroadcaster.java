package dev.sluice.app.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.proxy.api.ReloadJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import dev.sluice.app.proxy.reload.ReloadListener;
import dev.sluice.app.proxy.reload.ReloadResult;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.proxy.cluster.LifecycleListener;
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
public final class EventBroadcaster implements LifecycleListener, ReloadListener, AutoCloseable {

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
      client.sendComment("still here");
    }
  }

  private final Set<EventStream> streams = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastEventId = new AtomicLong();

  /** Sends the snapshot and then streams events, blocking until the client disconnects. */
  public void serve(Context ctx, Supplier<JsonNode> snapshot) {
    if (streams.size() >= MAX_CLIENTS) {
      throw new ProblemException(
          503,
          "Service Unavailable",
          "Expected at most "
              + MAX_CLIENTS
              + " clients of events, found as many already; try later.");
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
              lastEventId.incrementAndGet(),
              "snapshot",
              VirtualClusterJson.serialize(snapshot.get())));
      stream.writeUntilClosed();
    } finally {
      streams.remove(stream);
    }
  }

  @Override
  public void onTransition(
      LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult result) {
    switch (result) {
      case TransitionResult.Transitioned _ ->
          publishTransition("transition", before, after, result);
      case TransitionResult.Updated _ -> publishTransition("update", before, after, result);
      case TransitionResult.Ignored _, TransitionResult.Rejected _ -> {}
    }
  }

  /** Queues an event for all connected clients. */
  public void publish(String type, ObjectNode node) {
    if (!streams.isEmpty()) {
      var event =
          new EventStream.Event(
              lastEventId.incrementAndGet(), type, VirtualClusterJson.serialize(node));
      streams.forEach(stream -> stream.offer(event));
    }
  }

  private void publishTransition(
      String type, LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult result) {
    if (streams.isEmpty()) {
      return;
    }
    var node = VirtualClusterJson.object();
    node.put("virtualCluster", after.name());
    node.put("from", before.state().kind().label());
    node.put("to", after.state().kind().label());
    node.put("since", VirtualClusterJson.formatTime(after.since()));
    node.put("generation", after.generation());
    node.set("reason", VirtualClusterJson.of(result.reason()));
    publish(type, node);
  }

  @Override
  public void onReloadCompleted(ReloadResult result) {
    publish("reload", ReloadJson.of(result));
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
