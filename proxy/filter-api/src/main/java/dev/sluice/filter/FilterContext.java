package dev.sluice.filter;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * One request and its response, as one filter sees them. Used by one thread at a time.
 *
 * <p>The proxy makes them; the constructor is public so that filters can be tested.
 */
public final class FilterContext {

  private final RequestHeader header;
  private final InetSocketAddress client;
  private final FilterKafkaClient upstream;

  private @Nullable Object kept;

  /**
   * @param header of the request
   * @param client from where it came
   */
  public FilterContext(RequestHeader header, InetSocketAddress client) {
    this(header, client, FilterKafkaClient.NOBODY);
  }

  /** Creates an exchange whose filter can send requests to the given broker. */
  public FilterContext(RequestHeader header, InetSocketAddress client, FilterKafkaClient upstream) {
    this.upstream = upstream;
    this.header = header;
    this.client = client;
  }

  /** The request's header. */
  public RequestHeader header() {
    return header;
  }

  /** The version of request and response. */
  public short apiVersion() {
    return header.apiVersion();
  }

  /** From where the request came. */
  public InetSocketAddress client() {
    return client;
  }

  /**
   * Returns a client that sends requests on this exchange's broker connection, and therefore as the
   * principal that the Kafka client authenticated as. Use it only until the filter's stage
   * completes.
   *
   * <p>A request passes the later filters of the chain and queues behind the client's earlier
   * requests. The wait is limited by {@code idleTimeout} and does not count toward {@code
   * timeLimit}. Responses contain the brokers' real addresses and never reach the client.
   */
  public FilterKafkaClient upstream() {
    return upstream;
  }

  /** Keeps what the filter will want to know when the response comes. */
  public void keep(Object what) {
    kept = what;
  }

  /** What was kept of this type; null if nothing was. */
  public <T> @Nullable T kept(Class<T> type) {
    return type.isInstance(kept) ? type.cast(kept) : null;
  }
}
