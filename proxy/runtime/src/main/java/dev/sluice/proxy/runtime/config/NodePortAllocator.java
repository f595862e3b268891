// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Assigns the ports of a fixed range to brokers as they become known.
 *
 * <p>Clients keep using a broker's port after the proxy has restarted, so a new process must not
 * give that port to another broker. Each broker therefore has a sequence of candidate ports that
 * depends only on its ID, starting with the ID modulo the number of ports. It gets the first one
 * that no other broker has tried. A port that two brokers have tried goes to neither of them,
 * because either may have had it before the other joined.
 *
 * <p>A broker keeps its port until it has left the cluster and another broker needs it.
 *
 * <p>Thread-safe. Reads take no lock.
 */
public final class NodePortAllocator {

  /** Twice the default {@code metadata.max.age.ms}, so that clients have forgotten the broker. */
  public static final Duration REUSE_DELAY = Duration.ofMinutes(10);

  private static final int MAX_CANDIDATES = 4;
  private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

  /**
   * A newly assigned port.
   *
   * @param stable false if no candidate was available, so that a new process may give this port to
   *     another broker
   */
  public record Assignment(int nodeId, int port, boolean stable) {}

  private final int firstPort;
  private final int portCount;
  private final Map<Integer, Long> lastSeenNanos = new HashMap<>();

  /** Immutable; replaced on each assignment. */
  private volatile Map<Integer, Integer> portsByNodeId;

  /**
   * Creates an allocator.
   *
   * @param previousNodeIdsByPort earlier assignments, which are kept if they are within the range
   */
  NodePortAllocator(int firstPort, int portCount, Map<Integer, Integer> previousNodeIdsByPort) {
    this.firstPort = firstPort;
    this.portCount = portCount;
    var kept = new HashMap<Integer, Integer>();
    ports()
        .filter(previousNodeIdsByPort::containsKey)
        .forEach(port -> kept.putIfAbsent(previousNodeIdsByPort.get(port), port));
    this.portsByNodeId = Map.copyOf(kept);
  }

  IntStream ports() {
    return IntStream.range(firstPort, firstPort + portCount);
  }

  boolean hasRange(int otherFirstPort, int otherPortCount) {
    return firstPort == otherFirstPort && portCount == otherPortCount;
  }

  /** Returns an immutable snapshot. */
  Map<Integer, Integer> portsByNodeId() {
    return portsByNodeId;
  }

  /**
   * Assigns a port to each broker that has none, as far as ports are available.
   *
   * @param complete whether these are all live brokers, so that the others' ports may be reused
   */
  synchronized List<Assignment> assign(
      Collection<Integer> nodeIds, boolean complete, long nowNanos) {
    var assigned = new ArrayList<Assignment>();
    var waiting = new TreeSet<>(nodeIds);
    waiting.removeAll(portsByNodeId.keySet());
    for (int nodeId : nodeIds) {
      if (!waiting.contains(nodeId)) {
        lastSeenNanos.put(nodeId, nowNanos);
      }
    }
    // An inherited broker may never be seen again, so its delay starts now.
    portsByNodeId.keySet().forEach(nodeId -> lastSeenNanos.putIfAbsent(nodeId, nowNanos));
    if (waiting.isEmpty()) {
      return assigned;
    }
    var ports = new HashMap<>(portsByNodeId);
    while (complete && ports.size() + waiting.size() > portCount) {
      var departed = longestAbsent(nowNanos);
      if (departed.isEmpty()) {
        break;
      }
      ports.remove(departed.get());
      lastSeenNanos.remove(departed.get());
    }
    var known = new HashSet<>(ports.keySet());
    known.addAll(waiting);
    var uncontested = uncontestedPorts(known);
    for (int nodeId : waiting) {
      var port = uncontested.get(nodeId);
      if (port != null && !ports.containsValue(port)) {
        ports.put(nodeId, port);
        assigned.add(new Assignment(nodeId, port, true));
      }
    }
    for (int nodeId : waiting) {
      if (!ports.containsKey(nodeId) && ports.size() < portCount) {
        int port = fallbackPort(nodeId, known, Set.copyOf(ports.values()));
        ports.put(nodeId, port);
        assigned.add(new Assignment(nodeId, port, false));
      }
    }
    assigned.forEach(assignment -> lastSeenNanos.put(assignment.nodeId(), nowNanos));
    portsByNodeId = Map.copyOf(ports);
    return assigned;
  }

  private Optional<Integer> longestAbsent(long nowNanos) {
    return lastSeenNanos.entrySet().stream()
        .filter(seen -> nowNanos - seen.getValue() >= REUSE_DELAY.toNanos())
        .max(Comparator.comparingLong(seen -> nowNanos - seen.getValue()))
        .map(Map.Entry::getKey);
  }

  /**
   * Returns each broker's first candidate that no other broker has tried. More brokers only ever
   * try more candidates, so a port never passes from one broker to another when the set grows or
   * shrinks.
   */
  private Map<Integer, Integer> uncontestedPorts(Set<Integer> nodeIds) {
    var attempts = new HashMap<Integer, Integer>();
    nodeIds.forEach(nodeId -> attempts.put(nodeId, 0));
    var firstToTry = new HashMap<Integer, Integer>();
    var contested = new HashSet<Integer>();
    var result = new HashMap<Integer, Integer>();
    do {
      result.clear();
      attempts.forEach(
          (nodeId, attempt) -> {
            int port = candidate(nodeId, attempt);
            result.put(nodeId, port);
            if (!firstToTry.computeIfAbsent(port, _ -> nodeId).equals(nodeId)) {
              contested.add(port);
            }
          });
      result.values().removeIf(contested::contains);
      attempts.replaceAll((nodeId, attempt) -> result.containsKey(nodeId) ? attempt : attempt + 1);
      attempts.values().removeIf(attempt -> attempt == MAX_CANDIDATES);
    } while (result.size() < attempts.size());
    return result;
  }

  /** Returns the free port that another broker is least likely to have had before. */
  private int fallbackPort(int nodeId, Set<Integer> known, Set<Integer> taken) {
    var claims = new HashMap<Integer, Integer>();
    known.forEach(
        other -> claims.merge(candidate(other, 0), other == nodeId ? -1 : 2, Integer::sum));
    return ports()
        .boxed()
        .filter(port -> !taken.contains(port))
        .min(Comparator.comparing(port -> claims.getOrDefault(port, 0)))
        .orElseThrow();
  }

  /** Must not change between releases, because clients keep their ports across an upgrade. */
  private int candidate(int nodeId, int attempt) {
    if (attempt == 0) {
      return firstPort + nodeId % portCount;
    }
    long hash = ((long) nodeId * MAX_CANDIDATES + attempt) * GOLDEN_RATIO;
    hash = (hash ^ (hash >>> Integer.SIZE)) * GOLDEN_RATIO;
    return firstPort + (int) ((hash >>> Integer.SIZE) % portCount);
  }
}
