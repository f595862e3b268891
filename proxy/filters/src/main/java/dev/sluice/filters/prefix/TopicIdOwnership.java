package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterKafkaClient;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Determines which topic IDs belong to a tenant. Thread-safe.
 *
 * <p>Kafka never renames a topic or reuses an ID, so a positive result is cached. A negative result
 * is not cached, because the broker may not know a new topic yet.
 */
final class TopicIdOwnership {
  private static final int MAX_IDS_PER_LOOKUP = 100;

  /** The first Metadata version in which brokers look topics up by ID. */
  private static final short METADATA_VERSION = 12;

  private final TenantPrefix prefix;
  private final OwnedIdCache<Uuid> cache = new OwnedIdCache<>(System::nanoTime);

  TopicIdOwnership(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  /** Returns whether the tenant is known to own the ID, without querying the broker. */
  boolean isCached(Uuid id) {
    return cache.contains(id);
  }

  /** Returns the IDs that the tenant owns, and queries the broker for those that are not cached. */
  CompletionStage<Set<Uuid>> findOwned(Set<Uuid> ids, FilterKafkaClient broker) {
    var owned = new HashSet<Uuid>();
    var unknown = new ArrayList<MetadataRequestData.MetadataRequestTopic>();
    for (var id : ids) {
      if (cache.contains(id)) {
        owned.add(id);
      } else {
        unknown.add(new MetadataRequestData.MetadataRequestTopic().setTopicId(id));
      }
    }
    CompletionStage<Set<Uuid>> result = CompletableFuture.completedFuture(owned);
    for (int from = 0; from < unknown.size(); from += MAX_IDS_PER_LOOKUP) {
      var request =
          new MetadataRequestData()
              .setAllowAutoTopicCreation(false)
              .setTopics(
                  unknown.subList(from, Math.min(unknown.size(), from + MAX_IDS_PER_LOOKUP)));
      result =
          result
              .thenCompose(_ -> broker.send(request, METADATA_VERSION))
              .thenApply(
                  response -> {
                    owned.addAll(update((MetadataResponseData) response));
                    return owned;
                  });
    }
    return result;
  }

  /** Caches and returns the tenant's topic IDs in a broker's response. */
  List<Uuid> update(MetadataResponseData metadata) {
    var owned = new ArrayList<Uuid>();
    for (var topic : metadata.topics()) {
      // An error response can echo a name and an ID that the client chose.
      if (topic.errorCode() == Errors.NONE.code() && prefix.owns(topic.name())) {
        cache.add(topic.topicId());
        owned.add(topic.topicId());
      }
    }
    return owned;
  }
}
