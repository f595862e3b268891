package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.protocol.ApiRegistry;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Records the data path metrics of one virtual cluster. Thread-safe. */
final class ClusterMetrics {

  /** Higher API keys share the last slot. Kafka 4.4 has fewer than 100. */
  private static final int MAX_API_KEYS = 256;

  private static final Duration[] LATENCY_BUCKETS = {
    Duration.ofMillis(1),
    Duration.ofMillis(2),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(25),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(250),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofSeconds(5),
    Duration.ofSeconds(30),
  };

  private final MeterRegistry registry;
  private final String virtualCluster;
  private final Set<Meter> registered = ConcurrentHashMap.newKeySet();
  private final LongAdder asked = new LongAdder();
  private final LongAdder finished = new LongAdder();
  private final LongAdder requestBytes = new LongAdder();
  private final LongAdder responseBytes = new LongAdder();
  private final AtomicReferenceArray<ApiMeters> byApi = new AtomicReferenceArray<>(MAX_API_KEYS);
  private final Map<DisconnectCause, Counter> disconnects = new EnumMap<>(DisconnectCause.class);
  private final Map<LimitType, Counter> reached = new EnumMap<>(LimitType.class);

  private volatile boolean removed;

  private record ApiMeters(Counter requests, Timer latency) {}

  ClusterMetrics(
      MeterRegistry registry,
      String virtualCluster,
      IntSupplier connections,
      Supplier<LimitsConfig> limits) {
    this.registry = registry;
    this.virtualCluster = virtualCluster;
    add(
        ProxyMetricDefinitions.CONNECTIONS
            .newGauge(connections, IntSupplier::getAsInt, virtualCluster)
            .strongReference(true) // Nothing else references the supplier.
            .register(registry));
    add(
        ProxyMetricDefinitions.IN_FLIGHT
            .newGauge(this, ClusterMetrics::inFlight, virtualCluster)
            .register(registry));
    add(
        ProxyMetricDefinitions.REQUEST_BYTES
            .newCounter(requestBytes, LongAdder::sum, virtualCluster)
            .register(registry));
    add(
        ProxyMetricDefinitions.RESPONSE_BYTES
            .newCounter(responseBytes, LongAdder::sum, virtualCluster)
            .register(registry));
    limit(LimitType.MAX_FRAME_SIZE, limits, LimitsConfig::maxFrameSize);
    limit(LimitType.MAX_CONNECTIONS, limits, LimitsConfig::maxConnections);
    limit(LimitType.MAX_IN_FLIGHT, limits, LimitsConfig::maxInFlight);
    for (var limit : LimitType.values()) {
      reached.put(limit, counter(ProxyMetricDefinitions.LIMIT_REACHED, limit.label()));
    }
    for (var outcome : QuiesceOutcome.values()) {
      counter(ProxyMetricDefinitions.DRAIN_CONNECTIONS, ProxyMetricDefinitions.how(outcome));
    }
    counter(ProxyMetricDefinitions.DRAIN_EARLY, "Fetch");
    drains();
    for (var cause : DisconnectCause.values()) {
      disconnects.put(cause, counter(ProxyMetricDefinitions.DISCONNECTS, cause.label()));
    }
  }

  private void limit(
      LimitType limit, Supplier<LimitsConfig> limits, ToDoubleFunction<LimitsConfig> value) {
    add(
        ProxyMetricDefinitions.LIMIT
            .newGauge(limits, now -> value.applyAsDouble(now.get()), virtualCluster, limit.label())
            .strongReference(true) // Nothing else references the supplier.
            .register(registry));
  }

  void reached(LimitType limit) {
    Objects.requireNonNull(reached.get(limit)).increment();
  }

  void asked(short apiKey, long bytes) {
    asked.increment();
    requestBytes.add(bytes);
    of(apiKey).requests.increment();
  }

  /** Records the time from reading a request to passing its response to the client channel. */
  void answered(short apiKey, long nanos) {
    of(apiKey).latency.record(nanos, TimeUnit.NANOSECONDS);
  }

  void answeredBytes(int bytes) {
    responseBytes.add(bytes);
  }

  /** Records requests that completed or were lost with their connection. */
  void finished(int count) {
    finished.add(count);
  }

  void disconnected(DisconnectCause cause) {
    Objects.requireNonNull(disconnects.get(cause)).increment();
  }

  void wentQuiet(QuiesceReport report) {
    report
        .outcomes()
        .forEach(
            (outcome, count) ->
                counter(
                        ProxyMetricDefinitions.DRAIN_CONNECTIONS,
                        ProxyMetricDefinitions.how(outcome))
                    .increment(count));
    report
        .refused()
        .forEach(
            (api, count) -> counter(ProxyMetricDefinitions.DRAIN_REFUSED, api).increment(count));
    report
        .unanswered()
        .forEach(
            (api, count) -> counter(ProxyMetricDefinitions.DRAIN_UNANSWERED, api).increment(count));
    if (report.earlyAnswers() > 0) {
      counter(ProxyMetricDefinitions.DRAIN_EARLY, "Fetch").increment(report.earlyAnswers());
    }
  }

  private Counter counter(MetricDefinition metric, String value) {
    return add(metric.newCounter(virtualCluster, value).register(registry));
  }

  void drained(Duration took) {
    drains().record(took);
  }

  private Timer drains() {
    return add(ProxyMetricDefinitions.DRAIN_DURATION.newTimer(virtualCluster).register(registry));
  }

  /** Returns the number of requests whose responses have not been written. */
  int inFlight() {
    // Read in this order so that a concurrent update can only cause overcounting.
    long done = finished.sum();
    return (int) (asked.sum() - done);
  }

  /** Removes all of the virtual cluster's meters from the registry. */
  void remove() {
    removed = true;
    registered.forEach(registry::remove);
    registered.clear();
  }

  private ApiMeters of(short apiKey) {
    int index = Math.clamp(apiKey, 0, MAX_API_KEYS - 1);
    var meters = byApi.get(index);
    return meters == null
        ? byApi.updateAndGet(index, now -> now == null ? make(apiKey) : now)
        : meters;
  }

  private ApiMeters make(short apiKey) {
    var api = ApiRegistry.name(apiKey);
    return new ApiMeters(
        counter(ProxyMetricDefinitions.REQUESTS, api),
        add(
            ProxyMetricDefinitions.LATENCY
                .newTimer(virtualCluster, api)
                .serviceLevelObjectives(LATENCY_BUCKETS)
                .register(registry)));
  }

  private <M extends Meter> M add(M meter) {
    registered.add(meter);
    if (removed) {
      registry.remove(meter);
    }
    return meter;
  }
}
