package dev.sluice.proxy;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.filter.CloseConnection;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.RequestHeader;
import dev.sluice.filter.ResponseFilterResult;
import dev.sluice.filter.ShortCircuit;
import dev.sluice.protocol.DecodedResponse;
import dev.sluice.protocol.MalformedFrameException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Passes one request through the filter chain, and its response back in reverse order.
 *
 * <p>Must be called on the chain's executor. Timeouts fire on the event loop, so they also cover a
 * filter that has not returned yet.
 */
final class FilterInvocation {

  /** The client connection that the request arrived on. Thread-safe. */
  interface Connection {
    InetSocketAddress clientAddress();

    EventLoop eventLoop();

    /** Sends a filter's request to this connection's broker and returns the response frame. */
    CompletionStage<ByteBuf> send(ByteBuf frame);

    /** Closes the connection. */
    void fail(Throwable failure);
  }

  private final FilterChain chain;
  private final RequestHeader header;
  private final Connection connection;
  private final int firstFilter;
  private final List<FilterContext> exchanges;

  // A filter's request can queue behind the client's long poll, so the wait is not the filter's
  // time.
  private final AtomicInteger upstreamRequests = new AtomicInteger();
  private final AtomicLong upstreamWaitNanos = new AtomicLong();

  FilterInvocation(FilterChain chain, RequestHeader header, Connection connection) {
    this(chain, header, connection, 0);
  }

  private FilterInvocation(
      FilterChain chain, RequestHeader header, Connection connection, int firstFilter) {
    this.chain = chain;
    this.header = header;
    this.connection = connection;
    this.firstFilter = firstFilter;
    this.exchanges = new ArrayList<>(chain.size());
    for (int i = 0; i < chain.size(); i++) {
      int sender = i;
      exchanges.add(
          new FilterContext(
              header,
              connection.clientAddress(),
              (request, version) -> sendUpstream(sender, request, version)));
    }
  }

  /**
   * The result of filtering a request.
   *
   * @param body the request to forward, or a filter's response if {@code shortCircuit} is set
   */
  record Result(ApiMessage body, boolean shortCircuit) {}

  CompletionStage<Result> request(ApiMessage body) {
    return requestFrom(firstFilter, body);
  }

  CompletionStage<ApiMessage> response(ApiMessage body) {
    return responseFrom(chain.size() - 1, body);
  }

  private CompletionStage<Result> requestFrom(int index, ApiMessage body) {
    if (index == chain.size()) {
      return completedFuture(new Result(body, false));
    }
    var link = chain.link(index);
    if (!link.wanted().request(header.apiKey(), header.apiVersion())) {
      return requestFrom(index + 1, body);
    }
    return new Invocation<RequestFilterResult>(link.spec())
        .run(() -> link.filter().onRequest(exchanges.get(index), body))
        .thenCompose(
            verdict ->
                switch (verdict) {
                  case Forward(var request) -> requestFrom(index + 1, request);
                  case ShortCircuit(var response) ->
                      responseFrom(index - 1, response)
                          .thenApply(filtered -> new Result(filtered, true));
                  case CloseConnection(var reason) -> throw closedBy(link.spec(), reason);
                });
  }

  private CompletionStage<ApiMessage> responseFrom(int index, ApiMessage body) {
    if (index < firstFilter) {
      return completedFuture(body);
    }
    var link = chain.link(index);
    if (!link.wanted().response(header.apiKey(), header.apiVersion())) {
      return responseFrom(index - 1, body);
    }
    return new Invocation<ResponseFilterResult>(link.spec())
        .run(() -> link.filter().onResponse(exchanges.get(index), body))
        .thenCompose(
            verdict ->
                switch (verdict) {
                  case Forward(var response) -> responseFrom(index - 1, response);
                  case CloseConnection(var reason) -> throw closedBy(link.spec(), reason);
                });
  }

  private static FilterException closedBy(FilterConfig filter, String reason) {
    return new FilterException(filter, "closes it: " + reason, null);
  }

  /**
   * The request passes the later filters, so that the sender sees the same names as in client
   * traffic.
   */
  private CompletionStage<ApiMessage> sendUpstream(int sender, ApiMessage request, short version) {
    var copy = (ApiMessage) request.duplicate();
    var clientId = DefaultFilterKafkaClient.clientId(chain.link(sender).spec());
    var nested =
        new FilterInvocation(
            chain,
            new RequestHeader(request.apiKey(), version, -1, clientId),
            connection,
            sender + 1);
    long startNanos = System.nanoTime();
    upstreamRequests.incrementAndGet();
    return completedFuture(copy)
        .thenComposeAsync(nested::request, chain.executor())
        .thenCompose(
            result ->
                result.shortCircuit()
                    ? completedFuture(result.body())
                    : connection
                        .send(DefaultFilterKafkaClient.frame(clientId, result.body(), version))
                        .thenComposeAsync(nested::onUpstreamResponse, chain.executor()))
        .whenComplete(
            (_, _) -> {
              upstreamWaitNanos.addAndGet(System.nanoTime() - startNanos);
              upstreamRequests.decrementAndGet();
            });
  }

  private CompletionStage<ApiMessage> onUpstreamResponse(ByteBuf frame) {
    try {
      return response(DecodedResponse.of(header.apiKey(), header.apiVersion(), frame).body());
    } catch (MalformedFrameException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** A single filter call, subject to the filter's timeout. */
  private final class Invocation<V> {
    private final FilterConfig filter;
    private final CompletableFuture<V> result = new CompletableFuture<>();
    private final long startNanos = filterClockNanos();
    private volatile @Nullable Future<?> timer;

    Invocation(FilterConfig filter) {
      this.filter = filter;
    }

    CompletionStage<V> run(Supplier<CompletionStage<V>> call) {
      scheduleTimeout(filter.timeLimit().toNanos());
      try {
        call.get().whenComplete(this::complete);
      } catch (Throwable t) {
        complete(null, t);
      }
      // The next filter must not run on whichever thread completes this filter's stage.
      return result.isDone() ? result : result.thenApplyAsync(verdict -> verdict, chain.executor());
    }

    private void complete(@Nullable V verdict, @Nullable Throwable failure) {
      requireNonNull(timer).cancel(false);
      if (failure != null) {
        var cause = FilterException.unwrap(failure);
        fail("failed: " + cause, cause);
      } else if (verdict == null) {
        fail("returned null", null);
      } else if (remainingNanos() <= 0) {
        timeOut();
      } else {
        result.complete(verdict);
      }
    }

    private long filterClockNanos() {
      return System.nanoTime() - upstreamWaitNanos.get();
    }

    private long remainingNanos() {
      long limit = filter.timeLimit().toNanos();
      return upstreamRequests.get() > 0 ? limit : limit - (filterClockNanos() - startNanos);
    }

    private void scheduleTimeout(long delayNanos) {
      timer = connection.eventLoop().schedule(this::maybeTimeOut, delayNanos, TimeUnit.NANOSECONDS);
    }

    private void maybeTimeOut() {
      long remaining = remainingNanos();
      if (remaining <= 0) {
        timeOut();
      } else if (!result.isDone()) {
        scheduleTimeout(remaining);
      }
    }

    private void timeOut() {
      fail("took longer than its timeLimit of " + filter.timeLimit().toMillis() + " ms", null);
    }

    private void fail(String problem, @Nullable Throwable cause) {
      var failure = new FilterException(filter, problem, cause);
      if (result.completeExceptionally(failure)) {
        connection.fail(failure); // Nothing observes the result until the filter has returned.
      }
    }
  }
}
