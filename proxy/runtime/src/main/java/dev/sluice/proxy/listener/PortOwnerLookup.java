package dev.sluice.proxy.listener;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the virtual cluster or process that owns a port. Scans run one at a time on a separate
 * thread, and queries that arrive meanwhile share the next scan. Thread-safe.
 */
public final class PortOwnerLookup {

  /** Bounds the scan on hosts with many open files. */
  private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(5);

  private record Query(
      Collection<Integer> ports, CompletableFuture<SortedMap<Integer, String>> result) {}

  private final Map<InetSocketAddress, String> virtualClustersByAddress = new ConcurrentHashMap<>();
  private List<Query> pendingQueries = new ArrayList<>();
  private boolean scanning;

  void register(InetSocketAddress address, String virtualCluster) {
    virtualClustersByAddress.put(address, virtualCluster);
  }

  void unregister(InetSocketAddress address, String virtualCluster) {
    virtualClustersByAddress.remove(address, virtualCluster);
  }

  /** Returns descriptions of the owners that can be determined. Completes on another thread. */
  CompletionStage<SortedMap<Integer, String>> findOwners(Collection<Integer> ports) {
    var query = new Query(List.copyOf(ports), new CompletableFuture<>());
    synchronized (this) {
      pendingQueries.add(query);
      if (!scanning) {
        scanning = true;
        Thread.ofVirtual().name("port-owner-lookup").start(this::processQueries);
      }
    }
    return query.result();
  }

  private void processQueries() {
    for (var batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
      var unknownPorts = new TreeSet<Integer>();
      batch.forEach(query -> unknownPorts.addAll(query.ports()));
      var owners = localOwners();
      unknownPorts.removeAll(owners.keySet());
      if (!unknownPorts.isEmpty()) {
        owners.putAll(ListeningProcessFinder.findOwners(unknownPorts, SCAN_TIMEOUT));
      }
      batch.forEach(query -> query.result().complete(owners));
    }
  }

  private synchronized List<Query> nextBatch() {
    var batch = pendingQueries;
    pendingQueries = new ArrayList<>();
    scanning = !batch.isEmpty();
    return batch;
  }

  private SortedMap<Integer, String> localOwners() {
    var owners = new TreeMap<Integer, String>();
    virtualClustersByAddress.forEach(
        (address, name) -> owners.put(address.getPort(), "virtual cluster " + name));
    return owners;
  }
}
