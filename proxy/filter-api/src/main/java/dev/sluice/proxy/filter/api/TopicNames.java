// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the names of the topics that a message identifies only by ID.
 *
 * <p>From version 13, Produce and Fetch carry topic IDs, and their topic names are empty. The same
 * is true for ShareFetch and for recent versions of OffsetCommit. A filter that only compares names
 * therefore never matches the requests of a current client.
 *
 * <p>Kafka never renames a topic or reuses an ID, so a name is cached. An unknown ID is not cached,
 * because the broker may not know a new topic yet. Keep one instance in each filter. Thread-safe.
 */
public final class TopicNames {
  private static final int MAX_IDS_PER_REQUEST = 100;
  private static final int MAX_CACHED_NAMES = 100_000;

  /** The first Metadata version in which brokers look topics up by ID. */
  private static final short METADATA_VERSION = 12;

  private final Predicate<String> isVisible;
  private final Map<Uuid, String> cache = new ConcurrentHashMap<>();

  /** Creates a lookup for all topics. */
  public TopicNames() {
    this(_ -> true);
  }

  /** Creates a lookup that treats a topic as unknown unless its name satisfies the predicate. */
  public TopicNames(Predicate<String> isVisible) {
    this.isVisible = isVisible;
  }

  /**
   * Returns the names by ID. For IDs that are not cached, it asks {@link FilterContext#upstream()},
   * so it works on SASL clusters, and returns the names as this filter sees them in other requests.
   *
   * <p>An ID is missing from the result if the broker does not know the topic, or does not describe
   * it to this client. A filter that enforces a rule must not forward such a topic, because the
   * broker may know it a moment later. Respond with {@code UNKNOWN_TOPIC_ID}, which clients retry.
   *
   * <p>All clients share the cache, so a result does not prove that this client may see the topic.
   *
   * @param ids the topic IDs. {@link Uuid#ZERO_UUID}, which versions without IDs have, is ignored.
   */
  public CompletionStage<Map<Uuid, String>> lookUp(FilterContext context, Collection<Uuid> ids) {
    var names = new HashMap<Uuid, String>();
    var unknown = new ArrayList<MetadataRequestTopic>();
    for (var id : ids) {
      var name = cache.get(id);
      if (name != null) {
        names.put(id, name);
      } else if (!id.equals(Uuid.ZERO_UUID)) {
        unknown.add(new MetadataRequestTopic().setTopicId(id));
      }
    }
    CompletionStage<?> done = CompletableFuture.completedFuture(names);
    for (int from = 0; from < unknown.size(); from += MAX_IDS_PER_REQUEST) {
      var topics = unknown.subList(from, Math.min(unknown.size(), from + MAX_IDS_PER_REQUEST));
      var request = new MetadataRequestData().setAllowAutoTopicCreation(false).setTopics(topics);
      done =
          done.thenCompose(_ -> context.upstream().send(request, METADATA_VERSION))
              .thenAccept(response -> names.putAll(update((MetadataResponseData) response)));
    }
    return done.thenApply(_ -> names);
  }

  /** Returns a name if it is cached, or else null. An {@link InlineFilter} can call this method. */
  public @Nullable String cachedName(Uuid id) {
    return cache.get(id);
  }

  /** Caches and returns the names in a Metadata response, which saves a later lookup. */
  public Map<Uuid, String> update(MetadataResponseData metadata) {
    var names = new HashMap<Uuid, String>();
    for (var topic : metadata.topics()) {
      // An error response can echo a name and an ID that the client chose.
      boolean confirmed = topic.errorCode() == Errors.NONE.code();
      boolean hasIdAndName = !topic.topicId().equals(Uuid.ZERO_UUID) && topic.name() != null;
      if (confirmed && hasIdAndName && isVisible.test(topic.name())) {
        names.put(topic.topicId(), topic.name());
      }
    }
    if (cache.size() > MAX_CACHED_NAMES) {
      cache.clear(); // Nothing else removes deleted topics.
    }
    cache.putAll(names);
    return names;
  }
}
