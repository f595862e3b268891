// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.act;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns leadership to one broker between two observations. It elects a slice, waits until the
 * broker answers for those partitions, pauses, and elects the next slice.
 *
 * @param deadline when the next observation is due
 */
record SlicedElection(SliceQueue slices, Kafka kafka, InstantSource clock, Instant deadline) {
  /** Lets the followers and clients of one slice find the new leader before the next slice. */
  static final Duration PAUSE = Duration.ofMillis(100);

  /** An election that Sluice has stopped waiting for can still take effect. */
  private static final Duration MIN_ELECTION_TIMEOUT = Duration.ofSeconds(1);

  /** A topic counts as idle if it gets no write in this time. */
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);
  private static final Logger LOG = LoggerFactory.getLogger(SlicedElection.class);

  /** The requests and waits of an election. */
  interface Kafka {
    /** Returns the partitions that the controller has given to their preferred leader in time. */
    Set<TopicPartition> elect(List<TopicPartition> partitions, Duration timeout)
        throws InterruptedException;

    /** Returns the partitions for which the broker answers as their leader. */
    Set<TopicPartition> findLed(Collection<TopicPartition> partitions) throws IOException;

    /** Returns the log end offsets of the broker's replicas. */
    Map<TopicPartition, Long> logEnds(Collection<TopicPartition> partitions) throws IOException;

    void sleep(Duration duration) throws InterruptedException;
  }

  /** Elects slices until the deadline, or until one fails completely or gets no answer. */
  void run() throws InterruptedException {
    if (slices.needsLogEnds()) {
      sampleLogEnds();
      if (!timeLeft().isPositive()) {
        return;
      }
    }
    while (!slices.isEmpty() && electSlice() && timeLeft().compareTo(timeForAnotherSlice()) > 0) {
      kafka.sleep(PAUSE);
    }
  }

  private void sampleLogEnds() throws InterruptedException {
    try {
      Map<TopicPartition, Long> earlier = kafka.logEnds(slices.partitions());
      kafka.sleep(SAMPLE_INTERVAL);
      slices.onLogEnds(earlier, kafka.logEnds(slices.partitions()));
    } catch (IOException e) {
      LOG.debug("Cannot read the broker's offsets to find the topics with writes", e);
      slices.onLogEnds(Map.of(), Map.of());
    }
  }

  private static Duration timeForAnotherSlice() {
    return PAUSE.plus(SliceQueue.TARGET_TIME.multipliedBy(2));
  }

  /** Returns whether another slice may follow. */
  private boolean electSlice() throws InterruptedException {
    List<TopicPartition> slice = slices.nextSlice();
    Set<TopicPartition> elected =
        kafka.elect(slice, Collections.max(List.of(timeLeft(), MIN_ELECTION_TIMEOUT)));
    Set<TopicPartition> refused = new HashSet<>(slice);
    refused.removeAll(elected);
    if (!refused.isEmpty()) {
      slices.onFailed(refused);
    }
    if (elected.isEmpty() || slices.isEmpty()) {
      return false;
    }

    Instant electedAt = clock.instant();
    if (!awaitAnswers(elected)) {
      slices.onFailed(elected);
      return false;
    }
    Duration time = Duration.between(electedAt, clock.instant());
    LOG.debug("The new leader took over {} partitions in {} ms", elected.size(), time.toMillis());
    slices.onAnswered(elected.size(), time);
    return true;
  }

  private boolean awaitAnswers(Set<TopicPartition> partitions) throws InterruptedException {
    Set<TopicPartition> unanswered = new HashSet<>(partitions);
    try {
      while (timeLeft().isPositive()) {
        unanswered.removeAll(kafka.findLed(unanswered));
        if (unanswered.isEmpty()) {
          return true;
        }
        kafka.sleep(POLL_INTERVAL);
      }
      LOG.debug("The new leader does not answer for {} partitions yet", unanswered.size());
    } catch (IOException e) {
      LOG.debug("Cannot ask the new leader for its partitions", e);
    }
    return false;
  }

  private Duration timeLeft() {
    return Duration.between(clock.instant(), deadline);
  }
}
