// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.act;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * Divides the partitions whose leadership returns to one broker into slices.
 *
 * <p>A new leader syncs a file for each partition of an election, one after another
 * (ReplicaManager.applyLocalLeadersDelta), while the clients of all those partitions wait. A slice
 * therefore has about as many partitions as the broker takes over in {@link #TARGET_TIME}.
 *
 * <p>Topics that seem idle go first, because a broker that has just started is slowest with its
 * first slices. The coordinators' topics go last, because groups and transactions wait for them.
 *
 * <p>Does no I/O. Not thread-safe.
 */
final class SliceQueue {
  static final Duration TARGET_TIME = Duration.ofMillis(100);
  static final int FIRST_SIZE = 25;

  /** Keeps a slow broker, or one that is far from Sluice, from taking many minutes. */
  static final int MIN_SIZE = 20;

  /** Bounds the pause if the broker's disk suddenly slows down. */
  static final int MAX_SIZE = 50;

  /** Finding the topics with writes takes a second, which a few slices do not repay. */
  private static final int MAX_UNSAMPLED_PARTITIONS = 100;

  /** The order in which the topics return. */
  private enum TopicUse {
    IDLE,
    WRITTEN,
    COORDINATOR
  }

  private final Deque<TopicPartition> queue = new ArrayDeque<>();

  /** The partitions whose election has failed, the latest failure last. */
  private final Set<TopicPartition> postponed = new LinkedHashSet<>();

  private final Set<String> writtenTopics = new HashSet<>();
  private boolean sampled;
  private int size = FIRST_SIZE;

  /** Replaces the queue with the partitions that a new observation shows under other leaders. */
  void refill(List<TopicPartition> waiting) {
    postponed.retainAll(new HashSet<>(waiting));
    queue.clear();
    waiting.stream()
        .filter(partition -> !postponed.contains(partition))
        .sorted(Comparator.comparing(this::useOf))
        .forEachOrdered(queue::add);
    queue.addAll(postponed);
  }

  private TopicUse useOf(TopicPartition partition) {
    if (Topic.isInternal(partition.topic())) {
      return TopicUse.COORDINATOR;
    }
    return writtenTopics.contains(partition.topic()) ? TopicUse.WRITTEN : TopicUse.IDLE;
  }

  /** Returns whether the order of the slices still depends on a call of {@link #onLogEnds}. */
  boolean needsLogEnds() {
    return !sampled && queue.size() > MAX_UNSAMPLED_PARTITIONS;
  }

  /** Takes two samples of the broker's log end offsets. A topic has writes if an offset grew. */
  void onLogEnds(Map<TopicPartition, Long> earlier, Map<TopicPartition, Long> later) {
    sampled = true;
    later.forEach(
        (partition, logEnd) -> {
          if (logEnd > earlier.getOrDefault(partition, logEnd)) {
            writtenTopics.add(partition.topic());
          }
        });
    refill(partitions());
  }

  List<TopicPartition> partitions() {
    return List.copyOf(queue);
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  boolean hasSeveralSlices() {
    return queue.size() > size;
  }

  List<TopicPartition> nextSlice() {
    List<TopicPartition> slice = new ArrayList<>();
    while (slice.size() < size && !queue.isEmpty()) {
      slice.add(queue.remove());
    }
    return slice;
  }

  /** Takes the time from an election until the broker answered for all of its partitions. */
  void onAnswered(int partitions, Duration time) {
    long fitting = partitions * TARGET_TIME.toNanos() / Math.max(1, time.toNanos());
    size = Math.clamp(fitting, MIN_SIZE, Math.min(2 * size, MAX_SIZE));
  }

  /** Lets the partitions go last, so that they hold up no others. */
  void onFailed(Collection<TopicPartition> partitions) {
    partitions.forEach(postponed::remove);
    postponed.addAll(partitions);
    size = MIN_SIZE;
  }
}
