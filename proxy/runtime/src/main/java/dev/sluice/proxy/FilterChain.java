package dev.sluice.proxy;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.Filter;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The filters of one generation, in request order. A message that no filter intercepts costs only a
 * bit test. Thread-safe.
 */
final class FilterChain {

  private static final Logger LOG = LoggerFactory.getLogger(FilterChain.class);

  record Link(
      FilterConfig spec, Filter filter, ApiSelector wanted, DefaultFilterKafkaClient inquiries) {}

  private final List<Link> links;
  private final ApiSelector wanted;
  private final AtomicBoolean closed = new AtomicBoolean();

  private final ThreadPoolExecutor executor;

  FilterChain(List<Link> links) {
    this(links, "", 1);
  }

  FilterChain(List<Link> links, String virtualCluster, int threads) {
    // maxConnections bounds the queue: a connection filters one request and one response at a time.
    // Threads start on demand and exit when idle, so the pool needs no shutdown.
    this.executor =
        new ThreadPoolExecutor(
            threads,
            threads,
            5,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("filter-" + virtualCluster + "-", 0).factory());
    executor.allowCoreThreadTimeOut(true);
    this.links = List.copyOf(links);
    this.wanted = links.stream().map(Link::wanted).reduce(ApiSelector.NOTHING, ApiSelector::or);
  }

  static FilterChain empty() {
    return new FilterChain(List.of());
  }

  /** Returns the threads that decode, filter and encode, which no other virtual cluster shares. */
  ThreadPoolExecutor executor() {
    return executor;
  }

  int size() {
    return links.size();
  }

  Link link(int index) {
    return links.get(index);
  }

  boolean wantsRequest(short key, short version) {
    return wanted.request(key, version);
  }

  boolean wantsResponse(short key, short version) {
    return wanted.response(key, version);
  }

  /** Closes the filters on a separate thread, because they may block. Idempotent. */
  void close() {
    if (!closed.getAndSet(true) && !links.isEmpty()) {
      Thread.ofVirtual().name("filter-close").start(() -> links.forEach(FilterChain::close));
    }
  }

  private static void close(Link link) {
    close(link.spec(), link.filter(), link.inquiries());
  }

  /** Closes a filter and its Kafka client, logging any exception from the filter. */
  static void close(FilterConfig spec, Filter filter, DefaultFilterKafkaClient inquiries) {
    try {
      filter.close();
    } catch (Exception e) {
      LOG.atWarn()
          .addKeyValue("filter", spec.name())
          .addKeyValue("type", spec.factory().type())
          .setCause(e)
          .log("A filter failed to close");
    } finally {
      inquiries.close();
    }
  }
}
