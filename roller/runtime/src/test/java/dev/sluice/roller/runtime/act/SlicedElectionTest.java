// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.act;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Returns leadership to a simulated broker, in virtual time. */
class SlicedElectionTest implements SlicedElection.Kafka {
  private static final Duration WINDOW = Duration.ofSeconds(2);
  private static final Duration OBSERVATION = Duration.ofSeconds(1);
  private static final Duration ROUND_TRIP = Duration.ofMillis(5);

  /** The only partition whose log grows. */
  private static final TopicPartition WRITTEN = new TopicPartition("written", 7);

  private final SliceQueue queue = new SliceQueue();
  private final List<List<TopicPartition>> slices = new ArrayList<>();
  private final Set<TopicPartition> refused = new HashSet<>();
  private final Map<TopicPartition, Instant> ledFrom = new HashMap<>();
  private Duration timePerPartition = Duration.ofMillis(4);
  private Instant busyUntil = Instant.EPOCH;
  private Instant now = Instant.EPOCH;
  private Duration longestStall = Duration.ZERO;
  private boolean reachable = true;

  @Test
  void shouldElectFewPartitionsWithOneRequestAndNoWait() throws Exception {
    runOnce(partitions(SliceQueue.FIRST_SIZE));

    assertThat(slices).hasSize(1);
    assertThat(now).isEqualTo(Instant.EPOCH.plus(ROUND_TRIP));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 10})
  void shouldReturnThousandsInTwoMinutesWithShortStalls(int millisPerPartition) throws Exception {
    timePerPartition = Duration.ofMillis(millisPerPartition);
    List<TopicPartition> all = partitions(4_000);

    while (ledFrom.size() < all.size()) {
      Instant start = now;
      runOnce(all);
      assertThat(Duration.between(start, now)).isLessThanOrEqualTo(WINDOW);
      now = now.plus(OBSERVATION);
    }

    assertThat(now).isBefore(Instant.EPOCH.plusSeconds(120));
    assertThat(longestStall).isLessThanOrEqualTo(Duration.ofMillis(250));
  }

  @Test
  void shouldSizeSlicesBySpeedOfLeader() throws Exception {
    timePerPartition = Duration.ofNanos(1_000);
    runOnce(partitions(4_000));
    assertThat(slices.getLast()).hasSize(SliceQueue.MAX_SIZE);

    timePerPartition = Duration.ofMillis(10);
    runOnce(partitions(4_000));
    assertThat(slices.getLast()).hasSize(SliceQueue.MIN_SIZE);
  }

  @Test
  void shouldElectNothingMoreUntilLeaderAnswersOrIsObserved() throws Exception {
    timePerPartition = Duration.ofHours(1);

    runOnce(partitions(100));

    assertThat(slices).hasSize(1);
    assertThat(now).isBefore(Instant.EPOCH.plus(WINDOW).plusMillis(50));
  }

  @Test
  void shouldElectOneSliceForEachObservationOfUnreachableLeader() throws Exception {
    reachable = false;

    runOnce(partitions(100));
    runOnce(partitions(100));

    assertThat(slices).hasSize(2);
    assertThat(slices.getLast()).doesNotContainAnyElementsOf(slices.getFirst());
  }

  @Test
  void shouldLetRefusedSliceGoLast() throws Exception {
    List<TopicPartition> all = partitions(100);
    refused.addAll(all.subList(0, SliceQueue.FIRST_SIZE));
    runOnce(all);
    assertThat(slices).hasSize(1);
    slices.clear();

    refused.clear();
    runOnce(all);

    List<TopicPartition> order = slices.stream().flatMap(List::stream).toList();
    assertThat(order).hasSameSizeAs(all);
    assertThat(order.subList(all.size() - SliceQueue.FIRST_SIZE, all.size()))
        .hasSameElementsAs(all.subList(0, SliceQueue.FIRST_SIZE));
  }

  @Test
  void shouldReturnIdleTopicsFirstAndCoordinatorsLast() throws Exception {
    List<TopicPartition> all = new ArrayList<>(partitions("__consumer_offsets", 50));
    all.addAll(partitions(WRITTEN.topic(), 50));
    all.addAll(partitions("idle", 50));

    while (ledFrom.size() < all.size()) {
      runOnce(all);
    }

    List<String> order = List.of("idle", WRITTEN.topic(), "__consumer_offsets");
    assertThat(slices.stream().flatMap(List::stream).map(TopicPartition::topic).toList())
        .isSortedAccordingTo(Comparator.comparingInt(order::indexOf));
  }

  /** A broker that passes its earlier checks only now and then gets a new queue each time. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldElectAfterFirstObservation(boolean answers) throws Exception {
    reachable = answers;

    runOnce(partitions(4_000));

    assertThat(slices).isNotEmpty();
  }

  private static List<TopicPartition> partitions(int count) {
    return partitions("t", count);
  }

  private static List<TopicPartition> partitions(String topic, int count) {
    return IntStream.range(0, count).mapToObj(index -> new TopicPartition(topic, index)).toList();
  }

  private void runOnce(List<TopicPartition> all) throws InterruptedException {
    queue.refill(all.stream().filter(partition -> !ledFrom.containsKey(partition)).toList());
    new SlicedElection(queue, this, () -> now, now.plus(WINDOW)).run();
  }

  @Override
  public Set<TopicPartition> elect(List<TopicPartition> partitions, Duration timeout) {
    slices.add(partitions);
    now = now.plus(ROUND_TRIP);
    Set<TopicPartition> elected = new HashSet<>(partitions);
    elected.removeAll(refused);
    busyUntil = busyUntil.isAfter(now) ? busyUntil : now;
    for (TopicPartition partition : elected) {
      busyUntil = busyUntil.plus(timePerPartition);
      ledFrom.put(partition, busyUntil);
    }
    Duration stall = Duration.between(now, busyUntil);
    longestStall = stall.compareTo(longestStall) > 0 ? stall : longestStall;
    return elected;
  }

  @Override
  public Set<TopicPartition> findLed(Collection<TopicPartition> partitions) throws IOException {
    if (!reachable) {
      throw new IOException("connection refused");
    }
    now = now.plus(ROUND_TRIP);
    Set<TopicPartition> led = new HashSet<>(partitions);
    led.removeIf(partition -> ledFrom.getOrDefault(partition, Instant.MAX).isAfter(now));
    return led;
  }

  @Override
  public Map<TopicPartition, Long> logEnds(Collection<TopicPartition> partitions)
      throws IOException {
    if (!reachable) {
      throw new IOException("connection refused");
    }
    now = now.plus(ROUND_TRIP);
    Map<TopicPartition, Long> logEnds = new HashMap<>();
    partitions.forEach(partition -> logEnds.put(partition, 1_000L));
    logEnds.replace(WRITTEN, now.toEpochMilli());
    return logEnds;
  }

  @Override
  public void sleep(Duration duration) {
    now = now.plus(duration);
  }
}
