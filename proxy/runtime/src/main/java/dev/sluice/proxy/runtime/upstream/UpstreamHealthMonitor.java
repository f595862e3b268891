// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.metrics.BrokerHealthMetrics;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.upstream.SharedProbes.Run;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the brokers of one virtual cluster periodically and reports the results in its status,
 * metrics and log. It outlives generations, so a reload neither resets the results nor logs an
 * outage again.
 *
 * <p>{@link #health} is thread-safe. All other methods must be called on the control thread.
 */
public final class UpstreamHealthMonitor {

  /** The time from the end of one probe of an address to the start of the next. */
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(3);

  /** A tunnel can be reopened to another broker between two probes. */
  private static final Duration IDENTIFICATION_INTERVAL = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(UpstreamHealthMonitor.class);

  private final String virtualCluster;
  private final ProxyContext proxy;
  private final BrokerHealthMetrics metrics;
  private final Set<Endpoint> probing = new HashSet<>();
  private final Map<Endpoint, Run<?>> lastProbes = new HashMap<>();

  /** When each mapped address that has responded ever since last reported the right IDs. */
  private final Map<Endpoint, Long> identifiedNanos = new HashMap<>();

  /** The broker list that the tracker has seen last, or null if it must see the next one. */
  private @Nullable Map<Integer, Endpoint> listedBrokers;

  private Set<Endpoint> addresses = Set.of();

  private UpstreamHealthTracker tracker = new UpstreamHealthTracker();
  private @Nullable UpstreamCluster upstream;
  private volatile UpstreamHealth health = UpstreamHealth.NOT_MONITORED;

  public UpstreamHealthMonitor(String virtualCluster, ProxyContext proxy) {
    this.virtualCluster = virtualCluster;
    this.proxy = proxy;
    this.metrics = new BrokerHealthMetrics(proxy.meterRegistry(), virtualCluster);
  }

  public UpstreamHealth health() {
    return health;
  }

  /** Probes with the settings of the given generation from now on, starting immediately. */
  public void start(UpstreamCluster next) {
    if (next.equals(upstream)) {
      return;
    }
    // Without discovery, a corrected loop would be reported until a client has fetched metadata.
    boolean hadLoop = tracker.addresses().stream().anyMatch(next::mayBeOwnGateway);
    tracker.setBootstrapServers(next.brokers().bootstrapServers(), isSameCluster(next) && !hadLoop);
    upstream = next;
    probing.clear();
    lastProbes.clear();
    identifiedNanos.clear();
    listedBrokers = null;
    poll();
    next.refreshBrokers().addListener(_ -> poll());
  }

  /** Without cluster IDs, a known preferred bootstrap server means the same cluster. */
  private boolean isSameCluster(UpstreamCluster next) {
    var previousId = Optional.ofNullable(upstream).flatMap(UpstreamCluster::clusterId);
    return (previousId.isPresent() && next.clusterId().isPresent())
        ? previousId.equals(next.clusterId())
        : tracker.addresses().contains(next.brokers().bootstrapServers().getFirst());
  }

  /** Stops probing and removes the results and their metrics. */
  public void stop() {
    upstream = null;
    tracker = new UpstreamHealthTracker();
    publish();
  }

  /** Updates the broker list and starts the probes that are due. Call about once per second. */
  public void poll() {
    var current = upstream;
    if (current == null) {
      return;
    }
    current.refreshBrokers();
    var listed = current.brokers().liveBrokers();
    if (!listed.equals(listedBrokers) || tracker.hasMissingBrokers()) {
      updateBrokers(listed);
    }
    for (var address : addresses) {
      var run =
          probing.contains(address)
              ? null
              : current.prober().nextProbe(address, lastProbes.get(address), PROBE_INTERVAL);
      if (run != null) {
        probing.add(address);
        lastProbes.put(address, run);
        NettyFutures.whenDone(
            run.value(),
            proxy.controlExecutor(),
            () -> onProbeComplete(current, address, run.value()));
      }
    }
  }

  private void updateBrokers(Map<Integer, Endpoint> listed) {
    listedBrokers = listed;
    for (int nodeId : tracker.updateBrokers(listed, proxy.clock().instant())) {
      LOG.atInfo()
          .addKeyValue("virtualCluster", virtualCluster)
          .log("Broker {} is no longer in the cluster's metadata; stopped monitoring it", nodeId);
    }
    addresses = tracker.addresses();
    lastProbes.keySet().retainAll(addresses);
    identifiedNanos.keySet().retainAll(addresses);
    publish();
  }

  private void onProbeComplete(
      UpstreamCluster source, Endpoint address, Future<InetSocketAddress> probe) {
    if (!source.equals(upstream)) {
      return;
    }
    source.prober().adopt(address, probe);
    if (probe.isSuccess() && needsIdentification(source, address)) {
      var admission = source.identify(address);
      NettyFutures.whenDone(
          admission, proxy.controlExecutor(), () -> onIdentified(source, address, admission));
    } else {
      record(source, address, errorOf(probe));
    }
  }

  /**
   * A probe gets a response from any Kafka cluster, and a mistyped pair can easily lead to another
   * cluster or broker. Their IDs can be read only if discovery works.
   */
  private boolean needsIdentification(UpstreamCluster source, Endpoint address) {
    boolean mapped = source.identity().config().addressMappings().find(address).isPresent();
    boolean discoveryWorks = source.isConfirmed() && !source.credentialsRejected();
    var last = identifiedNanos.get(address);
    boolean due = last == null || System.nanoTime() - last > IDENTIFICATION_INTERVAL.toNanos();
    return mapped && discoveryWorks && due;
  }

  private void onIdentified(UpstreamCluster source, Endpoint address, Future<Admission> admission) {
    if (!source.equals(upstream)) {
      return;
    }
    if (admission.getNow() instanceof Admission.Refused(var reason)) {
      record(source, address, Optional.of(reason));
    } else {
      identifiedNanos.put(address, System.nanoTime());
      record(source, address, errorOf(admission));
    }
  }

  private static Optional<String> errorOf(Future<?> attempt) {
    return Optional.ofNullable(attempt.cause()).map(cause -> String.valueOf(cause.getMessage()));
  }

  private void record(UpstreamCluster source, Endpoint address, Optional<String> error) {
    if (!probing.remove(address) || !addresses.contains(address)) {
      return;
    }
    if (error.isPresent()) {
      identifiedNanos.remove(address);
    }
    if (tracker.onProbeComplete(address, error, proxy.clock().instant())) {
      logChange(address, error, source.identity().config().addressMappings());
      if (error.isEmpty()) {
        source.retryAnonymousDiscovery();
      }
    }
    publish();
  }

  private void logChange(Endpoint address, Optional<String> error, AddressMappings mappings) {
    var name =
        tracker.health().brokers().stream()
            .filter(broker -> broker.address().equals(address))
            .findFirst()
            .orElseThrow()
            .displayName(mappings);
    if (error.isPresent()) {
      LOG.atWarn()
          .addKeyValue("virtualCluster", virtualCluster)
          .log("{} is unreachable: {}", name, error.get());
    } else {
      LOG.atInfo().addKeyValue("virtualCluster", virtualCluster).log("{} is reachable again", name);
    }
  }

  private void publish() {
    var snapshot = tracker.health();
    metrics.update(
        snapshot.brokers().stream()
            .filter(broker -> broker.reachable().isPresent())
            .map(
                broker ->
                    new BrokerHealthMetrics.Sample(
                        broker.nodeId(),
                        broker.address().toString(),
                        broker.isReachable(),
                        broker.lastResponse()))
            .toList());
    health = snapshot;
  }
}
