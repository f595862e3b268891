// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Remembers the errors in a virtual cluster's responses to one API for the last {@link #WINDOW},
 * and decides whether one of them lasts.
 *
 * <p>The window consists of buckets, which {@link #advance} rotates. A response without an error
 * therefore costs only an increment. Thread-safe.
 */
public final class RecentErrors {
  public static final Duration WINDOW = Duration.ofSeconds(30);

  private static final Duration BUCKET_DURATION = Duration.ofSeconds(5);

  /** An error lasts if this many buckets in a row have it, which takes over five seconds. */
  private static final int LASTING_BUCKETS = 3;

  /** The share of the responses from which an error is an outage, as in the alert. */
  private static final int OUTAGE_PERCENT = 10;

  /** Limits the client IDs that one bucket counts for one error. */
  private static final int MAX_CLIENT_IDS = 64;

  /**
   * An error that lasts.
   *
   * @param failed the number of responses in the window that have this error
   * @param total the number of all responses in the window
   * @param clientId the client ID that got more than half of the responses with this error, if any.
   *     It is text that a client has chosen.
   */
  public record Lasting(
      ApiKeys api, KafkaError error, long failed, long total, Optional<String> clientId) {

    public long percent() {
      return 100 * failed / total;
    }

    /**
     * Returns whether Kafka is failing clients. A small share proves nothing, because a moving
     * transaction coordinator causes NOT_ENOUGH_REPLICAS too (ReplicaManager.handleProduceAppend),
     * and one producer with a short timeout causes REQUEST_TIMED_OUT.
     */
    public boolean isOutage() {
      return error.kind() == KafkaError.Kind.CLUSTER && percent() >= OUTAGE_PERCENT;
    }
  }

  /** The responses with one error. */
  private static final class Tally {
    private final Map<String, Long> byClientId = new HashMap<>();
    private long count;
  }

  /**
   * The errors of one interval.
   *
   * @param earlierResponses the number of responses before this bucket
   */
  private record Bucket(Instant start, long earlierResponses, Map<KafkaError, Tally> errors) {}

  private final ApiKeys api;
  private final LongAdder responses = new LongAdder();

  /** Oldest first, and never empty. */
  private final Deque<Bucket> buckets = new ArrayDeque<>();

  RecentErrors(ApiKeys api) {
    this.api = api;
    buckets.add(new Bucket(Instant.EPOCH, 0, new HashMap<>()));
  }

  public void recordSuccess() {
    responses.increment();
  }

  /** Records a response with the most serious of its errors. */
  public synchronized void recordFailure(KafkaError error, String clientId) {
    responses.increment();
    var tally = buckets.getLast().errors().computeIfAbsent(error, _ -> new Tally());
    tally.count++;
    if (tally.byClientId.size() < MAX_CLIENT_IDS || tally.byClientId.containsKey(clientId)) {
      tally.byClientId.merge(clientId, 1L, Long::sum);
    }
  }

  /** Starts a new bucket if one is due, and forgets the oldest. Call about once per second. */
  synchronized void advance(Instant now) {
    // The absolute value keeps the buckets moving after the clock was set back.
    var age = Duration.between(buckets.getLast().start(), now).abs();
    if (age.compareTo(BUCKET_DURATION) < 0) {
      return;
    }
    buckets.add(new Bucket(now, responses.sum(), new HashMap<>()));
    if (buckets.size() > WINDOW.dividedBy(BUCKET_DURATION)) {
      buckets.removeFirst();
    }
  }

  /** Returns each error that lasts. */
  synchronized List<Lasting> findLasting() {
    var counts = new HashMap<KafkaError, Long>();
    for (var bucket : buckets) {
      bucket.errors().forEach((error, tally) -> counts.merge(error, tally.count, Long::sum));
    }
    long total = responses.sum() - buckets.getFirst().earlierResponses();
    var lasting = new ArrayList<Lasting>();
    counts.forEach(
        (error, count) -> {
          if (lasts(error, count, total)) {
            lasting.add(new Lasting(api, error, count, total, findMainClient(error, count)));
          }
        });
    return lasting;
  }

  private boolean lasts(KafkaError error, long count, long total) {
    // During a roll, leaders keep moving for minutes, but most requests reach the right broker.
    if (error.kind() == KafkaError.Kind.STALE_METADATA && 2 * count <= total) {
      return false;
    }
    // The current bucket may have only just begun.
    int skipped = buckets.getLast().errors().containsKey(error) ? 0 : 1;
    var latest = buckets.reversed().stream().skip(skipped).limit(LASTING_BUCKETS);
    return latest.filter(bucket -> bucket.errors().containsKey(error)).count() == LASTING_BUCKETS;
  }

  private Optional<String> findMainClient(KafkaError error, long count) {
    var byClientId = new HashMap<String, Long>();
    for (var bucket : buckets) {
      var tally = bucket.errors().get(error);
      if (tally != null) {
        tally.byClientId.forEach((id, own) -> byClientId.merge(id, own, Long::sum));
      }
    }
    return byClientId.entrySet().stream()
        .filter(client -> 2 * client.getValue() > count && !client.getKey().isEmpty())
        .map(Map.Entry::getKey)
        .findAny();
  }
}
