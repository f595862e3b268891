// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.CloseConnection;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterExecutor;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.InlineFilter;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.filter.api.ShortCircuit;
import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.DecodedResponse;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.memory.MemoryReservation;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Passes one request through the filter chain, and its response back in reverse order.
 *
 * <p>The inline methods must be called on the event loop, and the others on the chain's executor.
 * Timeouts fire on the event loop, so they also cover a filter that has not returned yet.
 */
public final class FilterChainInvocation {

  /** The client connection that the request arrived on. Thread-safe. */
  public interface Connection {
    InetSocketAddress clientAddress();

    ClientIdentity clientIdentity();

    EventLoop eventLoop();

    /** Sends a filter's request to this connection's broker and returns the response frame. */
    CompletionStage<ByteBuf> send(ByteBuf frame);

    /** Reserves memory for a filter's task. The wait is canceled if the connection closes. */
    MemoryReservation reserveMemory(long bytes);

    /** Cancels the future if the connection closes first. */
    void cancelOnClose(CompletableFuture<?> future);

    void countRejection();

    /** Returns the map behind {@link FilterContext#connectionState}. */
    ConcurrentMap<Class<?>, Object> filterStates();

    /** Closes the connection. */
    void fail(Throwable failure);
  }

  /** A call that takes longer is logged, because it delays the cluster's other connections. */
  private static final Duration BLOCKED_THRESHOLD = Duration.ofMillis(500);

  private final FilterChain chain;
  private final RequestHeader header;
  private final Connection connection;
  private final int firstFilter;
  private final List<FilterContext> contexts;

  // Waiting for memory, the log or a response behind the client's long poll, is not the filter's
  // time.
  private final AtomicInteger waits = new AtomicInteger();
  private final AtomicLong waitNanos = new AtomicLong();

  /** Whether {@link InlineFilter}s are running, which must not start asynchronous work. */
  private boolean inline;

  /** Whether the response is being filtered. */
  private volatile boolean responding;

  /** The patches of the filters from this index on have been handed to a streaming patcher. */
  private int firstPatchedFilter = Integer.MAX_VALUE;

  public FilterChainInvocation(FilterChain chain, RequestHeader header, Connection connection) {
    this(chain, header, connection, 0);
  }

  private FilterChainInvocation(
      FilterChain chain, RequestHeader header, Connection connection, int firstFilter) {
    this.chain = chain;
    this.header = header;
    this.connection = connection;
    this.firstFilter = firstFilter;
    var executor = new TaskExecutor();
    this.contexts = new ArrayList<>(chain.size());
    for (int i = 0; i < chain.size(); i++) {
      contexts.add(
          new FilterContext(
              header,
              connection.clientAddress(),
              connection.clientIdentity(),
              new UpstreamClient(i),
              executor,
              connection::countRejection,
              connection.filterStates()));
    }
  }

  /**
   * The result of filtering a request.
   *
   * @param body the request to forward, or a filter's response if {@code shortCircuit} is set
   */
  public record Result(ApiMessage body, boolean shortCircuit) {}

  /** Returns whether a filter keeps a value for the response. Call after {@link #filterRequest}. */
  public boolean hasAttachments() {
    return contexts.stream().anyMatch(context -> context.attachment(Object.class) != null);
  }

  /** Returns the most heap that the client ID takes, which is kept for the response too. */
  public long clientIdBytes() {
    var clientId = header.clientId();
    return clientId == null ? 0 : (long) clientId.length() * Character.BYTES;
  }

  /** Returns whether a filter has a patch for the response. Call after {@link #filterRequest}. */
  public boolean hasPatches() {
    for (var context : contexts) {
      if (context.responsePatch() != null) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a filter needs the decoded response. Call after {@link #filterRequest}. */
  public boolean needsResponse() {
    for (int i = 0; i < chain.size(); i++) {
      if (needsResponse(i)) {
        return true;
      }
    }
    return false;
  }

  private boolean needsResponse(int index) {
    return chain.entry(index).selector().matchesResponse(header.apiKey(), header.apiVersion())
        && !contexts.get(index).isResponseSkipped();
  }

  /**
   * Takes the patches that apply before any filter sees the decoded response. Call at most once.
   *
   * @param frameBytes the size of the broker's response, including its length prefix
   * @return the patcher to pass that response through, or null if there are no such patches
   */
  public @Nullable FetchResponsePatcher takePatcher(long frameBytes) {
    var patches = new ArrayList<FetchResponsePatcher.Patch>(1);
    for (int i = chain.size() - 1; i >= 0; i--) {
      findPatch(i).ifPresent(patches::add);
      firstPatchedFilter = i;
      if (needsResponse(i)) {
        break;
      }
    }
    return patches.isEmpty()
        ? null
        : new FetchResponsePatcher(patches, header.apiVersion(), frameBytes);
  }

  /** Returns a filter's patch, unless it has none or {@link #takePatcher} has taken it. */
  private Optional<FetchResponsePatcher.Patch> findPatch(int index) {
    if (index >= firstPatchedFilter) {
      return Optional.empty();
    }
    return Optional.ofNullable(contexts.get(index).responsePatch())
        .map(patch -> new FetchResponsePatcher.Patch(chain.entry(index).config(), patch));
  }

  /** Patches a response that a later filter has handled or created, by encoding it again. */
  private ApiMessage patchDecoded(FetchResponsePatcher.Patch patch, ApiMessage body) {
    try {
      var frame =
          DecodedResponse.create(header.apiKey(), header.correlationId(), body)
              .encode(
                  header.apiKey(), header.apiVersion(), DefaultFilterKafkaClient.HEAP_ALLOCATOR);
      new FetchResponsePatcher(List.of(patch), header.apiVersion(), frame.readableBytes())
          .patch(frame, frame.readerIndex(), frame.writerIndex());
      return DecodedResponse.decode(header.apiKey(), header.apiVersion(), frame).body();
    } catch (MalformedFrameException e) {
      throw new CompletionException(e);
    }
  }

  public CompletionStage<Result> filterRequest(ApiMessage body) {
    return filterRequestFrom(firstFilter, body);
  }

  public CompletionStage<ApiMessage> filterResponse(ApiMessage body) {
    return filterResponseFrom(chain.size() - 1, body);
  }

  /**
   * A request that was filtered on the event loop.
   *
   * @param frame the frame to forward, which the caller releases
   * @param elements the number of array elements and tagged fields in the original request
   */
  public record InlineRequest(FilterChainInvocation invocation, ByteBuf frame, int elements) {}

  /**
   * Filters a request for which {@link FilterChain#allowsInlineRequest} is true.
   *
   * @param frame the complete frame with its length prefix; neither modified nor released
   * @return null if the request must be filtered on the executor, which also reports any error
   */
  public static @Nullable InlineRequest tryFilterRequestInline(
      FilterChain chain, Connection connection, ByteBuf frame, InlineBudget budget) {
    try (var codec = new InlineCodec(frame, budget)) {
      int keyIndex = frame.readerIndex() + FrameValidator.LENGTH_BYTES;
      short apiKey = frame.getShort(keyIndex);
      short version = frame.getShort(keyIndex + Short.BYTES);
      short headerVersion = ApiRegistry.requestHeaderVersion(apiKey, version);
      var header = new RequestHeaderData();
      var body = ApiMessageType.fromApiKey(apiKey).newRequest();
      codec.decode(header, headerVersion, body, version);
      var invocation =
          new FilterChainInvocation(
              chain,
              new RequestHeader(apiKey, version, header.correlationId(), header.clientId()),
              connection);
      invocation.inline = true;
      for (int i = 0; i < chain.size(); i++) {
        var entry = chain.entry(i);
        if (entry.selector().matchesRequest(apiKey, version)
            && !((InlineFilter) entry.filter())
                .tryFilterRequest(invocation.contexts.get(i), body)) {
          return null;
        }
      }
      invocation.inline = false;
      return new InlineRequest(
          invocation,
          codec.encode(header, headerVersion, body, version, frame.alloc()),
          codec.elements());
    } catch (RuntimeException _) {
      return null;
    }
  }

  /**
   * Filters a response for which {@link FilterChain#allowsInlineResponse} is true.
   *
   * @param frame the complete frame with its length prefix; neither modified nor released
   * @return a frame that the caller releases, or null if the response must be filtered on the
   *     executor, which also reports any error
   */
  public @Nullable ByteBuf tryFilterResponseInline(ByteBuf frame, InlineBudget budget) {
    short apiKey = header.apiKey();
    short version = header.apiVersion();
    inline = true;
    try (var codec = new InlineCodec(frame, budget)) {
      short headerVersion = ApiRegistry.responseHeaderVersion(apiKey, version);
      var responseHeader = new ResponseHeaderData();
      var body = ApiMessageType.fromApiKey(apiKey).newResponse();
      codec.decode(responseHeader, headerVersion, body, version);
      for (int i = chain.size() - 1; i >= 0; i--) {
        if (findPatch(i).isPresent()
            || (needsResponse(i)
                && !((InlineFilter) chain.entry(i).filter())
                    .tryFilterResponse(contexts.get(i), body))) {
          return null;
        }
      }
      return codec.encode(responseHeader, headerVersion, body, version, frame.alloc());
    } catch (RuntimeException _) {
      return null;
    } finally {
      inline = false;
    }
  }

  private static <T> CompletionStage<T> unavailableInline() {
    return CompletableFuture.failedFuture(
        new IllegalStateException("An inline filter cannot start asynchronous work"));
  }

  private CompletionStage<Result> filterRequestFrom(int index, ApiMessage body) {
    if (index == chain.size()) {
      return completedFuture(new Result(body, false));
    }
    var entry = chain.entry(index);
    if (!entry.selector().matchesRequest(header.apiKey(), header.apiVersion())) {
      return filterRequestFrom(index + 1, body);
    }
    return new TimedCall<RequestFilterResult>(entry.config())
        .run(() -> entry.filter().onRequest(contexts.get(index), body))
        .thenCompose(
            filterResult ->
                switch (filterResult) {
                  case Forward(var request) -> filterRequestFrom(index + 1, request);
                  case ShortCircuit(var response) ->
                      filterResponseFrom(index - 1, response)
                          .thenApply(filtered -> new Result(filtered, true));
                  case CloseConnection(var reason) -> throw closedBy(entry.config(), reason);
                });
  }

  private CompletionStage<ApiMessage> filterResponseFrom(int index, ApiMessage unpatched) {
    responding = true;
    if (index < firstFilter) {
      return completedFuture(unpatched);
    }
    var entry = chain.entry(index);
    var body = findPatch(index).map(patch -> patchDecoded(patch, unpatched)).orElse(unpatched);
    if (!needsResponse(index)) {
      return filterResponseFrom(index - 1, body);
    }
    return new TimedCall<ResponseFilterResult>(entry.config())
        .run(() -> entry.filter().onResponse(contexts.get(index), body))
        .thenCompose(
            filterResult ->
                switch (filterResult) {
                  case Forward(var response) -> filterResponseFrom(index - 1, response);
                  case CloseConnection(var reason) -> throw closedBy(entry.config(), reason);
                });
  }

  private static FilterException closedBy(FilterConfig filter, String reason) {
    return new FilterException(filter, "requested a disconnect: " + reason, null);
  }

  /**
   * Sends one filter's requests through the later filters, so that it sees the same names as in
   * client traffic.
   */
  private final class UpstreamClient implements FilterKafkaClient {
    private final int senderIndex;

    UpstreamClient(int senderIndex) {
      this.senderIndex = senderIndex;
    }

    @Override
    public CompletionStage<ApiMessage> send(ApiMessage request, short version) {
      return filterAndSend(
          request,
          version,
          (body, nested) ->
              connection
                  .send(DefaultFilterKafkaClient.encode(clientId(), body, version))
                  .thenComposeAsync(nested::onUpstreamResponse, chain.executor()));
    }

    @Override
    public CompletionStage<ApiMessage> sendTo(int nodeId, ApiMessage request, short version) {
      return filterAndSend(
          request,
          version,
          (body, nested) ->
              chain
                  .entry(senderIndex)
                  .kafkaClient()
                  .sendTo(nodeId, body, version)
                  .thenComposeAsync(nested::filterResponse, chain.executor()));
    }

    private CompletionStage<ApiMessage> filterAndSend(
        ApiMessage request,
        short version,
        BiFunction<ApiMessage, FilterChainInvocation, CompletionStage<ApiMessage>> sender) {
      if (inline) {
        return unavailableInline();
      }
      var copy = (ApiMessage) request.duplicate();
      var nested =
          new FilterChainInvocation(
              chain,
              new RequestHeader(request.apiKey(), version, -1, clientId()),
              connection,
              senderIndex + 1);
      var resumeTimeout = suspendTimeout();
      return completedFuture(copy)
          .thenComposeAsync(nested::filterRequest, chain.executor())
          .thenCompose(
              result ->
                  result.shortCircuit()
                      ? completedFuture(result.body())
                      : sender.apply(result.body(), nested))
          // Failures come from the event loop, on which the sender's callbacks must not run.
          .whenCompleteAsync((_, _) -> resumeTimeout.run(), chain.executor());
    }

    private String clientId() {
      return DefaultFilterKafkaClient.clientId(chain.entry(senderIndex).config());
    }
  }

  /** Stops counting toward the filter's timeout until the returned action runs. */
  private Runnable suspendTimeout() {
    long startNanos = System.nanoTime();
    waits.incrementAndGet();
    return () -> {
      waitNanos.addAndGet(System.nanoTime() - startNanos);
      waits.decrementAndGet();
    };
  }

  private final class TaskExecutor implements FilterExecutor {
    private final AtomicInteger unfinished = new AtomicInteger();

    @Override
    public CompletionStage<Void> logWithoutLoss(Runnable logging) {
      if (inline) {
        return unavailableInline();
      }
      var resumeTimeout = suspendTimeout();
      var written = LosslessLog.submit(logging);
      // A request whose connection has closed is never forwarded. A response reports what has
      // already happened, and a stalled log lets no new request of that kind through.
      if (!responding) {
        connection.cancelOnClose(written);
      }
      return written.whenCompleteAsync((_, _) -> resumeTimeout.run(), chain.executor());
    }

    @Override
    public <T> CompletionStage<T> submit(long memoryBytes, Callable<T> task) {
      if (inline) {
        return unavailableInline();
      }
      if (unfinished.incrementAndGet() > MAX_TASKS) {
        unfinished.decrementAndGet();
        return CompletableFuture.failedFuture(
            new RejectedExecutionException(
                "Filters already have " + MAX_TASKS + " unfinished tasks for this message"));
      }
      var resumeTimeout = suspendTimeout();
      var reservation = connection.reserveMemory(Math.max(1, memoryBytes));
      return reservation
          .whenGranted()
          .handleAsync(
              (_, canceled) -> {
                resumeTimeout.run();
                try {
                  if (canceled != null) {
                    throw new IOException("The client connection is closed");
                  }
                  return task.call();
                } catch (Exception e) {
                  throw new CompletionException(e);
                } finally {
                  reservation.release();
                  unfinished.decrementAndGet();
                }
              },
              chain.taskExecutor());
    }
  }

  private CompletionStage<ApiMessage> onUpstreamResponse(ByteBuf frame) {
    try {
      return filterResponse(
          DecodedResponse.decode(header.apiKey(), header.apiVersion(), frame).body());
    } catch (MalformedFrameException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** A single filter call, subject to the filter's timeout. */
  private final class TimedCall<V> {
    private final FilterConfig filter;
    private final CompletableFuture<V> result = new CompletableFuture<>();
    private final long startNanos = filterClockNanos();
    private volatile @Nullable Future<?> timer;

    /** The thread that has called the filter, until it returns or has been reported. */
    private volatile @Nullable Thread caller;

    TimedCall(FilterConfig filter) {
      this.filter = filter;
    }

    CompletionStage<V> run(Supplier<CompletionStage<V>> call) {
      caller = Thread.currentThread();
      scheduleTimeout(Math.min(filter.timeout().toNanos(), BLOCKED_THRESHOLD.toNanos()));
      try {
        call.get().whenComplete(this::complete);
      } catch (Throwable t) {
        complete(null, t);
      }
      caller = null;
      // The next filter must not run on whichever thread completes this filter's stage.
      return result.isDone()
          ? result
          : result.thenApplyAsync(filterResult -> filterResult, chain.executor());
    }

    private void complete(@Nullable V filterResult, @Nullable Throwable failure) {
      requireNonNull(timer).cancel(false);
      if (failure != null) {
        var cause = FilterException.unwrap(failure);
        fail("failed: " + cause, cause);
      } else if (filterResult == null) {
        fail("returned null", null);
      } else if (remainingNanos() <= 0) {
        timeOut();
      } else {
        result.complete(filterResult);
      }
    }

    private long filterClockNanos() {
      return System.nanoTime() - waitNanos.get();
    }

    private long remainingNanos() {
      long timeoutNanos = filter.timeout().toNanos();
      return waits.get() > 0 ? timeoutNanos : timeoutNanos - (filterClockNanos() - startNanos);
    }

    private void scheduleTimeout(long delayNanos) {
      timer = connection.eventLoop().schedule(this::maybeTimeOut, delayNanos, TimeUnit.NANOSECONDS);
    }

    private void maybeTimeOut() {
      long remaining = remainingNanos();
      if (remaining <= 0) {
        timeOut();
      } else if (!result.isDone()) {
        maybeLogBlocked();
        scheduleTimeout(remaining);
      }
    }

    private void maybeLogBlocked() {
      var thread = caller;
      caller = null;
      if (thread != null) {
        chain.logBlocked(filter, thread, BLOCKED_THRESHOLD);
      }
    }

    private void timeOut() {
      fail("timed out after " + DurationFormat.format(filter.timeout()), null);
    }

    private void fail(String problem, @Nullable Throwable cause) {
      var failure = new FilterException(filter, problem, cause);
      if (result.completeExceptionally(failure)) {
        connection.fail(failure); // Nothing observes the result until the filter has returned.
      }
    }
  }
}
