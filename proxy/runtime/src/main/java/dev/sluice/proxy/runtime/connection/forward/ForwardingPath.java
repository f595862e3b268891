// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.ConnectionTimeouts;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.metrics.StalledWrite;
import io.netty.channel.socket.SocketChannel;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the requests of one client connection to a broker, and the responses back.
 *
 * <pre>
 * client channel: [PROXY protocol] → [TLS] → RequestHandler → [filters] → BrokerConnection
 * broker channel: [TLS] → FilterOriginatedRequestHandler → ResponseHandler
 *                 → [filters] → ResponseWriter
 * </pre>
 *
 * <p>Both pipelines start with a {@link BackpressureHandler}. The parts are created from the lowest
 * layer up, and each calls only those passed to its constructor. {@link SetupStages} decide when
 * forwarding begins, and a {@link TrafficInterceptor} how it ends.
 *
 * <p>Both channels share one event loop, on which all methods must be called.
 */
public final class ForwardingPath {
  private final InFlightRequests inFlight = new InFlightRequests();
  private final LatestFetch latestFetch = new LatestFetch(inFlight);
  private final WriteStallDetector writeStalls = new WriteStallDetector(inFlight);
  private final ClientInfo clientInfo = new ClientInfo();
  private final ConnectionState state;
  private final ConnectionTimeouts timeouts;
  private final ConnectionMemory memory;
  private final ReadController reads;
  private final BrokerConnection broker;
  private final ConnectionFilters filters;
  private final ResponseWriter responseWriter;
  private final RequestHandler requestHandler;
  private final ConnectionCloser closer;

  /** The handler of the current broker channel. */
  private @Nullable ResponseHandler responseHandler;

  public ForwardingPath(ConnectionState state) {
    this.state = state;
    timeouts = new ConnectionTimeouts(state);
    memory = new ConnectionMemory(state, () -> reads().scheduleResume(), this::resumeResponses);
    reads =
        new ReadController(state, timeouts, memory, this::resumeRequests, this::resumeResponses);
    broker = new BrokerConnection(state, inFlight, clientInfo, reads, this::addBrokerHandlers);
    filters = new ConnectionFilters(state, inFlight, clientInfo, memory, reads, broker);
    responseWriter = new ResponseWriter(state, inFlight, memory, reads, filters);
    var frameReader =
        new RequestFrameReader(
            state,
            inFlight,
            clientInfo,
            timeouts,
            memory.requests(),
            reads,
            filters,
            broker,
            responseWriter,
            latestFetch,
            writeStalls);
    requestHandler =
        new RequestHandler(state, inFlight, timeouts, reads, filters, broker, frameReader);
    closer =
        new ConnectionCloser(
            state,
            inFlight,
            clientInfo,
            timeouts,
            memory,
            reads,
            filters,
            broker,
            responseWriter,
            requestHandler,
            this::onClosing);
    state.setCloser(closer);
  }

  /** Completes the client pipeline, which already has its TLS handler, if any. */
  public void addClientHandlers() {
    state.clientChannel().pipeline().addLast(requestHandler);
    BackpressureHandler.install(state.clientChannel(), state, memory::unwrittenBytes);
  }

  private void addBrokerHandlers(SocketChannel channel) {
    var frameReader =
        new ResponseFrameReader(
            state,
            inFlight,
            clientInfo,
            timeouts,
            memory.responses(),
            filters,
            reads,
            responseWriter);
    responseHandler =
        new ResponseHandler(state, timeouts, reads, broker, inFlight, responseWriter, frameReader);
    channel.pipeline().addLast(responseHandler);
    BackpressureHandler.install(channel, state, memory.requests()::unwrittenBytes);
  }

  /** Runs outside the pipeline, where {@code exceptionCaught} would not see a failure. */
  private void resumeRequests() {
    try {
      requestHandler.resume();
      closer.closeIfClientInactive();
    } catch (RuntimeException | Error e) {
      closer.onClientError(e);
    }
  }

  private void resumeResponses() {
    try {
      if (responseHandler != null) {
        responseHandler.consumeBuffered();
      }
    } catch (RuntimeException | Error e) {
      closer.onUpstreamError(e);
    }
  }

  private void onClosing() {
    if (responseHandler != null) {
      responseHandler.discardBuffered();
    }
    state.owner().onClosing();
  }

  public ConnectionState state() {
    return state;
  }

  public InFlightRequests inFlight() {
    return inFlight;
  }

  public ClientInfo clientInfo() {
    return clientInfo;
  }

  public ConnectionTimeouts timeouts() {
    return timeouts;
  }

  public ReadController reads() {
    return reads;
  }

  public BrokerConnection broker() {
    return broker;
  }

  public ConnectionCloser closer() {
    return closer;
  }

  /**
   * Closes the connection if one of its timeouts has expired, and reports a stalled write.
   * Thread-safe.
   */
  public void checkTimeouts(long nowNanos, NetworkConfig networkConfig) {
    if (memory.isInUse() || timeouts.mayHaveTimedOut(nowNanos, networkConfig)) {
      state.eventLoop().execute(() -> closer.closeIfTimedOut(nowNanos, networkConfig));
    }
    if (writeStalls.needsCheck()) {
      state.eventLoop().execute(() -> reportStalledWrite(nowNanos));
    }
  }

  private void reportStalledWrite(long nowNanos) {
    var waited = writeStalls.check(nowNanos);
    // The proxy reads no responses for a client that does not read its own.
    if (waited.isPresent() && isWaitingForBroker() && state.clientChannel().isWritable()) {
      var now = state.context().proxy().clock().instant();
      state
          .metrics()
          .recordStalledWrite(new StalledWrite(clientInfo.clientId(), waited.get(), now));
    }
  }

  /** Returns whether no request is partly read, or may be waiting to start. */
  public boolean isAtFrameBoundary() {
    // During a wait for the broker, requests can sit unread in the kernel.
    return requestHandler.isAtFrameBoundary() && !broker.isConnecting();
  }

  /**
   * Returns whether the next response is for a forwarded request that the broker has not begun to
   * answer.
   */
  public boolean isWaitingForBroker() {
    long position = inFlight.respondedPosition();
    boolean forwarded =
        position < inFlight.nextPosition() - 1
            || !(requestHandler.isWithinFrame() || filters.isFilteringRequest());
    return inFlight.hasPendingResponse()
        && forwarded
        && !inFlight.isNextResponseLocal()
        && position >= inFlight.brokerPosition()
        && !reads.isFilteringResponse();
  }

  /** Returns whether a filter has the oldest request or its response. */
  public boolean isWaitingForFilter() {
    return reads.isFilteringResponse() || (filters.isFilteringRequest() && !isWaitingForBroker());
  }

  /**
   * Answers the waiting request in place of the broker. Call only if {@link #isWaitingForBroker}.
   */
  public void respondEarly() {
    long position = inFlight.respondedPosition();
    // Listing the partitions means reporting an error for each, which makes KafkaJS rejoin its
    // group. Only the clients that need the list therefore get it.
    boolean needsPartitions =
        inFlight.isFullFetch(position) && clientInfo.needsPartitionsInFetchResponse();
    if (needsPartitions && latestFetch.isCopyOf(position)) {
      responseWriter.respondNotLeader(latestFetch.frame());
    } else {
      responseWriter.respondEarly();
    }
  }

  /**
   * Returns whether the waiting Fetch can be sent again without changing the order of responses.
   */
  public boolean canRepeatFetch() {
    if (state.isClientInputClosed()) {
      return false; // The output to the broker may be closed too.
    }
    return inFlight.size() == 1 && latestFetch.isCopyOf(inFlight.respondedPosition());
  }

  /**
   * Turns the waiting Fetch back into a request that has not been read, so that nothing is in
   * flight. Call only if {@link #canRepeatFetch}, and while requests are deferred.
   */
  public void repeatFetch() {
    requestHandler.pushBack(latestFetch.repeat());
    responseWriter.abandonRequest();
  }

  /**
   * Continues with the settings of another generation. At most one request may be in flight, and
   * only if it {@linkplain #isWaitingForBroker waits for the broker} on a connection that is kept.
   *
   * @param brokerChannel the new connection to the broker, or null to keep the current one
   */
  public void switchContext(SharedConnectionContext next, @Nullable SocketChannel brokerChannel) {
    if (inFlight.hasPendingResponse()) {
      filters.retainForNextResponse();
    }
    state.switchContext(next, Objects.requireNonNull(next.matchingGateway(state.gateway())));
    if (responseHandler != null) {
      responseHandler.onContextSwitched();
    }
    broker.onContextSwitched(brokerChannel);
  }
}
