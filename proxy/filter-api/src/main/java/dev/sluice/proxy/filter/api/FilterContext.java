// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.net.InetSocketAddress;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * One filter's context for a request and its response. Used by one thread at a time.
 *
 * <p>The proxy creates contexts. The constructors are public for testing filters.
 */
public final class FilterContext {

  private final RequestHeader header;
  private final InetSocketAddress clientAddress;
  private final ClientIdentity clientIdentity;
  private final FilterKafkaClient upstream;
  private final FilterExecutor executor;
  private final Runnable rejectionCounter;

  private final ConcurrentMap<Class<?>, Object> connectionStates;
  private @Nullable Object attachment;
  private @Nullable FetchResponsePatch responsePatch;
  private boolean responseSkipped;

  /** Creates a context without a broker connection. */
  public FilterContext(RequestHeader header, InetSocketAddress clientAddress) {
    this(header, clientAddress, FilterKafkaClient.UNAVAILABLE);
  }

  /** Creates a context whose filter can send requests to the given broker. */
  public FilterContext(
      RequestHeader header, InetSocketAddress clientAddress, FilterKafkaClient upstream) {
    this(header, clientAddress, ClientIdentity.ANONYMOUS, upstream);
  }

  /** Creates a context for a request of the given client. */
  public FilterContext(
      RequestHeader header,
      InetSocketAddress clientAddress,
      ClientIdentity clientIdentity,
      FilterKafkaClient upstream) {
    this(header, clientAddress, clientIdentity, upstream, FilterExecutor.DIRECT);
  }

  /** Creates a context whose filter's tasks run on the given executor. */
  public FilterContext(
      RequestHeader header,
      InetSocketAddress clientAddress,
      ClientIdentity clientIdentity,
      FilterKafkaClient upstream,
      FilterExecutor executor) {
    this(
        header,
        clientAddress,
        clientIdentity,
        upstream,
        executor,
        () -> {},
        new ConcurrentHashMap<>());
  }

  /**
   * Creates a context in which {@link #countRejection} runs the given action.
   *
   * @param connectionStates backs {@link #connectionState}; the same map for a whole connection
   */
  public FilterContext(
      RequestHeader header,
      InetSocketAddress clientAddress,
      ClientIdentity clientIdentity,
      FilterKafkaClient upstream,
      FilterExecutor executor,
      Runnable rejectionCounter,
      ConcurrentMap<Class<?>, Object> connectionStates) {
    this.connectionStates = connectionStates;
    this.rejectionCounter = rejectionCounter;
    this.clientIdentity = clientIdentity;
    this.executor = executor;
    this.upstream = upstream;
    this.header = header;
    this.clientAddress = clientAddress;
  }

  /** Returns the request header. */
  public RequestHeader header() {
    return header;
  }

  /** Returns the API version of the request and its response. */
  public short apiVersion() {
    return header.apiVersion();
  }

  /** Returns the client's remote address. */
  public InetSocketAddress clientAddress() {
    return clientAddress;
  }

  /**
   * Returns the client's principal, certificate chain, SNI host name and software, as they were
   * when this context was created. A request that follows a SASL exchange always sees its result.
   */
  public ClientIdentity clientIdentity() {
    return clientIdentity;
  }

  /**
   * Returns a client that sends requests on this request's broker connection, and therefore as the
   * principal that the Kafka client authenticated as. Use it only until the filter's stage
   * completes.
   *
   * <p>A request passes the later filters of the chain and queues behind the client's earlier
   * requests. The wait is limited by {@code authenticatedIdleTimeout} and does not count toward the
   * filter's {@code timeout}. Responses contain the brokers' real addresses and never reach the
   * client. {@link FilterKafkaClient#sendTo} also passes the later filters, but uses another
   * connection.
   */
  public FilterKafkaClient upstream() {
    return upstream;
  }

  /** Returns the executor for expensive work. Use it only until the filter's stage completes. */
  public FilterExecutor executor() {
    return executor;
  }

  /**
   * Counts the request in {@code sluice_filter_rejected_requests_total}. Call it once if the filter
   * rejects the request or a part of it, and never from an {@link InlineFilter}'s inline methods.
   */
  public void countRejection() {
    rejectionCounter.run();
  }

  /** Attaches a value for use when the response arrives, replacing any previous attachment. */
  public void attach(Object value) {
    attachment = value;
  }

  /** Returns the attachment, or null if there is none of the given type. */
  public <T> @Nullable T attachment(Class<T> type) {
    return type.isInstance(attachment) ? type.cast(attachment) : null;
  }

  /**
   * Returns the client connection's instance of a class, and creates it if there is none. It lasts
   * as long as the connection, so it outlives a filter that a reload replaces, and all filters that
   * name the class share it. It must be small and thread-safe, because a request and a response can
   * be filtered at the same time.
   */
  public <T> T connectionState(Class<T> type, Supplier<T> factory) {
    return type.cast(connectionStates.computeIfAbsent(type, _ -> factory.get()));
  }

  /**
   * Declares that this filter does not need the response to this request, although it selects such
   * responses. The proxy streams a response that no filter needs. Call it while handling the
   * request.
   */
  public void skipResponse() {
    responseSkipped = true;
  }

  /** Returns whether {@link #skipResponse} was called. */
  public boolean isResponseSkipped() {
    return responseSkipped;
  }

  /**
   * Patches the response to this Fetch request, whether or not the filter selects responses. The
   * patch applies after the later filters have handled the response, and before this one does. Call
   * it while handling the request. It replaces any previous patch.
   *
   * @throws IllegalStateException if the request is not a Fetch request
   */
  public void patchResponse(FetchResponsePatch patch) {
    if (header.apiKey() != ApiKeys.FETCH.id) {
      throw new IllegalStateException("Only Fetch responses can be patched");
    }
    responsePatch = patch;
  }

  /** Returns the argument of {@link #patchResponse}, or null if it was not called. */
  public @Nullable FetchResponsePatch responsePatch() {
    return responsePatch;
  }
}
