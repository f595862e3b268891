// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.InlineFilter;
import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The filters of one generation, in request order. A message that no filter intercepts costs only a
 * bit test. Thread-safe.
 */
public final class FilterChain {

  private static final Logger LOG = LoggerFactory.getLogger(FilterChain.class);

  private static final Duration BLOCKED_LOG_INTERVAL = Duration.ofMinutes(1);

  public record Entry(
      FilterConfig config,
      Filter filter,
      ApiSelector selector,
      DefaultFilterKafkaClient kafkaClient) {}

  private final List<Entry> entries;
  private final ApiSelector selector;

  /** The messages that a filter selects which is not an {@link InlineFilter}. */
  private final ApiSelector executorOnly;

  private final AtomicBoolean closed = new AtomicBoolean();

  /** Counts the generation until {@link #close}, and each {@link #retain} until its release. */
  private final AtomicInteger users = new AtomicInteger(1);

  private final ThreadPoolExecutor executor;
  private final ThreadPoolExecutor taskExecutor;
  private final String virtualCluster;

  private final LogRateLimiter<String> blockedLogLimiter =
      new LogRateLimiter<>(BLOCKED_LOG_INTERVAL, System::nanoTime);

  public FilterChain(List<Entry> entries) {
    this(entries, "", 1);
  }

  public FilterChain(List<Entry> entries, String virtualCluster, int threads) {
    // maxConnections bounds the queue: a connection filters one request and one response at a time.
    this.executor = newExecutor("filter-" + virtualCluster + "-", threads);
    int taskThreads = Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, threads);
    this.taskExecutor = newExecutor("filter-" + virtualCluster + "-task-", taskThreads);
    this.virtualCluster = virtualCluster;
    this.entries = List.copyOf(entries);
    this.selector = entries.stream().map(Entry::selector).reduce(ApiSelector.NONE, ApiSelector::or);
    this.executorOnly =
        entries.stream()
            .filter(entry -> !(entry.filter() instanceof InlineFilter))
            .map(Entry::selector)
            .reduce(ApiSelector.NONE, ApiSelector::or);
  }

  /**
   * Returns a pool that needs no shutdown, because its threads start on demand and exit when idle.
   */
  static ThreadPoolExecutor newExecutor(String namePrefix, int threads) {
    var executor =
        new ThreadPoolExecutor(
            threads,
            threads,
            5,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name(namePrefix, 0).factory());
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }

  public static FilterChain empty() {
    return new FilterChain(List.of());
  }

  /** Returns the threads that decode, filter and encode, which no other virtual cluster shares. */
  public ThreadPoolExecutor executor() {
    return executor;
  }

  /** Returns the threads for the filters' expensive tasks, which use at most half of the CPUs. */
  ThreadPoolExecutor taskExecutor() {
    return taskExecutor;
  }

  /** Logs where a filter's call is stuck, at most once a minute for each filter. */
  void logBlocked(FilterConfig filter, Thread thread, Duration duration) {
    if (blockedLogLimiter.tryAcquire(filter.name()).isEmpty()) {
      return;
    }
    var location = new Exception("Stack trace of thread " + thread.getName());
    location.setStackTrace(thread.getStackTrace());
    LOG.atWarn()
        .addKeyValue("virtualCluster", virtualCluster)
        .addKeyValue("type", filter.factory().type())
        .setCause(location)
        .log(
            "Filter '{}' has blocked a filter thread for {}, which delays other clients of its virtual cluster",
            filter.name(),
            DurationFormat.format(duration));
  }

  int size() {
    return entries.size();
  }

  Entry entry(int index) {
    return entries.get(index);
  }

  public boolean interceptsRequest(short apiKey, short version) {
    return selector.matchesRequest(apiKey, version);
  }

  public boolean interceptsResponse(short apiKey, short version) {
    return selector.matchesResponse(apiKey, version);
  }

  /** Returns the filters that select a response. */
  public List<FilterConfig> interceptingResponse(short apiKey, short version) {
    return entries.stream()
        .filter(entry -> entry.selector().matchesResponse(apiKey, version))
        .map(Entry::config)
        .toList();
  }

  /** Returns the filters that select any SASL request or response. */
  public List<FilterConfig> interceptingLogins() {
    return entries.stream()
        .filter(
            entry ->
                selects(entry.selector(), ApiKeys.SASL_HANDSHAKE)
                    || selects(entry.selector(), ApiKeys.SASL_AUTHENTICATE))
        .map(Entry::config)
        .toList();
  }

  private static boolean selects(ApiSelector selector, ApiKeys api) {
    return api.allVersions().stream()
        .anyMatch(
            version ->
                selector.matchesRequest(api.id, version)
                    || selector.matchesResponse(api.id, version));
  }

  /** Returns whether the API's requests or responses consist mostly of records. */
  public static boolean carriesRecords(short apiKey) {
    return apiKey == ApiKeys.PRODUCE.id
        || apiKey == ApiKeys.FETCH.id
        || apiKey == ApiKeys.SHARE_FETCH.id;
  }

  /** Returns whether an intercepted request may be filtered on the event loop. */
  public boolean allowsInlineRequest(short apiKey, short version) {
    return carriesRecords(apiKey) && !executorOnly.matchesRequest(apiKey, version);
  }

  /** Returns whether an intercepted response may be filtered on the event loop. */
  public boolean allowsInlineResponse(short apiKey, short version) {
    return carriesRecords(apiKey) && !executorOnly.matchesResponse(apiKey, version);
  }

  /**
   * Returns the name of a filter that an API's undecodable versions would bypass, if there is one.
   * A filter that selects the oldest decodable version is assumed to need the older ones too.
   */
  public Optional<String> filterRequiringDecoding(short apiKey) {
    short oldest = ApiRegistry.minDecodableVersion(apiKey);
    for (var entry : entries) {
      for (short version = 0; version <= oldest; version++) {
        if (entry.selector().matchesRequest(apiKey, version)
            || entry.selector().matchesResponse(apiKey, version)) {
          return Optional.of(entry.config().name());
        }
      }
    }
    return Optional.empty();
  }

  /** Delays the effect of {@link #close} until {@link #release}, unless the filters have closed. */
  public void retain() {
    users.updateAndGet(count -> count > 0 ? count + 1 : count);
  }

  /** Closes the filters once no connection retains them. Idempotent. */
  public void close() {
    if (!closed.getAndSet(true)) {
      release();
    }
  }

  /** Undoes a {@link #retain}. The filters close on a separate thread, because they may block. */
  public void release() {
    if (users.decrementAndGet() == 0 && !entries.isEmpty()) {
      Thread.ofVirtual().name("filter-close").start(() -> entries.forEach(FilterChain::close));
    }
  }

  private static void close(Entry entry) {
    close(entry.config(), entry.filter(), entry.kafkaClient());
  }

  /** Closes a filter and its Kafka client, logging any exception from the filter. */
  public static void close(
      FilterConfig config, Filter filter, DefaultFilterKafkaClient kafkaClient) {
    try {
      filter.close();
    } catch (Exception e) {
      LOG.atWarn()
          .addKeyValue("filter", config.name())
          .addKeyValue("type", config.factory().type())
          .setCause(e)
          .log("Failed to close filter");
    } finally {
      kafkaClient.close();
    }
  }
}
