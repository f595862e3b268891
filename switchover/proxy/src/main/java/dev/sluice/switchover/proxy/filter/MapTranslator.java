package dev.sluice.switchover.proxy.filter;

import dev.sluice.filter.FetchResponsePatch;
import dev.sluice.filter.FetchResponsePatch.TopicPatch;
import dev.sluice.filters.message.TopicIdField;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.SwitchoverMap.Topic;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Translates topic IDs, offsets and leader epochs between clients and the target. Immutable.
 *
 * <p>The {@code mappedNames} parameters are results of {@link TopicNameVerifier#verify}.
 */
final class MapTranslator {

  private final int epochShift;
  private final Map<String, Topic> byName;
  private final Map<Uuid, Topic> byTargetId = new HashMap<>();
  private final Map<Uuid, String> names = new HashMap<>();

  /**
   * Maps each topic's source ID to its target ID, and its target ID to its source ID. A client that
   * names a target ID therefore asks the broker for a topic that does not exist, and gets the error
   * with the ID that it has sent.
   */
  private final Map<Uuid, Uuid> swappedIds = new HashMap<>();

  MapTranslator(SwitchoverMap map) {
    epochShift = map.epochShift();
    byName = new HashMap<>(map.topics());
    byName.forEach((name, topic) -> names.put(topic.targetId(), name));
    for (var topic : byName.values()) {
      byTargetId.put(topic.targetId(), topic);
      swappedIds.put(topic.sourceId(), topic.targetId());
      swappedIds.put(topic.targetId(), topic.sourceId());
    }
  }

  /** Returns the topic names that must be verified before a message is translated. */
  Set<String> namesToVerify(ApiMessage message) {
    var names = new HashSet<String>();
    Translation collector =
        (topicId, name, partition, offset) -> {
          if (topicId.equals(Uuid.ZERO_UUID)
              && delta(topicId, name, partition, offset, Map.of()) != 0) {
            names.add(name);
          }
          return offset;
        };
    collector.applyTo(message);
    return names;
  }

  /**
   * Modifies a request in place. If the client may not describe a topic, so that its name is
   * unverified, the delta is subtracted anyway. The broker can then report the authorization error,
   * and the offset is at worst too low.
   */
  void translateRequest(ApiMessage request, Map<String, Boolean> mappedNames) {
    swapIds(request);
    new Translation() {
      @Override
      public long offset(Uuid topicId, String name, int partition, long offset) {
        long delta = delta(topicId, name, partition, offset, mappedNames);
        if (delta == 0) {
          return offset;
        }
        var topic = topicId.equals(Uuid.ZERO_UUID) ? byName.get(name) : byTargetId.get(topicId);
        return Math.max(Objects.requireNonNull(topic).floor(partition), offset - delta);
      }

      @Override
      public int epoch(int epoch) {
        return epoch < epochShift ? -1 : epoch - epochShift;
      }
    }.applyTo(request);
  }

  /**
   * Modifies a response in place.
   *
   * @throws IllegalStateException if an offset depends on an unverified name
   */
  void translateResponse(ApiMessage response, Map<String, Boolean> mappedNames) {
    new ToClient(mappedNames).applyTo(response);
    swapIds(response);
  }

  /** Returns what {@link #translateResponse} would do to a Fetch response. */
  FetchResponsePatch fetchPatch(Map<String, Boolean> mappedNames) {
    return new ToClient(mappedNames);
  }

  /**
   * Returns the topic's name if the map has this partition, and otherwise null. The topic is given
   * by its ID on the target or, if that ID is zero, by its name.
   */
  @Nullable String findMapped(Uuid topicId, String name, int partition) {
    var mapped = topicId.equals(Uuid.ZERO_UUID) ? name : names.get(topicId);
    var topic = byName.get(mapped);
    return topic != null && partition >= 0 && partition < topic.deltas().size() ? mapped : null;
  }

  /** Returns whether a leader epoch that a client has sent is one of the source's. */
  boolean isSourceEpoch(int epoch) {
    return epoch >= 0 && epoch < epochShift;
  }

  /**
   * Returns the partition's offset delta, or 0 if the offset is a sentinel such as -1. The topic ID
   * is the ID on the target.
   */
  private long delta(
      Uuid topicId, String name, int partition, long offset, Map<String, Boolean> mappedNames) {
    if (offset < 0 || offset == Long.MAX_VALUE) {
      return 0;
    }
    var topic =
        topicId.equals(Uuid.ZERO_UUID) && mappedNames.getOrDefault(name, true)
            ? byName.get(name)
            : byTargetId.get(topicId);
    return topic == null ? 0 : topic.delta(partition);
  }

  private void swapIds(ApiMessage message) {
    TopicIdField.of(message).forEach(field -> field.replace(swappedIds));
    if (message instanceof ConsumerGroupDescribeResponseData description) {
      for (var group : description.groups()) {
        for (var member : group.members()) {
          for (var assignment : List.of(member.assignment(), member.targetAssignment())) {
            assignment.topicPartitions().forEach(topic -> topic.setTopicId(swap(topic.topicId())));
          }
        }
      }
    }
  }

  private Uuid swap(Uuid topicId) {
    return swappedIds.getOrDefault(topicId, topicId);
  }

  private final class ToClient implements Translation, FetchResponsePatch {
    private final Map<String, Boolean> mappedNames;

    ToClient(Map<String, Boolean> mappedNames) {
      this.mappedNames = mappedNames;
    }

    @Override
    public long offset(Uuid topicId, String name, int partition, long offset) {
      long delta = delta(topicId, name, partition, offset, mappedNames);
      if (delta != 0 && topicId.equals(Uuid.ZERO_UUID) && !mappedNames.containsKey(name)) {
        throw new IllegalStateException(
            "Cannot verify the ID of topic " + name + ". Allow the client to describe it.");
      }
      return Math.addExact(offset, delta);
    }

    @Override
    public int epoch(int epoch) {
      return epoch < 0 ? epoch : Math.addExact(epoch, epochShift);
    }

    @Override
    public TopicPatch topic(Uuid targetId, String name) {
      return new TopicPatch() {
        @Override
        public Uuid topicId(Uuid topicId) {
          return swap(topicId);
        }

        @Override
        public long offset(int partition, long offset) {
          return ToClient.this.offset(targetId, name, partition, offset);
        }

        @Override
        public int leaderEpoch(int partition, int epoch) {
          return epoch(epoch);
        }
      };
    }
  }
}
