package dev.sluice.proxy;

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
final class PortOwnerLookup {

  /** Bounds the scan on hosts with many open files. */
  private static final Duration LOOK_LIMIT = Duration.ofSeconds(5);

  private record Asked(
      Collection<Integer> ports, CompletableFuture<SortedMap<Integer, String>> answer) {}

  private final Map<InetSocketAddress, String> ours = new ConcurrentHashMap<>();
  private List<Asked> waiting = new ArrayList<>();
  private boolean looking;

  void listens(InetSocketAddress at, String virtualCluster) {
    ours.put(at, virtualCluster);
  }

  void listensNoMore(InetSocketAddress at, String virtualCluster) {
    ours.remove(at, virtualCluster);
  }

  /** Returns descriptions of the owners that can be determined. Completes on another thread. */
  CompletionStage<SortedMap<Integer, String>> of(Collection<Integer> ports) {
    var asked = new Asked(List.copyOf(ports), new CompletableFuture<>());
    synchronized (this) {
      waiting.add(asked);
      if (!looking) {
        looking = true;
        Thread.ofVirtual().name("port-holders").start(this::lookOnAndOn);
      }
    }
    return asked.answer();
  }

  private void lookOnAndOn() {
    for (var round = next(); !round.isEmpty(); round = next()) {
      var unknown = new TreeSet<Integer>();
      round.forEach(asked -> unknown.addAll(asked.ports()));
      var known = ours();
      unknown.removeAll(known.keySet());
      if (!unknown.isEmpty()) {
        known.putAll(ProcNetTcpReader.of(unknown, LOOK_LIMIT));
      }
      round.forEach(asked -> asked.answer().complete(known));
    }
  }

  private synchronized List<Asked> next() {
    var round = waiting;
    waiting = new ArrayList<>();
    looking = !round.isEmpty();
    return round;
  }

  private SortedMap<Integer, String> ours() {
    var known = new TreeMap<Integer, String>();
    ours.forEach((at, name) -> known.put(at.getPort(), "virtual cluster " + name));
    return known;
  }
}
