// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.TreeSet;

/**
 * Chooses the connection to evict: the oldest of the client address with the greatest weight. A
 * flood from some addresses therefore does not displace clients at others. Not thread-safe.
 */
public final class EvictionOrder<T> {

  private record Entry(long weight, long sequence) {}

  private final class Group {
    final SequencedMap<T, Entry> members = new LinkedHashMap<>(2);
    long weight;
  }

  private final Map<T, InetAddress> addresses = new HashMap<>();
  private final Map<InetAddress, Group> groups = new HashMap<>();

  /** The values of {@link #groups}. A group is removed from here while it changes. */
  private final NavigableSet<Group> order =
      new TreeSet<>(
          Comparator.<Group>comparingLong(group -> -group.weight)
              .thenComparingLong(group -> group.members.firstEntry().getValue().sequence()));

  private long totalWeight;
  private long nextSequence;

  /**
   * Adds a connection as the newest, or updates it. It keeps its age unless its address changes.
   */
  public void put(T connection, InetAddress address, long weight) {
    if (!address.equals(addresses.get(connection))) {
      remove(connection);
      addresses.put(connection, address);
    }
    var group = groups.computeIfAbsent(address, _ -> new Group());
    if (!group.members.isEmpty()) {
      order.remove(group);
    }
    var previous = group.members.getOrDefault(connection, new Entry(0, nextSequence++));
    group.members.put(connection, new Entry(weight, previous.sequence()));
    group.weight += weight - previous.weight();
    totalWeight += weight - previous.weight();
    order.add(group);
  }

  /** Removes a connection if it is present. */
  public void remove(T connection) {
    var address = addresses.remove(connection);
    if (address == null) {
      return;
    }
    var group = Objects.requireNonNull(groups.get(address));
    order.remove(group);
    long weight = Objects.requireNonNull(group.members.remove(connection)).weight();
    group.weight -= weight;
    totalWeight -= weight;
    if (group.members.isEmpty()) {
      groups.remove(address);
    } else {
      order.add(group);
    }
  }

  public boolean isEmpty() {
    return addresses.isEmpty();
  }

  long totalWeight() {
    return totalWeight;
  }

  /** Returns the next connection to evict. There must be one. */
  public T first() {
    return order.first().members.firstEntry().getKey();
  }
}
