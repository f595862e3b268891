package dev.sluice.proxy;

import static java.util.Objects.requireNonNull;

import dev.sluice.filter.RequestHeader;
import dev.sluice.protocol.DecodedRequest;
import dev.sluice.protocol.DecodedResponse;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.RequestHeaderParser;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the filter chain to one connection. Intercepted frames are buffered, decoded, filtered
 * and encoded again. To preserve order, later requests wait while a request is being filtered, and
 * likewise for responses.
 *
 * <p>Messages are decoded from unpooled heap memory, so a filter that completes late can never
 * access a recycled buffer.
 *
 * <p>Decoding, filters and encoding run on the chain's executor. All state is confined to the
 * connection's event loop.
 */
final class ConnectionFilters implements FilterInvocation.Connection {

  /** The handling of a request after it has passed the filters. */
  enum Fate {
    FORWARDED,
    ONE_WAY,
    /** The connection is quiescing, and the proxy responds instead of the broker. */
    HELD
  }

  private static final long NONE = -1;

  private final ClientConnection connection;
  private final InFlightRequests inFlight;

  /** Invocations that await a response, by request position. */
  private final Map<Long, FilterInvocation> passages = new HashMap<>();

  /** The position of the request being buffered or filtered, or {@link #NONE}. */
  private long undecided = NONE;

  // Removed from the executor on close, so that closed connections cannot accumulate in its queue.
  private @Nullable Runnable requestTask;
  private @Nullable Runnable responseTask;

  private boolean asking;
  private boolean answering;

  ConnectionFilters(ClientConnection connection) {
    this.connection = connection;
    this.inFlight = connection.inFlight();
  }

  boolean isAsking() {
    return asking;
  }

  boolean isAnswering() {
    return answering;
  }

  /** Returns whether the filters have yet to decide on the given request. */
  boolean isUndecided(long position) {
    return undecided == position;
  }

  /** Marks the latest in-flight request as pending while its frame is being buffered. */
  void expect() {
    undecided = inFlight.nextPosition() - 1;
  }

  boolean wantsRequest(RequestHeaderParser peek) {
    return chain().wantsRequest(peek.apiKey(), peek.apiVersion());
  }

  boolean wantsResponse(short key, short version) {
    return chain().wantsResponse(key, version);
  }

  private FilterChain chain() {
    return connection.generation().filters();
  }

  /**
   * Filters the latest request.
   *
   * @param frame the complete frame with its length prefix; released by this method
   */
  void request(ByteBuf frame, Fate fate) {
    var bytes = toUnpooled(frame);
    var chain = chain();
    long position = inFlight.nextPosition() - 1;
    asking = true;
    connection.pause(ClientConnection.Pause.FILTERING);
    requestTask =
        submit(
            DisconnectCause.BAD_REQUEST,
            () -> filterRequest(chain, DecodedRequest.of(bytes), position, fate));
  }

  private CompletionStage<?> filterRequest(
      FilterChain chain, DecodedRequest request, long position, Fate fate) {
    var header = request.header();
    short key = header.requestApiKey();
    short version = header.requestApiVersion();
    var passage =
        new FilterInvocation(
            chain,
            new RequestHeader(key, version, header.correlationId(), header.clientId()),
            this);
    var allocator = connection.client().alloc();
    return passage
        .request(request.body())
        .thenAccept(
            result -> {
              if (result.shortCircuit()) {
                deliver(
                    () ->
                        fate == Fate.ONE_WAY
                            ? Unpooled.EMPTY_BUFFER
                            : DecodedResponse.to(key, header.correlationId(), result.body())
                                .framed(key, version, allocator),
                    frame -> respond(frame, position, fate));
              } else {
                deliver(
                    () -> request.with(result.body()).framed(allocator),
                    frame -> {
                      if (fate != Fate.ONE_WAY && wantsResponse(key, version)) {
                        passages.put(position, passage);
                      }
                      forward(frame, fate);
                    });
              }
            });
  }

  private void forward(ByteBuf request, Fate fate) {
    switch (fate) {
      case FORWARDED -> connection.brokerSide().forward(request, 0);
      case ONE_WAY -> connection.brokerSide().forward(request, 1);
      case HELD -> connection.clientSide().held(request);
    }
    asked();
  }

  private void respond(ByteBuf response, long position, Fate fate) {
    switch (fate) {
      case FORWARDED -> connection.clientSide().answerInstead(position, response);
      case ONE_WAY -> connection.brokerSide().oneWayEnded();
      case HELD -> connection.clientSide().heldAnswer(position, response);
    }
    asked();
  }

  private void asked() {
    asking = false;
    requestTask = null;
    undecided = NONE;
    connection.clientSide().answerDue();
    connection.resume(ClientConnection.Pause.FILTERING);
    connection.parting().endIfClientLeft();
  }

  /**
   * Filters the next response.
   *
   * @param frame the complete frame with its length prefix; released by this method
   * @param then receives the filtered frame; not called if the connection closes
   */
  void response(long position, ByteBuf frame, Consumer<ByteBuf> then) {
    short key = inFlight.apiKey(position);
    short version = inFlight.version(position);
    var bytes = toUnpooled(frame);
    var started = passages.remove(position);
    var passage =
        started != null
            ? started
            : new FilterInvocation(
                chain(),
                new RequestHeader(
                    key,
                    version,
                    inFlight.correlationId(position),
                    connection.introduction().clientId()),
                this);
    var allocator = connection.client().alloc();
    Consumer<ByteBuf> onFiltered =
        filtered -> {
          answering = false;
          responseTask = null;
          then.accept(filtered);
        };
    answering = true;
    responseTask =
        submit(
            DisconnectCause.BAD_RESPONSE,
            () -> {
              var response = DecodedResponse.of(key, version, bytes);
              return passage
                  .response(response.body())
                  .thenAccept(
                      body ->
                          deliver(
                              () -> response.with(body).framed(key, version, allocator),
                              onFiltered));
            });
  }

  @FunctionalInterface
  private interface CodecTask<T> {
    T run() throws MalformedFrameException;
  }

  /** Releases a frame and returns its bytes in memory that the garbage collector owns. */
  private static ByteBuf toUnpooled(ByteBuf frame) {
    try {
      return frame.hasArray() && frame.alloc() instanceof UnpooledByteBufAllocator
          ? Unpooled.wrappedBuffer(
              frame.array(), frame.arrayOffset() + frame.readerIndex(), frame.readableBytes())
          : Unpooled.wrappedBuffer(ByteBufUtil.getBytes(frame));
    } finally {
      frame.release();
    }
  }

  private Runnable submit(
      DisconnectCause ifMalformed, CodecTask<CompletionStage<?>> decodeAndFilter) {
    Runnable task =
        () -> {
          try {
            decodeAndFilter
                .run()
                .whenComplete(
                    (_, failure) -> {
                      if (failure != null) {
                        fail(failure);
                      }
                    });
          } catch (MalformedFrameException e) {
            runOnEventLoop(() -> connection.end(ifMalformed, e.getMessage()), () -> {});
          } catch (Throwable t) {
            fail(t);
          }
        };
    chain().executor().execute(task);
    return task;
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
                  (connection.isEnding() ? ifClosed : action).run();
                } catch (Throwable t) {
                  connection.parting().clientFailed(t);
                }
              });
    } catch (RejectedExecutionException _) {
      ifClosed.run();
    }
  }

  @Override
  public InetSocketAddress clientAddress() {
    return connection.from();
  }

  @Override
  public EventLoop eventLoop() {
    return connection.client().eventLoop();
  }

  @Override
  public CompletionStage<ByteBuf> send(ByteBuf frame) {
    var response = new CompletableFuture<ByteBuf>();
    runOnEventLoop(
        () ->
            requireNonNull(connection.brokerSide().upstream())
                .filterRequests()
                .send(frame, response),
        () -> response.completeExceptionally(new IOException("The client connection is closed")));
    return response;
  }

  @Override
  public void fail(Throwable failure) {
    var cause = FilterException.unwrap(failure);
    runOnEventLoop(
        () -> {
          if (cause instanceof FilterException || cause instanceof MalformedFrameException) {
            connection
                .parting()
                .end(DisconnectCause.FILTERED, cause.getMessage(), cause.getCause());
          } else {
            connection.parting().clientFailed(cause);
          }
        },
        () -> {});
  }

  void release() {
    if (requestTask != null) {
      chain().executor().remove(requestTask);
      requestTask = null;
    }
    if (responseTask != null) {
      chain().executor().remove(responseTask);
      responseTask = null;
    }
    passages.clear();
    asking = false;
    answering = false;
  }
}
