package dev.sluice.app.proxy.api;

import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.ProxyState;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.cluster.LifecycleListener;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import dev.sluice.proxy.metrics.MetricDefinition;
import dev.sluice.proxy.metrics.MetricDefinition.Label;
import dev.sluice.proxy.metrics.ProxyMetricDefinitions;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

/** Exposes the lifecycle states of the proxy and its virtual clusters as metrics. */
public final class LifecycleMetrics implements LifecycleListener {

  private static final double MILLIS_PER_SECOND = 1000.0;

  private static final MetricDefinition PROXY_STATE =
      MetricDefinition.gauge(
          "sluice.proxy.state",
          "1 for the state that the proxy as a whole is in, 0 for the others.",
          "First of all. `partial` and `unavailable` want a look at the virtual clusters.",
          Label.of(
              "state",
              "of the proxy as a whole",
              Arrays.stream(ProxyState.values()).map(ProxyState::label)));
  private static final MetricDefinition STATE =
      MetricDefinition.gauge(
          "sluice.virtual.cluster.state",
          "1 for the state that the virtual cluster is in, 0 for the others.",
          "Clients of one virtual cluster are not served; `sluice status NAME` says why.",
          ProxyMetricDefinitions.CLUSTER_LABEL,
          stateLabel("state", "of the virtual cluster"));
  private static final MetricDefinition STATE_DURATION =
      MetricDefinition.gauge(
              "sluice.virtual.cluster.state.duration",
              "How long the virtual cluster has been in its state.",
              "`initializing` or `draining` lasts: something is awaited that does not come.",
              ProxyMetricDefinitions.CLUSTER_LABEL)
          .withUnit("seconds");
  private static final MetricDefinition GENERATION =
      MetricDefinition.gauge(
          "sluice.virtual.cluster.generation",
          "How many configurations of the virtual cluster have been taken in, restarts included.",
          "Did a reload reach it, and when.",
          ProxyMetricDefinitions.CLUSTER_LABEL);
  private static final MetricDefinition TRANSITIONS =
      MetricDefinition.counter(
          "sluice.virtual.cluster.transitions",
          "Changes of state.",
          "It fails and is retried again and again; the history is in `sluice status NAME -o json`.",
          ProxyMetricDefinitions.CLUSTER_LABEL,
          stateLabel("from", "the state before"),
          stateLabel("to", "the state after"));

  private static final List<MetricDefinition> PER_CLUSTER_METRICS =
      List.of(STATE, STATE_DURATION, GENERATION, TRANSITIONS);

  /** The metrics that this class registers. */
  public static final List<MetricDefinition> METRICS =
      List.of(PROXY_STATE, STATE, STATE_DURATION, GENERATION, TRANSITIONS);

  private final MeterRegistry registry;

  /** Registers the gauges of an added virtual cluster. Does nothing until a proxy is bound. */
  private volatile Consumer<String> clusterRegistrar = _ -> {};

  public LifecycleMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  /** Registers a series for every state of the proxy and of each virtual cluster. */
  public void bindTo(Proxy proxy, Clock clock) {
    clusterRegistrar = name -> registerCluster(proxy, name, clock);
    for (var state : ProxyState.values()) {
      PROXY_STATE
          .newGauge(proxy, p -> p.state() == state ? 1 : 0, state.label())
          .strongReference(true)
          .register(registry);
    }
    for (var status : proxy.virtualClusters()) {
      registerCluster(proxy, status.lifecycle().name(), clock);
    }
  }

  private void registerCluster(Proxy proxy, String name, Clock clock) {
    for (var kind : Kind.values()) {
      registerGauge(STATE, proxy, status -> stateValue(status, kind), name, kind.label());
    }
    registerGauge(STATE_DURATION, proxy, status -> secondsInState(status, clock), name);
    registerGauge(GENERATION, proxy, status -> status.lifecycle().generation(), name);
  }

  /** Registers a per-cluster gauge. The first label value must be the virtual cluster's name. */
  private void registerGauge(
      MetricDefinition metric,
      Proxy proxy,
      ToDoubleFunction<VirtualClusterStatus> value,
      String... labels) {
    metric
        .newGauge(
            proxy,
            p -> p.virtualCluster(labels[0]).map(value::applyAsDouble).orElse(Double.NaN),
            labels)
        .strongReference(true)
        .register(registry);
  }

  private static Label stateLabel(String name, String description) {
    return Label.of(name, description, Arrays.stream(Kind.values()).map(Kind::label));
  }

  private static double stateValue(VirtualClusterStatus status, Kind kind) {
    return status.lifecycle().state().kind() == kind ? 1 : 0;
  }

  private static double secondsInState(VirtualClusterStatus status, Clock clock) {
    return Duration.between(status.lifecycle().since(), clock.instant()).toMillis()
        / MILLIS_PER_SECOND;
  }

  @Override
  public void onTransition(
      LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult result) {
    if (result instanceof TransitionResult.Transitioned) {
      TRANSITIONS
          .newCounter(after.name(), before.state().kind().label(), after.state().kind().label())
          .register(registry)
          .increment();
    }
  }

  @Override
  public void onAdded(String name) {
    clusterRegistrar.accept(name);
  }

  /** Removes the virtual cluster's series, including its counters. */
  @Override
  public void onRemoved(String name) {
    registry.getMeters().stream()
        .map(Meter::getId)
        .filter(id -> name.equals(id.getTag(ProxyMetricDefinitions.CLUSTER_LABEL.name())))
        .filter(
            id ->
                PER_CLUSTER_METRICS.stream().anyMatch(metric -> metric.name().equals(id.getName())))
        .forEach(registry::remove);
  }
}
