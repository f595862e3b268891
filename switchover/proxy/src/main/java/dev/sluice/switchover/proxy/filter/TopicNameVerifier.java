package dev.sluice.switchover.proxy.filter;

import dev.sluice.filter.FilterKafkaClient;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Determines whether a topic name in the map still refers to the mapped topic, which may have been
 * deleted and created again. Holds at most one entry for each mapped topic. Thread-safe.
 *
 * <p>A broker's confirmation is valid for {@link #VALIDITY}. A response that shows the topic's
 * deletion or another ID is final, because Kafka never reuses an ID. A name can therefore be
 * misjudged only until {@link #VALIDITY} after every broker has learned of the deletion.
 */
final class TopicNameVerifier {

  static final Duration VALIDITY = Duration.ofSeconds(1);

  /** The first Metadata version with topic IDs. */
  private static final short METADATA_VERSION = 10;

  private final Map<String, Uuid> targetIds = new HashMap<>();
  private final LongSupplier nanoClock;

  /** For each topic name, the start time of the last lookup that confirmed the topic's ID. */
  private final Map<String, Long> confirmedNanos = new ConcurrentHashMap<>();

  private final Set<String> deleted = ConcurrentHashMap.newKeySet();

  TopicNameVerifier(SwitchoverMap map, LongSupplier nanoClock) {
    map.topics().forEach((name, topic) -> targetIds.put(name, topic.targetId()));
    this.nanoClock = nanoClock;
  }

  /**
   * Returns whether each name refers to its mapped topic, and queries the broker if necessary. A
   * name that the client may not describe is absent from the result.
   */
  CompletionStage<Map<String, Boolean>> verify(Set<String> names, FilterKafkaClient broker) {
    if (names.isEmpty()) {
      return CompletableFuture.completedFuture(Map.of());
    }
    long nowNanos = nanoClock.getAsLong();
    var mapped = new HashMap<String, Boolean>();
    var unknown = new ArrayList<MetadataRequestTopic>();
    for (var name : names) {
      var confirmed = confirmedNanos.get(name);
      if (deleted.contains(name)) {
        mapped.put(name, false);
      } else if (confirmed != null && nowNanos - confirmed < VALIDITY.toNanos()) {
        mapped.put(name, true);
      } else {
        unknown.add(new MetadataRequestTopic().setName(name));
      }
    }
    if (unknown.isEmpty()) {
      return CompletableFuture.completedFuture(mapped);
    }
    var request = new MetadataRequestData().setAllowAutoTopicCreation(false).setTopics(unknown);
    return broker
        .send(request, METADATA_VERSION)
        .thenApply(
            response -> {
              observe(response);
              for (var topic : ((MetadataResponseData) response).topics()) {
                if (topic.topicId().equals(targetIds.get(topic.name()))) {
                  confirmedNanos.put(topic.name(), nowNanos);
                  mapped.put(topic.name(), true);
                } else if (deleted.contains(topic.name())
                    || topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
                  mapped.put(topic.name(), false);
                }
              }
              return mapped;
            });
  }

  /** Learns of deletions from a broker's response, before its IDs are translated. */
  void observe(ApiMessage response) {
    if (response instanceof MetadataResponseData metadata) {
      for (var topic : metadata.topics()) {
        var id = topic.topicId();
        if (isResultForMappedName(topic.name(), topic.errorCode())
            && !id.equals(Uuid.ZERO_UUID)
            && !id.equals(targetIds.get(topic.name()))) {
          deleted.add(topic.name());
        }
      }
    } else if (response instanceof DeleteTopicsResponseData deletion) {
      for (var topic : deletion.responses()) {
        if (isResultForMappedName(topic.name(), topic.errorCode())) {
          deleted.add(topic.name());
        }
      }
    }
  }

  /** Ignores errors, because an error can echo a topic name and ID that the client chose. */
  private boolean isResultForMappedName(String name, short errorCode) {
    return errorCode == Errors.NONE.code() && targetIds.containsKey(name);
  }
}
