package dev.sluice.proxy.filter;

import dev.sluice.filter.FilterKafkaClient;
import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.DecodedRequest;
import dev.sluice.protocol.DecodedResponse;
import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.upstream.UpstreamCluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Sends a filter's own requests to the upstream cluster, in order, over one lazily opened
 * connection. A timeout closes the connection, because later responses would be late too.
 *
 * <p>Requests may be submitted from any thread; all I/O runs on one event loop.
 */
public final class DefaultFilterKafkaClient implements FilterKafkaClient {

  static final int MAX_RESPONSE_BYTES = 16 * 1024 * 1024;

  private static final ByteBufAllocator HEAP_ALLOCATOR = new UnpooledByteBufAllocator(false);

  /** The correlation ID follows the length, API key and API version. */
  public static final int CORRELATION_ID_OFFSET = FrameValidator.LENGTH_BYTES + 2 * Short.BYTES;

  private final FilterConfig filter;
  private final UpstreamCluster upstream;
  private final EventLoop eventLoop;

  private final AtomicInteger inFlightCount = new AtomicInteger();

  /** Allows failing the outstanding calls after the event loop has shut down. */
  private final Set<CompletableFuture<ApiMessage>> pendingFutures = ConcurrentHashMap.newKeySet();

  /** Outstanding calls in request order. */
  private final Queue<Call> calls = new ArrayDeque<>();

  private @Nullable Channel channel;
  private boolean connecting;
  private boolean closed;
  private int nextCorrelationId;

  public DefaultFilterKafkaClient(
      FilterConfig filter, UpstreamCluster upstream, EventLoop eventLoop) {
    this.filter = filter;
    this.upstream = upstream;
    this.eventLoop = eventLoop;
  }

  @Override
  @SuppressWarnings("UndefinedEquals") // Futures are compared by identity on purpose.
  public CompletionStage<ApiMessage> send(ApiMessage request, short version) {
    var future = new CompletableFuture<ApiMessage>();
    int count = inFlightCount.incrementAndGet();
    pendingFutures.add(future);
    future.whenComplete(
        (_, _) -> {
          pendingFutures.remove(future);
          inFlightCount.decrementAndGet();
        });
    if (count > MAX_IN_FLIGHT_REQUESTS) {
      future.completeExceptionally(
          newException(
              "expected at most " + MAX_IN_FLIGHT_REQUESTS + " open questions, found one more"));
      return future.minimalCompletionStage();
    }
    try {
      var frame = encode(clientId(filter), request, version);
      var call = new Call(request.apiKey(), version, frame, future);
      eventLoop.execute(() -> enqueue(call));
    } catch (IllegalArgumentException e) {
      future.completeExceptionally(e);
    } catch (RejectedExecutionException _) {
      future.completeExceptionally(closedException());
    }
    return future.minimalCompletionStage();
  }

  static String clientId(FilterConfig filter) {
    return "sluice-filter-" + filter.name();
  }

  /** Encodes a request into a buffer that needs no release. The caller sets the correlation ID. */
  static ByteBuf encode(String clientId, ApiMessage request, short version) {
    if (request instanceof ProduceRequestData produce && produce.acks() == 0) {
      throw new IllegalArgumentException("expected a request with an answer, found acks=0");
    }
    if (!ApiRegistry.isVersionSupported(request.apiKey(), version)) {
      throw new IllegalArgumentException(
          "expected a version of %s that is known here, found %d"
              .formatted(ApiRegistry.name(request.apiKey()), version));
    }
    var header =
        new RequestHeaderData()
            .setRequestApiKey(request.apiKey())
            .setRequestApiVersion(version)
            .setClientId(clientId);
    var emptyBody = ApiMessageType.fromApiKey(request.apiKey()).newRequest();
    try {
      var frame = new DecodedRequest(header, emptyBody).withBody(request);
      return frame.encode(HEAP_ALLOCATOR);
    } catch (MalformedFrameException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static final class Call {
    final short apiKey;
    final short version;
    final ByteBuf frame;
    final CompletableFuture<ApiMessage> future;
    int correlationId;
    @Nullable Future<?> timer;

    Call(short apiKey, short version, ByteBuf frame, CompletableFuture<ApiMessage> future) {
      this.apiKey = apiKey;
      this.version = version;
      this.frame = frame;
      this.future = future;
    }

    void fail(Throwable cause) {
      cancelTimer();
      future.completeExceptionally(cause);
    }

    void cancelTimer() {
      if (timer != null) {
        timer.cancel(false);
      }
    }
  }

  private void enqueue(Call call) {
    if (closed) {
      call.fail(closedException());
      return;
    }
    calls.add(call);
    call.timer =
        eventLoop.schedule(
            () -> onTimeout(call), filter.timeout().toMillis(), TimeUnit.MILLISECONDS);
    if (channel != null) {
      write(channel, call);
    } else if (!connecting) {
      connecting = true;
      upstream.connect(OptionalInt.empty(), eventLoop).addListener(this::onConnectComplete);
    }
  }

  private void onConnectComplete(Future<? super Channel> attempt) {
    connecting = false;
    if (!attempt.isSuccess()) {
      failAll(newException("no broker could be reached: " + attempt.cause().getMessage()));
      return;
    }
    var newChannel = (Channel) attempt.getNow();
    if (closed || calls.isEmpty()) {
      newChannel.close();
      return;
    }
    channel = newChannel;
    newChannel
        .pipeline()
        .addLast(
            new LengthFieldBasedFrameDecoder(MAX_RESPONSE_BYTES, 0, FrameValidator.LENGTH_BYTES))
        .addLast(new CallResponseHandler());
    newChannel.config().setAutoRead(true);
    calls.forEach(call -> write(newChannel, call));
  }

  private void write(Channel brokerChannel, Call call) {
    call.correlationId = nextCorrelationId++;
    call.frame.setInt(CORRELATION_ID_OFFSET, call.correlationId);
    brokerChannel.writeAndFlush(call.frame);
  }

  private void onTimeout(Call call) {
    if (calls.remove(call)) {
      call.fail(
          newException(
              "expected an answer within its timeout of %d ms, found none"
                  .formatted(filter.timeout().toMillis())));
      if (channel != null) {
        channel.close();
      }
    }
  }

  private void failAll(Throwable cause) {
    var failedCalls = new ArrayList<>(calls);
    calls.clear();
    failedCalls.forEach(call -> call.fail(cause));
  }

  private IOException closedException() {
    return newException("expected a filter that is in use, found it closed");
  }

  private IOException newException(String reason) {
    return new IOException("filter '" + filter.name() + "' asks the Kafka cluster: " + reason);
  }

  /** Fails all outstanding calls and closes the connection. Thread-safe. */
  void close() {
    try {
      eventLoop.execute(
          () -> {
            closed = true;
            failAll(closedException());
            if (channel != null) {
              channel.close();
            }
          });
    } catch (RejectedExecutionException _) {
      // The event loop has shut down, so nothing else will complete these futures.
      pendingFutures.forEach(future -> future.completeExceptionally(closedException()));
    }
  }

  private final class CallResponseHandler extends ChannelInboundHandlerAdapter {

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      var frame = (ByteBuf) message;
      try {
        onResponse(frame, ctx.channel());
      } finally {
        frame.release();
      }
    }

    private void onResponse(ByteBuf frame, Channel brokerChannel) {
      var call = calls.peek();
      int correlationId = frame.getInt(frame.readerIndex() + FrameValidator.LENGTH_BYTES);
      if (call == null || call.correlationId != correlationId) {
        brokerChannel.close();
        return;
      }
      calls.remove();
      call.cancelTimer();
      try {
        var copy = Unpooled.copiedBuffer(frame);
        call.future.complete(DecodedResponse.decode(call.apiKey, call.version, copy).body());
      } catch (MalformedFrameException e) {
        call.fail(newException(String.valueOf(e.getMessage())));
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (event instanceof ChannelInputShutdownEvent) {
        ctx.close();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      channel = null;
      failAll(
          newException(
              "expected an answer, found the connection closed; does the listener want"
                  + " authentication, which filters have not?"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
      ctx.close();
    }
  }
}
