// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.lifecycle.ProxyState;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import dev.sluice.proxy.runtime.metrics.MetricDefinition.Label;
import dev.sluice.proxy.runtime.metrics.ProxyMetricDefinitions;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Exposes the lifecycle states of the proxy and its virtual clusters as metrics. */
public final class LifecycleStateMetrics implements LifecycleListener {

  private static final double MILLIS_PER_SECOND = 1000.0;

  private static final MetricDefinition PROXY_STATE =
      MetricDefinition.gauge(
          "sluice.proxy.state",
          "State of the proxy: 1 for the current state, 0 for the others.",
          "Check overall health. If the state is `partial` or `unavailable`, check the virtual clusters.",
          Label.of(
              "state",
              "The proxy state",
              Arrays.stream(ProxyState.values()).map(ProxyState::label)));
  private static final MetricDefinition STATE =
      MetricDefinition.gauge(
          "sluice.virtual.cluster.state",
          "State of the virtual cluster: 1 for the current state, 0 for the others.",
          "Find virtual clusters that are not serving. `sluice status NAME` shows the reason.",
          ProxyMetricDefinitions.CLUSTER_LABEL,
          stateLabel("state", "The virtual cluster state"));
  private static final MetricDefinition STATE_DURATION =
      MetricDefinition.gauge(
              "sluice.virtual.cluster.state.duration",
              "Time that the virtual cluster has spent in its current state.",
              "Detect a virtual cluster that is stuck in `initializing` or `draining`.",
              ProxyMetricDefinitions.CLUSTER_LABEL)
          .withUnit("seconds");
  private static final MetricDefinition GENERATION =
      MetricDefinition.gauge(
          "sluice.virtual.cluster.generation",
          "Generation of the virtual cluster. Increases with each configuration change or restart, and resets to 1 when a stopped virtual cluster is started.",
          "Check whether and when a reload was applied.",
          ProxyMetricDefinitions.CLUSTER_LABEL);
  private static final MetricDefinition CONFIG_HASH =
      MetricDefinition.gauge(
          "sluice.virtual.cluster.config.hash",
          "Hash of the configuration that the virtual cluster is running, without secrets and local settings, or 0 if it is not running.",
          "Compare the instances of a deployment. `SluiceInstancesDiffer` fires if they differ for 15 minutes.",
          ProxyMetricDefinitions.CLUSTER_LABEL);
  private static final MetricDefinition TRANSITIONS =
      MetricDefinition.counter(
          "sluice.virtual.cluster.transitions",
          "Number of virtual cluster state transitions.",
          "Detect repeated failures and retries. `sluice status NAME -o json` shows the history.",
          ProxyMetricDefinitions.CLUSTER_LABEL,
          stateLabel("from", "The previous state"),
          stateLabel("to", "The new state"));

  private final MeterRegistry registry;

  /** Registers the gauges of an added virtual cluster. Does nothing until a proxy is bound. */
  private volatile Consumer<String> clusterRegistrar = _ -> {};

  public LifecycleStateMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  /** Registers a series for every state of the proxy and of each virtual cluster. */
  public void bindTo(Proxy proxy, Clock clock) {
    clusterRegistrar = name -> registerCluster(proxy, name, clock);
    PROXY_STATE.registerStateGauges(registry, () -> proxy.state().label());
    for (var status : proxy.virtualClusters()) {
      registerCluster(proxy, status.lifecycle().name(), clock);
    }
  }

  private void registerCluster(Proxy proxy, String name, Clock clock) {
    Supplier<Optional<VirtualClusterStatus>> status = () -> proxy.virtualCluster(name);
    STATE.registerStateGauges(
        registry,
        () -> status.get().map(it -> it.lifecycle().state().kind().label()).orElse(""),
        name);
    STATE_DURATION.registerGauge(registry, read(status, it -> secondsInState(it, clock)), name);
    GENERATION.registerGauge(registry, read(status, it -> it.lifecycle().generation()), name);
    CONFIG_HASH.registerGauge(registry, read(status, it -> it.configHash().orElse(0)), name);
  }

  private static Supplier<Number> read(
      Supplier<Optional<VirtualClusterStatus>> status,
      Function<VirtualClusterStatus, Number> value) {
    return () -> status.get().map(value).orElse(Double.NaN);
  }

  private static Label stateLabel(String name, String description) {
    return Label.of(name, description, Arrays.stream(Kind.values()).map(Kind::label));
  }

  private static double secondsInState(VirtualClusterStatus status, Clock clock) {
    return Duration.between(status.lifecycle().since(), clock.instant()).toMillis()
        / MILLIS_PER_SECOND;
  }

  @Override
  public void onTransition(
      VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {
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
        .filter(id -> id.getName().startsWith("sluice.virtual.cluster."))
        .forEach(registry::remove);
  }
}
