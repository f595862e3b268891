// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.DecodedRequest;
import dev.sluice.proxy.protocol.DecodedResponse;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.upstream.BrokerClient;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Sends a filter's own requests to the upstream cluster, in order, over one lazily opened
 * connection. A timeout closes the connection, because later responses would be late too. A request
 * for a particular broker has a connection of its own.
 *
 * <p>Requests may be submitted from any thread; all I/O runs on one event loop, but the filter's
 * callbacks never do.
 */
public final class DefaultFilterKafkaClient implements FilterKafkaClient {

  static final int MAX_RESPONSE_BYTES = 16 * 1024 * 1024;

  static final ByteBufAllocator HEAP_ALLOCATOR = new UnpooledByteBufAllocator(false);

  private final FilterConfig filter;
  private final UpstreamCluster upstream;
  private final EventLoop eventLoop;

  /** Runs the filter's callbacks, in order. Its queue holds at most the in-flight requests. */
  private final Executor callbackExecutor;

  private final AtomicInteger inFlightCount = new AtomicInteger();

  /** Allows failing the outstanding calls after the event loop has shut down. */
  private final Set<CompletableFuture<ApiMessage>> pendingFutures = ConcurrentHashMap.newKeySet();

  /** Calls that wait for the connection, in request order. */
  private final Queue<Call> unsent = new ArrayDeque<>();

  private @Nullable BrokerClient client;
  private boolean connecting;
  private boolean closed;

  public DefaultFilterKafkaClient(
      FilterConfig filter, UpstreamCluster upstream, EventLoop eventLoop) {
    this.filter = filter;
    this.upstream = upstream;
    this.eventLoop = eventLoop;
    this.callbackExecutor = FilterChain.newExecutor("filter-client-" + filter.name() + "-", 1);
  }

  @Override
  public CompletionStage<ApiMessage> send(ApiMessage request, short version) {
    return submit(request, version, this::enqueue);
  }

  @Override
  public CompletionStage<ApiMessage> sendTo(int nodeId, ApiMessage request, short version) {
    return submit(request, version, call -> sendToBroker(nodeId, call));
  }

  @SuppressWarnings("UndefinedEquals") // Futures are compared by identity on purpose.
  private CompletionStage<ApiMessage> submit(
      ApiMessage request, short version, Consumer<Call> sender) {
    var future = new CompletableFuture<ApiMessage>();
    if (inFlightCount.incrementAndGet() > MAX_IN_FLIGHT_REQUESTS) {
      inFlightCount.decrementAndGet();
      return CompletableFuture.failedStage(
          newException(
              "the limit of " + MAX_IN_FLIGHT_REQUESTS + " in-flight requests was reached"));
    }
    pendingFutures.add(future);
    var result =
        future.whenCompleteAsync(
            (_, _) -> {
              pendingFutures.remove(future);
              inFlightCount.decrementAndGet();
            },
            callbackExecutor);
    try {
      var frame = encode(clientId(filter), request, version);
      var call = new Call(request.apiKey(), version, frame, future);
      eventLoop.execute(
          () -> {
            if (closed) {
              call.fail(closedException());
            } else {
              sender.accept(call);
            }
          });
    } catch (IllegalArgumentException e) {
      future.completeExceptionally(e);
    } catch (RejectedExecutionException _) {
      future.completeExceptionally(closedException());
    }
    return result.minimalCompletionStage();
  }

  static String clientId(FilterConfig filter) {
    return "sluice-filter-" + filter.name();
  }

  /** Encodes a request into a buffer that needs no release. The caller sets the correlation ID. */
  static ByteBuf encode(String clientId, ApiMessage request, short version) {
    if (request instanceof ProduceRequestData produce && produce.acks() == 0) {
      throw new IllegalArgumentException("Filters cannot send Produce requests with acks=0");
    }
    if (!ApiRegistry.isDecodable(request.apiKey(), version)) {
      throw new IllegalArgumentException(
          "%s version %d is not supported".formatted(ApiRegistry.name(request.apiKey()), version));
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

  private record Call(
      short apiKey, short version, ByteBuf frame, CompletableFuture<ApiMessage> future) {

    /** Decodes a heap copy, because the filter may keep parts of the message. */
    ApiMessage parse(ByteBuf response) throws MalformedFrameException {
      int size = response.readableBytes();
      var copy =
          Unpooled.buffer(FrameValidator.LENGTH_BYTES + size).writeInt(size).writeBytes(response);
      return DecodedResponse.decode(apiKey, version, copy).body();
    }

    void fail(Throwable cause) {
      future.completeExceptionally(cause);
    }
  }

  private void sendToBroker(int nodeId, Call call) {
    var response = upstream.send(nodeId, call.frame(), call::parse, eventLoop);
    response.addListener(
        _ -> {
          if (response.isSuccess()) {
            call.future().complete(response.getNow());
          } else {
            call.fail(newException("broker " + nodeId + ": " + response.cause().getMessage()));
          }
        });
  }

  private void enqueue(Call call) {
    var timer =
        eventLoop.schedule(
            () -> onTimeout(call), filter.timeout().toMillis(), TimeUnit.MILLISECONDS);
    call.future().whenComplete((_, _) -> timer.cancel(false));
    if (client != null) {
      write(client, call);
      return;
    }
    unsent.add(call);
    if (!connecting) {
      connecting = true;
      upstream.connectToOwnCluster(eventLoop).addListener(this::onConnectComplete);
    }
  }

  private void onConnectComplete(Future<? super Channel> attempt) {
    connecting = false;
    var calls = List.copyOf(unsent);
    unsent.clear();
    if (!attempt.isSuccess()) {
      var cause = newException("cannot connect to any broker: " + attempt.cause().getMessage());
      calls.forEach(call -> call.fail(cause));
      return;
    }
    var channel = (Channel) attempt.getNow();
    if (closed || calls.isEmpty()) {
      channel.close();
      return;
    }
    var newClient =
        BrokerClient.attach(
            channel,
            MAX_RESPONSE_BYTES,
            () -> {
              client = null;
              channel.close();
            });
    channel.config().setAutoRead(true);
    client = newClient;
    calls.forEach(call -> write(newClient, call));
  }

  private void write(BrokerClient broker, Call call) {
    var response = broker.send(call.frame(), call::parse);
    response.addListener(
        _ -> {
          if (response.isSuccess()) {
            call.future().complete(response.getNow());
          } else if (response.cause() instanceof MalformedFrameException e) {
            call.fail(newException(String.valueOf(e.getMessage())));
          } else {
            call.fail(
                newException(
                    "the connection closed before the response arrived. Check whether the listener requires SASL, which a filter's own connection does not support."));
          }
        });
  }

  private void onTimeout(Call call) {
    unsent.remove(call);
    call.fail(newException("timed out after " + DurationFormat.format(filter.timeout())));
    disconnect();
  }

  private void disconnect() {
    if (client != null) {
      client.channel().close();
    }
  }

  private IOException closedException() {
    return newException("the filter is closed");
  }

  private IOException newException(String reason) {
    return new IOException("Kafka request from filter '" + filter.name() + "' failed: " + reason);
  }

  /** Fails all outstanding calls and closes the connection. Thread-safe. */
  void close() {
    try {
      eventLoop.execute(
          () -> {
            closed = true;
            failPending();
            disconnect();
          });
    } catch (RejectedExecutionException _) {
      // The event loop has shut down, so nothing else will complete these futures.
      failPending();
    }
  }

  private void failPending() {
    pendingFutures.forEach(future -> future.completeExceptionally(closedException()));
  }
}
