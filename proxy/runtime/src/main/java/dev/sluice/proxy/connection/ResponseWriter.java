package dev.sluice.proxy.connection;

import dev.sluice.protocol.rewrite.ApiVersionsRewriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.socket.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * Writes broker responses and local responses to a client in request order. Takes ownership of all
 * buffers passed to it.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ResponseWriter {

  private final ClientConnection connection;
  private final SocketChannel clientChannel;
  private final InFlightRequests inFlight;

  /** Created lazily, because most connections never get a local response. */
  private @Nullable LocalResponseScheduler localResponses;

  private volatile boolean served;

  ResponseWriter(ClientConnection connection) {
    this.connection = connection;
    this.clientChannel = connection.clientChannel();
    this.inFlight = connection.inFlight();
  }

  /** Records that a response was sent or an {@code acks=0} request was forwarded. */
  void markServed() {
    if (!served) {
      served = true;
      connection.generation().connections().onFirstResponse(connection);
    }
  }

  /** Returns whether any request has completed. Thread-safe. */
  boolean wasServed() {
    return served;
  }

  /**
   * Writes bytes to the client channel without flushing.
   *
   * @param completedResponses the number of responses that end in these bytes
   */
  void write(ByteBuf bytes, int completedResponses) {
    if (completedResponses == 0) {
      clientChannel.write(bytes, clientChannel.voidPromise());
    } else {
      markServed();
      long position = inFlight.respondedPosition();
      clientChannel
          .write(bytes)
          .addListener(
              (ChannelFuture future) -> onWriteComplete(future, position, completedResponses));
    }
    if (!clientChannel.isWritable()) {
      connection.brokerConnection().setReading(false);
    }
  }

  private void onWriteComplete(ChannelFuture future, long position, int completedResponses) {
    if (future.cause() instanceof OutOfMemoryError failure) {
      connection.closer().onClientError(failure);
    }
    if (!future.isSuccess() || connection.closer().isDeregistered()) {
      return;
    }
    inFlight.markWrittenUpTo(position);
    connection.generation().metrics().recordCompleted(completedResponses);
    connection.generationSwitch().onResponseWritten(position);
    if (inFlight.size() < connection.generation().limits().maxInFlightRequests()) {
      connection.resume(ClientConnection.PauseReason.IN_FLIGHT_FULL);
    }
    connection.closer().maybeClose();
  }

  void flush() {
    clientChannel.flush();
  }

  void onWritabilityChanged(boolean writable) {
    connection.recordActivity(System.nanoTime());
    connection.brokerConnection().setReading(writable || connection.isClosing());
  }

  /** Enqueues a local response to the latest request. */
  void enqueueLocalResponse(ByteBuf response) {
    enqueueLocalResponse(inFlight.nextPosition() - 1, response);
  }

  /** Enqueues a local response, which is written after all earlier responses. */
  void enqueueLocalResponse(long position, ByteBuf response) {
    if (connection.isClosing()) {
      response.release();
      return;
    }
    localResponses().store().add(position, response);
    writeLocalResponses();
    clientChannel.flush();
  }

  /** Writes the local responses that are next in request order. */
  void writeLocalResponses() {
    if (localResponses == null) {
      return;
    }
    var store = localResponses.store();
    for (var response = store.pollNext(); response != null; response = store.pollNext()) {
      long position = inFlight.respondedPosition();
      connection
          .generationSwitch()
          .onResponseHeader(position, ApiVersionsRewriter.API_KEY, (short) 0);
      inFlight.markResponded();
      write(response, 1);
      connection.generationSwitch().onResponseQueued(position);
    }
  }

  /** Returns whether a local response may have to follow the response that just completed. */
  boolean mayHaveLocalResponse() {
    return connection.generationSwitch().hasQuiescer() || inFlight.isNextResponseLocal();
  }

  /** Keeps the complete frame of the latest request in order to respond to it locally. */
  void holdRequest(ByteBuf frame) {
    if (connection.isClosing() || inFlight.isResponded(inFlight.nextPosition() - 1)) {
      frame.release();
    } else {
      localResponses().store().holdRequest(frame);
    }
  }

  /** Keeps a filter's response to a held request until the quiescer schedules it. */
  void holdFilterResponse(long position, ByteBuf response) {
    localResponses().store().putFilterResponse(position, response);
  }

  /** Enqueues a filter's response to a request that would otherwise have been forwarded. */
  void enqueueFilterResponse(long position, ByteBuf response) {
    inFlight.markLocalResponse(position);
    if (localResponses().isScheduled(position)) {
      connection
          .generationSwitch()
          .onResponseHeader(position, inFlight.apiKey(position), (short) 0);
      localResponses().store().putFilterResponse(position, response);
    } else {
      enqueueLocalResponse(position, response);
    }
  }

  /** Responds to the next request on behalf of the broker. */
  void scheduleLocalResponse(long position, int throttleTimeMs) {
    localResponses().schedule(position, throttleTimeMs);
  }

  void writeScheduledResponses() {
    if (localResponses != null) {
      localResponses.writeReady();
    }
  }

  void release() {
    if (localResponses != null) {
      localResponses.release();
    }
  }

  private LocalResponseScheduler localResponses() {
    if (localResponses == null) {
      localResponses =
          new LocalResponseScheduler(
              connection, new LocalResponseStore(inFlight, clientChannel.alloc()));
    }
    return localResponses;
  }
}
