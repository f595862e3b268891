// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import static java.util.Objects.requireNonNull;

import dev.sluice.proxy.protocol.EarlyResponses;
import dev.sluice.proxy.protocol.LegacySaslCodec;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.connection.forward.ReadController.PauseReason;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslClosedEngineException;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Writes broker responses and local responses to a client in request order. Takes ownership of all
 * buffers passed to it.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ResponseWriter {

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ConnectionMemory memory;
  private final ReadController reads;
  private final ConnectionFilters filters;
  private final SocketChannel clientChannel;

  /**
   * The responses of filters and of the proxy that wait for earlier ones, by request position.
   * Bounded by the in-flight requests.
   */
  private Map<Long, ByteBuf> localResponses = Collections.emptyMap();

  ResponseWriter(
      ConnectionState state,
      InFlightRequests inFlight,
      ConnectionMemory memory,
      ReadController reads,
      ConnectionFilters filters) {
    this.state = state;
    this.inFlight = inFlight;
    this.memory = memory;
    this.reads = reads;
    this.filters = filters;
    this.clientChannel = state.clientChannel();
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
      state.markServed();
      long position = inFlight.respondedPosition();
      clientChannel
          .write(bytes)
          .addListener(
              (ChannelFuture future) -> onWriteComplete(future, position, completedResponses));
    }
    if (!clientChannel.isWritable()) {
      reads.updateBrokerReads();
    }
  }

  private void onWriteComplete(ChannelFuture future, long position, int completedResponses) {
    if (future.cause() instanceof OutOfMemoryError failure) {
      state.closer().onClientError(failure);
    }
    if (future.isSuccess()) {
      completeResponses(position, completedResponses);
    } else if (hasClientLeft(future.cause())) {
      // The client's remaining requests must not wait for responses that can never be written.
      // A write to a closed channel fails at once, while the caller still handles the response.
      state.eventLoop().execute(() -> completeResponses(position, completedResponses));
    }
  }

  private boolean hasClientLeft(Throwable writeFailure) {
    // With BoringSSL or TLS 1.2, a client's close_notify also ends the output.
    boolean tlsClosed =
        writeFailure instanceof SslClosedEngineException && state.isClientInputClosed();
    boolean socketReset = !clientChannel.isOpen() && !state.isClosing();
    return tlsClosed || socketReset;
  }

  private void completeResponses(long position, int completedResponses) {
    if (state.isDeregistered()) {
      return;
    }
    onCompleted(position, completedResponses);
  }

  private void onCompleted(long position, int completedResponses) {
    inFlight.markWrittenUpTo(position);
    memory.onResponsesWritten(position);
    state.metrics().recordCompleted(completedResponses);
    if (inFlight.size() < state.limits().maxInFlightRequests()) {
      reads.resume(PauseReason.AWAITING_RESPONSES);
    }

    state.closer().onProgress();
  }

  void flush() {
    clientChannel.flush();
  }

  /** Writes a response that does not come from the broker, after all earlier responses. */
  void enqueueLocalResponse(long position, ByteBuf response) {
    if (state.isClosing()) {
      response.release();
      return;
    }
    if (localResponses.isEmpty()) {
      localResponses = new HashMap<>(); // Most connections never need one.
    }
    localResponses.put(position, response);
    writeLocalResponses();
    flush();
  }

  /** Writes the local responses that are next in request order. */
  void writeLocalResponses() {
    while (!localResponses.isEmpty() && localResponses.containsKey(inFlight.respondedPosition())) {
      var response = requireNonNull(localResponses.remove(inFlight.respondedPosition()));
      inFlight.markResponded();
      write(response, 1);
    }
  }

  /**
   * Answers the request that waits at the broker; see {@link EarlyResponses}. The filters see the
   * response like any other. The broker's response is dropped when it arrives.
   */
  void respondEarly() {
    long position = inFlight.respondedPosition();
    short apiKey = inFlight.apiKey(position);
    short version = inFlight.version(position);
    var response =
        EarlyResponses.create(
            apiKey,
            version,
            inFlight.correlationId(position),
            state.interceptor().onResponse(position),
            inFlight.sessionId(position),
            clientChannel.alloc());
    respondAsBroker(position, response, () -> {});
  }

  /**
   * Answers the waiting Fetch with {@link EarlyResponses#notLeader}. The response bypasses the
   * filters, because it has the client's own topic names, which a filter must not translate again.
   */
  void respondNotLeader(ByteBuf request) {
    long position = inFlight.respondedPosition();
    filters.abandon(position);
    int throttleTimeMs = state.interceptor().onResponse(position);
    try {
      enqueueLocalResponse(
          position, EarlyResponses.notLeader(request, throttleTimeMs, clientChannel.alloc()));
    } catch (MalformedFrameException e) {
      state.close(DisconnectCause.BAD_REQUEST, e.getMessage());
    }
  }

  /** Ends the only in-flight request without a response. The broker's response is dropped. */
  void abandonRequest() {
    filters.abandon(inFlight.respondedPosition());
    inFlight.markResponded();
    onCompleted(inFlight.respondedPosition(), 1);
  }

  /** Passes the next response through the filters, although it does not come from the broker. */
  void respondAsBroker(long position, ByteBuf response, Runnable afterwards) {
    Consumer<ByteBuf> enqueue =
        frame -> {
          enqueueLocalResponse(position, maybeTranslateSasl(position, frame));
          afterwards.run();
        };
    if (filters.interceptsResponse(position)) {
      filters.submitResponse(position, response, enqueue);
    } else {
      enqueue.accept(response);
    }
  }

  /**
   * Returns the response, or the SASL token to write instead if the client sent its token without a
   * header. Such a client learns of a failed authentication only by being disconnected.
   */
  ByteBuf maybeTranslateSasl(long position, ByteBuf response) {
    short apiKey = inFlight.apiKey(position);
    if (!LegacySaslCodec.isTranslated(apiKey, inFlight.correlationId(position))) {
      return response;
    }
    try {
      return LegacySaslCodec.translateResponse(apiKey, response);
    } catch (IOException e) {
      state.close(DisconnectCause.UPSTREAM_CLOSED, e.getMessage());
      return Unpooled.EMPTY_BUFFER;
    } finally {
      response.release();
    }
  }

  void release() {
    localResponses.values().forEach(ByteBuf::release);
    localResponses.clear();
  }
}
