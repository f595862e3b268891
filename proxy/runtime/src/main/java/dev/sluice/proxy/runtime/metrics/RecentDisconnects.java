// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Remembers a virtual cluster's refusals and abnormal disconnects of the last {@link #WINDOW}, with
 * the addresses that each cause has affected most.
 *
 * <p>The memory is bounded: each cause has one bucket for each minute, and a bucket counts the
 * {@value #MAX_COUNTED_ADDRESSES} latest addresses, with details for the {@value
 * #MAX_TRACKED_ADDRESSES} most frequent. A bucket expires as a whole, so a disconnect is forgotten
 * up to a minute early. Thread-safe.
 */
public final class RecentDisconnects {
  public static final Duration WINDOW = Duration.ofMinutes(5);

  static final int MAX_COUNTED_ADDRESSES = 4096;
  static final int MAX_TRACKED_ADDRESSES = 16;
  static final int MAX_DETAIL_LENGTH = 300;
  private static final int MAX_REPORTED_ADDRESSES = 3;
  private static final Duration BUCKET_DURATION = Duration.ofMinutes(1);

  /**
   * The recent disconnects that have one cause.
   *
   * @param addresses the addresses with the most disconnects, in descending order
   * @param incomplete whether so many addresses were affected that their counts are lower bounds,
   *     and an address with more disconnects may be missing
   */
  public record Summary(
      DisconnectCause cause,
      long count,
      Instant lastAt,
      List<AddressCount> addresses,
      boolean incomplete) {}

  /**
   * The disconnects of one client address. The strings can contain text that a client has chosen.
   *
   * @param clientId the client ID of the latest connection, or an empty string if it sent none
   * @param detail why the latest connection was closed, or an empty string if the cause says it all
   * @param earlierDetail the latest detail that differs, or an empty string. Several clients can
   *     share an address, and one must not hide the other's problem.
   */
  public record AddressCount(
      InetAddress address, long count, String clientId, String detail, String earlierDetail) {
    private AddressCount withCount(long newCount) {
      return new AddressCount(address, newCount, clientId, detail, earlierDetail);
    }

    private static AddressCount merge(AddressCount earlier, AddressCount later) {
      var different = later.earlierDetail;
      if (different.isEmpty()) {
        different = earlier.detail.equals(later.detail) ? earlier.earlierDetail : earlier.detail;
      }
      return new AddressCount(
          later.address, earlier.count + later.count, later.clientId, later.detail, different);
    }
  }

  private static final class Bucket {
    private final Instant start;
    private final Map<InetAddress, AddressCount> addresses = new HashMap<>();
    private final SequencedMap<InetAddress, Long> counts = new LinkedHashMap<>();
    private long count;
    private boolean incomplete;
    private Instant lastAt;

    Bucket(Instant start) {
      this.start = start;
      this.lastAt = start;
    }

    void add(AddressCount disconnect, Instant now) {
      count++;
      lastAt = now;
      var address = disconnect.address();
      long addressCount = counts.getOrDefault(address, 0L) + 1;
      counts.putLast(address, addressCount);
      if (counts.size() > MAX_COUNTED_ADDRESSES) {
        counts.pollFirstEntry();
      }
      if (addresses.containsKey(address)) {
        addresses.merge(address, disconnect, AddressCount::merge);
        return;
      }
      addresses.put(address, disconnect.withCount(addressCount));
      if (addresses.size() > MAX_TRACKED_ADDRESSES) {
        incomplete = true;
        var rarest =
            Collections.min(addresses.values(), Comparator.comparingLong(AddressCount::count));
        addresses.remove(rarest.address());
      }
    }

    boolean hasExpired(Instant now) {
      return !now.isBefore(start.plus(WINDOW));
    }
  }

  /** The buckets of each cause, oldest first. */
  private final Map<DisconnectCause, Deque<Bucket>> buckets = new EnumMap<>(DisconnectCause.class);

  /**
   * Records a closed connection, unless its cause {@linkplain DisconnectCause#isRoutine is
   * routine}.
   */
  public void record(
      DisconnectCause cause, InetAddress address, String clientId, String detail, Instant now) {
    if (cause.isRoutine()) {
      return;
    }
    var shortDetail =
        detail.length() > MAX_DETAIL_LENGTH
            ? detail.substring(0, MAX_DETAIL_LENGTH) + "..."
            : detail;
    add(cause, new AddressCount(address, 1, clientId, shortDetail, ""), now);
  }

  private synchronized void add(DisconnectCause cause, AddressCount disconnect, Instant now) {
    var ofCause = buckets.computeIfAbsent(cause, _ -> new ArrayDeque<>());
    ofCause.removeIf(bucket -> bucket.hasExpired(now));
    if (ofCause.isEmpty() || !now.isBefore(ofCause.getLast().start.plus(BUCKET_DURATION))) {
      ofCause.add(new Bucket(now));
    }
    ofCause.getLast().add(disconnect, now);
  }

  /** Returns the causes that have occurred within the window, the most frequent first. */
  public synchronized List<Summary> summarize(Instant now) {
    var summaries = new ArrayList<Summary>();
    for (var entry : buckets.entrySet()) {
      var recent = entry.getValue().stream().filter(bucket -> !bucket.hasExpired(now)).toList();
      if (!recent.isEmpty()) {
        summaries.add(summarize(entry.getKey(), recent));
      }
    }
    summaries.sort(Comparator.comparingLong(Summary::count).reversed());
    return summaries;
  }

  private static Summary summarize(DisconnectCause cause, List<Bucket> recent) {
    long count = 0;
    var addresses = new HashMap<InetAddress, AddressCount>();
    for (var bucket : recent) {
      count += bucket.count;
      bucket.addresses.forEach(
          (address, tracked) -> addresses.merge(address, tracked, AddressCount::merge));
    }
    var mostAffected =
        addresses.values().stream()
            .sorted(Comparator.comparingLong(AddressCount::count).reversed())
            .limit(MAX_REPORTED_ADDRESSES)
            .toList();
    boolean incomplete = recent.stream().anyMatch(bucket -> bucket.incomplete);
    return new Summary(cause, count, recent.getLast().lastAt, mostAffected, incomplete);
  }
}
