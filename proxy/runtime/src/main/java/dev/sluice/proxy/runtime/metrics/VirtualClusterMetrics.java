// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.memory.MemoryBudget;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** Records the data path metrics of one virtual cluster. Thread-safe. */
public final class VirtualClusterMetrics {

  /** Higher API keys share the last slot. Kafka 4.4 has fewer than 100. */
  private static final int MAX_API_KEYS = 256;

  /** A broker delays these responses until there are records, or until all members have joined. */
  private static final Set<Integer> DELAYED_APIS =
      Set.of(
          (int) ApiKeys.FETCH.id,
          (int) ApiKeys.SHARE_FETCH.id,
          (int) ApiKeys.JOIN_GROUP.id,
          (int) ApiKeys.SYNC_GROUP.id);

  private final MeterRegistry registry;
  private final String virtualCluster;
  private final Set<Meter> registered = ConcurrentHashMap.newKeySet();
  private final LongAdder requestsStarted = new LongAdder();
  private final LongAdder requestsCompleted = new LongAdder();
  private final LongAdder requestBytes = new LongAdder();
  private final LongAdder responseBytes = new LongAdder();
  private final Counter filterRejections;
  private final AtomicReferenceArray<ApiMetrics> byApi = new AtomicReferenceArray<>(MAX_API_KEYS);
  private final Map<DisconnectCause, Counter> disconnects = new EnumMap<>(DisconnectCause.class);
  private final Map<LimitType, Counter> limitsReached = new EnumMap<>(LimitType.class);

  private final Map<RemovedApiVersion, Counter> removedApiRequests = new ConcurrentHashMap<>();

  private final Map<ErrorKey, Counter> kafkaErrors = new ConcurrentHashMap<>();

  private final RecentDisconnects recentDisconnects = new RecentDisconnects();
  private volatile @Nullable StalledWrite latestStall;
  private final RecentErrors produceErrors = new RecentErrors(ApiKeys.PRODUCE);
  private final RecentErrors fetchErrors = new RecentErrors(ApiKeys.FETCH);
  private volatile boolean removed;

  private record ApiMetrics(Counter requests, Timer latency) {}

  private record ErrorKey(short apiKey, KafkaError error) {}

  public VirtualClusterMetrics(
      MeterRegistry registry,
      String virtualCluster,
      IntSupplier connections,
      Supplier<LimitsConfig> limits) {
    this.registry = registry;
    this.virtualCluster = virtualCluster;
    gauge(ProxyMetricDefinitions.CONNECTIONS, connections::getAsInt);
    gauge(ProxyMetricDefinitions.IN_FLIGHT, this::inFlight);
    byteCounter(ProxyMetricDefinitions.REQUEST_BYTES, requestBytes);
    byteCounter(ProxyMetricDefinitions.RESPONSE_BYTES, responseBytes);
    filterRejections =
        track(
            ProxyMetricDefinitions.FILTER_REJECTIONS.newCounter(virtualCluster).register(registry));
    limitGauge(LimitType.MAX_FRAME_SIZE, () -> limits.get().maxFrameSize());
    limitGauge(LimitType.MAX_CONNECTIONS, () -> limits.get().maxConnections());
    limitGauge(LimitType.MAX_IN_FLIGHT_REQUESTS, () -> limits.get().maxInFlightRequests());
    for (var limit : LimitType.values()) {
      limitsReached.put(limit, counter(ProxyMetricDefinitions.LIMIT_REACHED, limit.label()));
    }
    recordDrained(DrainCounts.NONE);
    drainTimer();
    lateConnectionCounter();
    for (var cause : DisconnectCause.values()) {
      disconnects.put(cause, counter(ProxyMetricDefinitions.DISCONNECTS, cause.label()));
    }
  }

  private void gauge(MetricDefinition metric, Supplier<Number> value) {
    track(metric.registerGauge(registry, value, virtualCluster));
  }

  private void limitGauge(LimitType limit, Supplier<Number> value) {
    track(
        ProxyMetricDefinitions.LIMIT.registerGauge(registry, value, virtualCluster, limit.label()));
  }

  private void byteCounter(MetricDefinition metric, LongAdder bytes) {
    track(metric.newCounter(bytes, LongAdder::sum, virtualCluster).register(registry));
  }

  public void registerMemory(MemoryBudget budget) {
    gauge(ProxyMetricDefinitions.MEMORY_USED, budget::usedBytes);
    limitGauge(LimitType.MAX_MEMORY, budget::limit);
  }

  public long limitReachedCount(LimitType limit) {
    return (long) Objects.requireNonNull(limitsReached.get(limit)).count();
  }

  public void recordLimitReached(LimitType limit) {
    Objects.requireNonNull(limitsReached.get(limit)).increment();
  }

  public void recordRequest(short apiKey, long bytes) {
    requestsStarted.increment();
    requestBytes.add(bytes);
    apiMetrics(apiKey).requests.increment();
  }

  /**
   * Records a request in a version that Kafka 4.0 removed, in addition to {@link #recordRequest}.
   */
  public void recordRemovedApiRequest(RemovedApiVersion version) {
    var counter = removedApiRequests.get(version);
    if (counter == null) {
      counter =
          track(
              ProxyMetricDefinitions.REMOVED_API_REQUESTS
                  .newCounter(virtualCluster, version.api(), Integer.toString(version.version()))
                  .register(registry));
      removedApiRequests.put(version, counter);
    }
    counter.increment();
  }

  /** Returns the number of requests in all versions that Kafka 4.0 removed (KIP-896). */
  public long removedApiRequestCount() {
    return (long) removedApiRequests.values().stream().mapToDouble(Counter::count).sum();
  }

  /** Records the time from reading a request to passing its response to the client channel. */
  public void recordLatency(short apiKey, long latencyNanos) {
    apiMetrics(apiKey).latency.record(latencyNanos, TimeUnit.NANOSECONDS);
  }

  /** Records the error of one partition, or of a whole response, that a broker has sent. */
  public void recordKafkaError(short apiKey, KafkaError error) {
    kafkaErrors.computeIfAbsent(new ErrorKey(apiKey, error), this::newErrorCounter).increment();
  }

  private Counter newErrorCounter(ErrorKey key) {
    return track(
        ProxyMetricDefinitions.KAFKA_ERRORS
            .newCounter(virtualCluster, ApiRegistry.name(key.apiKey()), key.error().name())
            .register(registry));
  }

  /** Returns the recent errors of Produce or Fetch, or null for another API. */
  public @Nullable RecentErrors recentErrors(short apiKey) {
    if (apiKey == ApiKeys.PRODUCE.id) {
      return produceErrors;
    }
    return apiKey == ApiKeys.FETCH.id ? fetchErrors : null;
  }

  /** See {@link RecentErrors#advance}. */
  public void advanceRecentErrors(Instant now) {
    produceErrors.advance(now);
    fetchErrors.advance(now);
  }

  /** Returns an outage if there is one, and otherwise the lasting error with the largest share. */
  public Optional<RecentErrors.Lasting> findLastingError() {
    return Stream.concat(produceErrors.findLasting().stream(), fetchErrors.findLasting().stream())
        .max(
            Comparator.comparing(RecentErrors.Lasting::isOutage)
                .thenComparingLong(RecentErrors.Lasting::percent));
  }

  public void recordStalledWrite(StalledWrite stall) {
    latestStall = stall;
  }

  public Optional<StalledWrite> findStalledWrite(Instant now) {
    return Optional.ofNullable(latestStall).filter(stall -> stall.isRecent(now));
  }

  public void recordFilterRejection() {
    filterRejections.increment();
  }

  public void recordResponseBytes(int bytes) {
    responseBytes.add(bytes);
  }

  /** Records requests that completed or were lost with their connection. */
  public void recordCompleted(int count) {
    requestsCompleted.add(count);
  }

  public void recordDisconnect(DisconnectCause cause) {
    Objects.requireNonNull(disconnects.get(cause)).increment();
  }

  public RecentDisconnects recentDisconnects() {
    return recentDisconnects;
  }

  public void recordDrained(DrainCounts counts) {
    counter(ProxyMetricDefinitions.DRAIN_CONNECTIONS, "kept").increment(counts.kept());
    counter(ProxyMetricDefinitions.DRAIN_CONNECTIONS, "closed").increment(counts.closed());
    counter(ProxyMetricDefinitions.DRAIN_CONNECTIONS, "force_closed")
        .increment(counts.forceClosed());
    track(ProxyMetricDefinitions.DRAIN_LOST_REQUESTS.newCounter(virtualCluster).register(registry))
        .increment(counts.lostRequests());
  }

  private Counter counter(MetricDefinition metric, String labelValue) {
    return track(metric.newCounter(virtualCluster, labelValue).register(registry));
  }

  public void recordLateConnection() {
    lateConnectionCounter().increment();
  }

  private Counter lateConnectionCounter() {
    return track(
        ProxyMetricDefinitions.DRAIN_LATE_CONNECTIONS
            .newCounter(virtualCluster)
            .register(registry));
  }

  public void recordDrain(Duration duration) {
    drainTimer().record(duration);
  }

  private Timer drainTimer() {
    return track(ProxyMetricDefinitions.DRAIN_DURATION.newTimer(virtualCluster).register(registry));
  }

  /** Returns the number of requests whose responses have not been written. */
  public int inFlight() {
    // Read in this order so that a concurrent update can only cause overcounting.
    long completed = requestsCompleted.sum();
    return (int) (requestsStarted.sum() - completed);
  }

  /**
   * Reads the traffic meters. The latencies are cumulative only in a registry whose histograms are,
   * such as the Prometheus registry.
   */
  public TrafficTotals traffic(int connections) {
    var latencyCounts = new long[TrafficTotals.LATENCY_BUCKETS.size() + 1];
    double maxLatencyMs = 0;
    for (int apiKey = 0; apiKey < MAX_API_KEYS; apiKey++) {
      var metrics = byApi.get(apiKey);
      if (metrics != null && !DELAYED_APIS.contains(apiKey)) {
        var snapshot = metrics.latency.takeSnapshot();
        var buckets = snapshot.histogramCounts();
        for (int i = 0; i < latencyCounts.length; i++) {
          latencyCounts[i] += i < buckets.length ? (long) buckets[i].count() : snapshot.count();
        }
        maxLatencyMs = Math.max(maxLatencyMs, snapshot.max(TimeUnit.MILLISECONDS));
      }
    }
    return new TrafficTotals(
        requestBytes.sum(),
        responseBytes.sum(),
        requestsStarted.sum(),
        Arrays.stream(latencyCounts).boxed().toList(),
        maxLatencyMs,
        connections);
  }

  /** Removes all of the virtual cluster's meters from the registry. */
  public void remove() {
    removed = true;
    registered.forEach(registry::remove);
    registered.clear();
  }

  private ApiMetrics apiMetrics(short apiKey) {
    int index = Math.clamp(apiKey, 0, MAX_API_KEYS - 1);
    var metrics = byApi.get(index);
    return metrics == null
        ? byApi.updateAndGet(
            index, existing -> existing == null ? createApiMetrics(apiKey) : existing)
        : metrics;
  }

  private ApiMetrics createApiMetrics(short apiKey) {
    var api = ApiRegistry.name(apiKey);
    return new ApiMetrics(
        counter(ProxyMetricDefinitions.REQUESTS, api),
        track(
            ProxyMetricDefinitions.LATENCY
                .newTimer(virtualCluster, api)
                .serviceLevelObjectives(TrafficTotals.LATENCY_BUCKETS.toArray(Duration[]::new))
                .register(registry)));
  }

  private <M extends Meter> M track(M meter) {
    registered.add(meter);
    if (removed) {
      registry.remove(meter);
    }
    return meter;
  }
}
