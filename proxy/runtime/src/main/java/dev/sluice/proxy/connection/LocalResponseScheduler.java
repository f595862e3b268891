package dev.sluice.proxy.connection;

import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.rewrite.ThrottleTimeWriter;
import dev.sluice.proxy.metrics.DisconnectCause;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Writes the local responses of a quiescing connection in the order they were scheduled. A response
 * waits while filters process its request or the preceding response.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class LocalResponseScheduler {

  private record ScheduledResponse(long position, int throttleTimeMs) {}

  private final ClientConnection connection;
  private final InFlightRequests inFlight;
  private final LocalResponseStore store;

  /** Bounded by the number of in-flight requests. */
  private final Queue<ScheduledResponse> queue = new ArrayDeque<>(2);

  LocalResponseScheduler(ClientConnection connection, LocalResponseStore store) {
    this.connection = connection;
    this.inFlight = connection.inFlight();
    this.store = store;
  }

  LocalResponseStore store() {
    return store;
  }

  boolean isScheduled(long position) {
    return queue.stream().anyMatch(scheduled -> scheduled.position() == position);
  }

  void schedule(long position, int throttleTimeMs) {
    queue.add(new ScheduledResponse(position, throttleTimeMs));
    writeReady();
  }

  /** Writes scheduled responses until one has to wait for a filter. */
  void writeReady() {
    for (var next = queue.peek(); next != null && canRespond(next); next = queue.peek()) {
      queue.remove();
      respond(next);
    }
  }

  private boolean canRespond(ScheduledResponse next) {
    var filters = connection.filters();
    return !filters.isFilteringResponse() && !filters.isPending(next.position());
  }

  private void respond(ScheduledResponse scheduled) {
    long position = scheduled.position();
    if (position != inFlight.respondedPosition()) {
      throw new IllegalStateException(
          "expected to answer " + inFlight.respondedPosition() + " next, found " + position);
    }
    var filterResponse = store.takeFilterResponse(position);
    if (filterResponse != null) {
      write(withThrottleTime(filterResponse, scheduled));
      return;
    }
    var response = store.createResponse(position, scheduled.throttleTimeMs());
    if (response == null) {
      connection.close(DisconnectCause.DRAINED, null);
    } else if (isFiltered(position)) {
      connection.filters().submitResponse(position, response, this::onResponseFiltered);
    } else {
      write(response);
    }
  }

  /** Sets the drain's throttle time in a response that a filter created. */
  private ByteBuf withThrottleTime(ByteBuf response, ScheduledResponse scheduled) {
    if (scheduled.throttleTimeMs() > 0) {
      var throttleWriter = new ThrottleTimeWriter();
      int bodyIndex = response.readerIndex() + Integer.BYTES;
      short apiKey = inFlight.apiKey(scheduled.position());
      short version = inFlight.version(scheduled.position());
      throttleWriter.start(
          apiKey, version, response.writerIndex() - bodyIndex, scheduled.throttleTimeMs());
      try {
        throttleWriter.feed(response, bodyIndex, response.writerIndex());
      } catch (MalformedFrameException e) {
        throw new IllegalStateException("expected what was just written to be readable", e);
      }
    }
    return response;
  }

  private boolean isFiltered(long position) {
    return connection
        .filters()
        .interceptsResponse(inFlight.apiKey(position), inFlight.version(position));
  }

  private void onResponseFiltered(ByteBuf response) {
    write(response);
    connection.brokerConnection().resumeResponses();
    writeReady();
  }

  private void write(ByteBuf response) {
    var responseWriter = connection.responseWriter();
    inFlight.markResponded();
    responseWriter.write(response, 1);
    responseWriter.writeLocalResponses();
    responseWriter.flush();
  }

  void release() {
    queue.clear();
    store.release();
  }
}
