// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.protocol.DecodedRequest;
import dev.sluice.proxy.protocol.DecodedResponse;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.runtime.connection.forward.ReadController.PauseReason;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.filterchain.FetchResponsePatcher;
import dev.sluice.proxy.runtime.filterchain.FilterChain;
import dev.sluice.proxy.runtime.filterchain.FilterChainInvocation;
import dev.sluice.proxy.runtime.filterchain.FilterException;
import dev.sluice.proxy.runtime.filterchain.InlineBudget;
import dev.sluice.proxy.runtime.memory.DecodePool;
import dev.sluice.proxy.runtime.memory.MemoryReservation;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Applies the filter chain to one connection. Intercepted frames are buffered, decoded, filtered
 * and encoded again. To preserve order, later requests wait while a request is being filtered, and
 * likewise for responses.
 *
 * <p>A message for {@link dev.sluice.proxy.filter.api.InlineFilter}s is first tried on the event
 * loop, without copying its records. Otherwise decoding, filters and encoding run on the chain's
 * executor, from unpooled heap memory, so a filter that completes late can never access a recycled
 * buffer.
 *
 * <p>All state is confined to the connection's event loop.
 */
final class ConnectionFilters implements FilterChainInvocation.Connection {

  /** Attachments of smaller requests are not counted, since a JoinGroup can wait for minutes. */
  private static final int MIN_COUNTED_BYTES = 16 * FrameMemory.BYTES_PER_ELEMENT;

  /** Receives the result of filtering a request, and owns the buffer passed to it. */
  interface RequestCallback {
    /**
     * Called with the filtered request.
     *
     * @param attachmentBytes the estimated size of what filters keep until the response
     */
    void onForward(ByteBuf request, long attachmentBytes);

    /** Called with a filter's response, which is empty for an {@code acks=0} request. */
    void onShortCircuit(long position, ByteBuf response);
  }

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ConnectionMemory memory;
  private final ReadController reads;
  private final BrokerConnection broker;
  private final InlineBudget inlineBudget = new InlineBudget();
  private final ConcurrentMap<Class<?>, Object> filterStates = new ConcurrentHashMap<>();

  /** Invocations that await a response, by request position. */
  private @Nullable Map<Long, FilterChainInvocation> invocations;

  /** The filters of an earlier generation, while the next response has yet to pass them. */
  private @Nullable FilterChain retainedChain;

  // Removed from the executor on close, so that closed connections cannot accumulate in its queue.
  private @Nullable DecodeTask requestTask;
  private @Nullable DecodeTask responseTask;

  private final List<CompletableFuture<?>> canceledOnClose = new ArrayList<>();
  private boolean filteringRequest;

  ConnectionFilters(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      ConnectionMemory memory,
      ReadController reads,
      BrokerConnection broker) {
    this.broker = broker;
    this.state = state;
    this.inFlight = inFlight;
    this.clientInfo = clientInfo;
    this.memory = memory;
    this.reads = reads;
  }

  boolean isFilteringRequest() {
    return filteringRequest;
  }

  boolean interceptsRequest(RequestHeaderParser header) {
    return chain().interceptsRequest(header.apiKey(), header.apiVersion());
  }

  /** Returns whether a filter needs the decoded response to the request at a position. */
  boolean needsResponse(long position) {
    var invocation = invocations == null ? null : invocations.get(position);
    return invocation == null ? selectsResponse(position) : invocation.needsResponse();
  }

  /** Returns whether a filter needs or patches the response to the request at a position. */
  boolean interceptsResponse(long position) {
    return selectsResponse(position) || (invocations != null && invocations.containsKey(position));
  }

  private boolean selectsResponse(long position) {
    return chain().interceptsResponse(inFlight.apiKey(position), inFlight.version(position));
  }

  /**
   * Called when the broker's response starts, after {@link #needsResponse}.
   *
   * @return the patcher that its bytes must pass first, or null if there is none
   */
  @Nullable FetchResponsePatcher onResponseStarted(long position, long frameBytes) {
    var invocation = invocations == null ? null : invocations.get(position);
    if (invocation == null) {
      return null;
    }
    if (!invocation.needsResponse()) {
      takeInvocation(position);
    }
    return invocation.takePatcher(frameBytes);
  }

  /** Returns an accumulator if the intercepted request may be filtered inline, or else null. */
  @Nullable FrameAccumulator newRequestAccumulator(short apiKey, short version, long frameBytes) {
    return chain().allowsInlineRequest(apiKey, version) ? newAccumulator(frameBytes) : null;
  }

  /** Returns an accumulator if the intercepted response may be filtered inline, or else null. */
  @Nullable FrameAccumulator newResponseAccumulator(short apiKey, short version, long frameBytes) {
    return chain().allowsInlineResponse(apiKey, version) ? newAccumulator(frameBytes) : null;
  }

  private FrameAccumulator newAccumulator(long frameBytes) {
    return new FrameAccumulator(
        state.clientChannel().alloc(), state.context().memory(), frameBytes);
  }

  /** Called when the connection leaves the event loop to others. */
  void onReadComplete() {
    inlineBudget.reset();
  }

  /**
   * Filters the latest request on the event loop if possible, and otherwise submits it.
   *
   * @param frame the frame from {@link #newRequestAccumulator}; released by this method
   */
  void filterRequest(ByteBuf frame, boolean acksZero, RequestCallback callback) {
    try {
      var filtered =
          FilterChainInvocation.tryFilterRequestInline(chain(), this, frame, inlineBudget);
      if (filtered == null) {
        submitRequest(unpin(frame), acksZero, callback);
        return;
      }

      callback.onForward(
          filtered.frame(),
          acksZero
              ? 0
              : keepForResponse(
                  inFlight.nextPosition() - 1, filtered.invocation(), filtered.elements()));
    } finally {
      frame.release();
    }
  }

  /**
   * Filters the next response on the event loop if possible, and otherwise submits it.
   *
   * @param frame the frame from {@link #newResponseAccumulator}; released by this method
   * @return the filtered frame, or null if the callback is going to receive it
   */
  @Nullable ByteBuf filterResponse(long position, ByteBuf frame, Consumer<ByteBuf> callback) {
    try {
      var invocation = takeInvocation(position);
      var filtered = invocation.tryFilterResponseInline(frame, inlineBudget);
      if (filtered == null) {
        submitResponse(position, invocation, unpin(frame), callback);
      }
      return filtered;
    } finally {
      frame.release();
    }
  }

  /**
   * Returns a frame that can wait for the executor. A small one is copied now, because its
   * reservation may not cover the read buffers that it keeps allocated.
   */
  private static ByteBuf unpin(ByteBuf frame) {
    return frame.readableBytes() <= FrameMemory.MAX_HEAP_BUFFER_BYTES
        ? Unpooled.wrappedBuffer(ByteBufUtil.getBytes(frame))
        : frame.retain();
  }

  /** Returns the estimated size of what the filters keep until the response. */
  private long keepForResponse(long position, FilterChainInvocation invocation, int elements) {
    if (!selectsResponse(position) && !invocation.hasPatches()) {
      return 0;
    }
    if (invocations == null) {
      invocations = new HashMap<>();
    }
    invocations.put(position, invocation);
    long bytes = invocation.hasAttachments() ? (long) elements * FrameMemory.BYTES_PER_ELEMENT : 0;
    bytes = Math.max(bytes, invocation.clientIdBytes());
    return bytes >= MIN_COUNTED_BYTES ? bytes : 0;
  }

  /**
   * Called before a switch while one request is in flight. The old generation's filters stay open
   * and handle that request's response, because only they know what they did to the request.
   */
  void retainForNextResponse() {
    long position = inFlight.respondedPosition();
    if (retainedChain != null || !needsResponse(position)) {
      return;
    }
    var invocation = takeInvocation(position);
    if (invocations == null) {
      invocations = new HashMap<>();
    }
    invocations.put(position, invocation);
    retainedChain = chain();
    retainedChain.retain();
  }

  private void releaseRetainedChain() {
    if (retainedChain != null) {
      retainedChain.release();
      retainedChain = null;
    }
  }

  /** Forgets a request whose response the filters are not going to see. */
  void abandon(long position) {
    if (invocations != null) {
      invocations.remove(position);
    }
  }

  private FilterChainInvocation takeInvocation(long position) {
    var existing = invocations == null ? null : invocations.remove(position);
    return existing != null
        ? existing
        : new FilterChainInvocation(
            chain(),
            new RequestHeader(
                inFlight.apiKey(position),
                inFlight.version(position),
                inFlight.correlationId(position),
                clientInfo.clientId()),
            this);
  }

  private FilterChain chain() {
    return state.context().filters();
  }

  /**
   * Filters the latest request on the executor.
   *
   * @param frame the complete frame with its length prefix; released by this method
   */
  void submitRequest(ByteBuf frame, boolean acksZero, RequestCallback callback) {
    var chain = chain();
    long position = inFlight.nextPosition() - 1;
    filteringRequest = true;
    reads.pause(PauseReason.FILTERING);
    requestTask =
        submit(
            frame,
            memory.requests(),
            DisconnectCause.BAD_REQUEST,
            (bytes, account) ->
                runRequestFilters(
                    chain, DecodedRequest.decode(bytes, account), position, acksZero, callback));
  }

  private CompletionStage<?> runRequestFilters(
      FilterChain chain,
      DecodedRequest request,
      long position,
      boolean acksZero,
      RequestCallback callback) {
    var header = request.header();
    int elements = request.elements();
    short apiKey = header.requestApiKey();
    short version = header.requestApiVersion();
    var invocation =
        new FilterChainInvocation(
            chain,
            new RequestHeader(apiKey, version, header.correlationId(), header.clientId()),
            this);
    var allocator = state.clientChannel().alloc();
    Consumer<ByteBuf> respond =
        frame -> {
          callback.onShortCircuit(position, frame);
          completeRequest();
        };
    Consumer<ByteBuf> forward =
        frame -> {
          callback.onForward(frame, acksZero ? 0 : keepForResponse(position, invocation, elements));
          completeRequest();
        };
    var filtered = invocation.filterRequest(request.body());
    return filtered.thenAccept(
        result -> {
          if (!result.shortCircuit()) {
            deliver(() -> request.withBody(result.body()).encode(allocator), forward);
          } else if (acksZero) {
            deliver(() -> Unpooled.EMPTY_BUFFER, respond); // The client expects no response.
          } else {
            deliver(() -> encodeResponse(header, result.body(), allocator), respond);
          }
        });
  }

  private static ByteBuf encodeResponse(
      RequestHeaderData request, ApiMessage body, ByteBufAllocator allocator)
      throws MalformedFrameException {
    var response = DecodedResponse.create(request.requestApiKey(), request.correlationId(), body);
    return response.encode(request.requestApiKey(), request.requestApiVersion(), allocator);
  }

  private void completeRequest() {
    filteringRequest = false;
    requestTask = null;

    reads.resume(PauseReason.FILTERING);
  }

  /**
   * Filters the next response on the executor.
   *
   * @param frame the complete frame with its length prefix; released by this method
   * @param callback receives the filtered frame; not called if the connection closes
   */
  void submitResponse(long position, ByteBuf frame, Consumer<ByteBuf> callback) {
    submitResponse(position, takeInvocation(position), frame, callback);
  }

  private void submitResponse(
      long position, FilterChainInvocation invocation, ByteBuf frame, Consumer<ByteBuf> callback) {
    short apiKey = inFlight.apiKey(position);
    short version = inFlight.version(position);
    var allocator = state.clientChannel().alloc();
    Consumer<ByteBuf> onFiltered =
        filtered -> {
          reads.setFilteringResponse(false);
          responseTask = null;
          releaseRetainedChain();
          callback.accept(filtered);
          reads.resumeResponses();
        };
    reads.setFilteringResponse(true);
    responseTask =
        submit(
            frame,
            memory.responses(),
            DisconnectCause.BAD_RESPONSE,
            (bytes, account) -> {
              var response = DecodedResponse.decode(apiKey, version, bytes, account);
              return invocation
                  .filterResponse(response.body())
                  .thenAccept(
                      body ->
                          deliver(
                              () -> response.withBody(body).encode(apiKey, version, allocator),
                              onFiltered));
            });
  }

  @FunctionalInterface
  private interface CodecTask<T> {
    T run() throws MalformedFrameException;
  }

  /** Releases a frame and returns its bytes in memory that the garbage collector owns. */
  private static ByteBuf toUnpooled(ByteBuf frame, DecodePool.Account account) {
    try {
      account.accept(frame.readableBytes());
      return frame.hasArray() && frame.alloc() instanceof UnpooledByteBufAllocator
          ? Unpooled.wrappedBuffer(
              frame.array(), frame.arrayOffset() + frame.readerIndex(), frame.readableBytes())
          : Unpooled.wrappedBuffer(ByteBufUtil.getBytes(frame));
    } finally {
      frame.release();
    }
  }

  @FunctionalInterface
  private interface FrameFilter {
    CompletionStage<?> decodeAndFilter(ByteBuf bytes, DecodePool.Account account)
        throws MalformedFrameException;
  }

  private DecodeTask submit(
      ByteBuf frame, FrameMemory frameMemory, DisconnectCause ifMalformed, FrameFilter filter) {
    var task = new DecodeTask(frame, frameMemory.openDecodeAccount(), ifMalformed, filter);
    chain().executor().execute(task);
    return task;
  }

  /** Owns a frame until it runs, so that a large frame is not copied on the event loop. */
  private final class DecodeTask implements Runnable {
    private final DisconnectCause ifMalformed;
    private final FrameFilter filter;
    private final DecodePool.Account account;
    private final AtomicReference<@Nullable ByteBuf> frame;

    DecodeTask(
        ByteBuf frame,
        DecodePool.Account account,
        DisconnectCause ifMalformed,
        FrameFilter filter) {
      this.account = account;
      this.frame = new AtomicReference<>(frame);
      this.ifMalformed = ifMalformed;
      this.filter = filter;
    }

    @Override
    public void run() {
      var owned = frame.getAndSet(null);
      if (owned == null) {
        return;
      }
      try {
        filter
            .decodeAndFilter(toUnpooled(owned, account), account)
            .whenComplete(
                (_, failure) -> {
                  account.close();
                  if (failure != null) {
                    fail(failure);
                  }
                });
      } catch (MalformedFrameException e) {
        account.close();
        runOnEventLoop(() -> state.close(ifMalformed, e.getMessage()), () -> {});
      } catch (Throwable t) {
        account.close();
        fail(t);
      }
    }

    void cancel() {
      account.close();
      var owned = frame.getAndSet(null);
      if (owned != null) {
        owned.release();
        chain().executor().remove(this);
      }
    }
  }

  /** Encodes a frame on the calling thread and hands it to the event loop. */
  private void deliver(CodecTask<ByteBuf> encoder, Consumer<ByteBuf> consumer) {
    try {
      var frame = encoder.run();
      runOnEventLoop(() -> consumer.accept(frame), frame::release);
    } catch (MalformedFrameException | OutOfMemoryError e) {
      fail(e);
    } catch (RuntimeException | Error e) {
      fail(new FilterException("A filter returned a message that cannot be encoded: " + e, e));
    }
  }

  private void runOnEventLoop(Runnable action, Runnable ifClosed) {
    try {
      eventLoop()
          .execute(
              () -> {
                try {
                  (state.isClosing() ? ifClosed : action).run();
                } catch (Throwable t) {
                  state.closer().onClientError(t);
                }
              });
    } catch (RejectedExecutionException _) {
      ifClosed.run();
    }
  }

  @Override
  public InetSocketAddress clientAddress() {
    return state.remoteAddress();
  }

  @Override
  public ClientIdentity clientIdentity() {
    return clientInfo.identity();
  }

  @Override
  public EventLoop eventLoop() {
    return state.eventLoop();
  }

  @Override
  public CompletionStage<ByteBuf> send(ByteBuf frame) {
    var response = new CompletableFuture<ByteBuf>();
    runOnEventLoop(
        () -> broker.sendFilterRequest(frame, response),
        () -> response.completeExceptionally(new IOException("The client connection is closed")));
    return response;
  }

  @Override
  public MemoryReservation reserveMemory(long bytes) {
    return memory.reserveForTask(bytes);
  }

  @Override
  public void cancelOnClose(CompletableFuture<?> future) {
    runOnEventLoop(
        () -> {
          canceledOnClose.removeIf(CompletableFuture::isDone);
          canceledOnClose.add(future);
        },
        () -> future.cancel(false));
  }

  @Override
  public ConcurrentMap<Class<?>, Object> filterStates() {
    return filterStates;
  }

  @Override
  public void countRejection() {
    state.metrics().recordFilterRejection();
  }

  @Override
  public void fail(Throwable failure) {
    var cause = FilterException.unwrap(failure);
    runOnEventLoop(
        () -> {
          if (cause instanceof FilterException || cause instanceof MalformedFrameException) {
            state.closer().close(DisconnectCause.FILTERED, cause.getMessage(), cause.getCause());
          } else {
            state.closer().onClientError(cause);
          }
        },
        () -> {});
  }

  void release() {
    if (requestTask != null) {
      requestTask.cancel();
      requestTask = null;
    }
    if (responseTask != null) {
      responseTask.cancel();
      responseTask = null;
    }
    canceledOnClose.forEach(future -> future.cancel(false));
    invocations = null;
    releaseRetainedChain();
    filteringRequest = false;
    reads.setFilteringResponse(false);
  }
}
