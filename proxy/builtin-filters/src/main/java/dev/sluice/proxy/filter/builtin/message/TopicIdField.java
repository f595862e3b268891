// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.message;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** An array in a message whose elements carry a topic ID and possibly the topic's name. */
public record TopicIdField<T>(
    Collection<T> topics,
    Function<T, Uuid> getId,
    BiConsumer<T, Uuid> setId,
    Function<T, @Nullable String> getName) {

  /**
   * Returns a message's topic ID fields. Group descriptions are omitted, because they also name
   * each topic. The filters' coverage tests check this against Kafka's specifications.
   */
  public static List<TopicIdField<?>> of(ApiMessage message) {
    return switch (message) {
      case ProduceRequestData m ->
          List.of(field(m.topicData(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case FetchRequestData m ->
          List.of(
              field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id)),
              field(m.forgottenTopicsData(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case MetadataRequestData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case DeleteTopicsRequestData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case OffsetCommitRequestData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case OffsetFetchRequestData m ->
          m.groups().stream()
              .<TopicIdField<?>>map(
                  group -> field(group.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id)))
              .toList();
      case TxnOffsetCommitRequestData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case ConsumerGroupHeartbeatRequestData m ->
          List.of(field(m.topicPartitions(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case ShareFetchRequestData m ->
          List.of(
              field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id)),
              field(m.forgottenTopicsData(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case ShareAcknowledgeRequestData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case ProduceResponseData m ->
          List.of(
              field(m.responses(), t -> t.topicId(), (t, id) -> t.setTopicId(id), t -> t.name()));
      case FetchResponseData m ->
          List.of(
              field(m.responses(), t -> t.topicId(), (t, id) -> t.setTopicId(id), t -> t.topic()));
      case MetadataResponseData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id), t -> t.name()));
      case CreateTopicsResponseData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id), t -> t.name()));
      case DeleteTopicsResponseData m ->
          List.of(
              field(m.responses(), t -> t.topicId(), (t, id) -> t.setTopicId(id), t -> t.name()));
      case DescribeTopicPartitionsResponseData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id), t -> t.name()));
      case OffsetCommitResponseData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id), t -> t.name()));
      case OffsetFetchResponseData m ->
          m.groups().stream()
              .<TopicIdField<?>>map(
                  group ->
                      field(
                          group.topics(),
                          t -> t.topicId(),
                          (t, id) -> t.setTopicId(id),
                          t -> t.name()))
              .toList();
      case TxnOffsetCommitResponseData m ->
          List.of(field(m.topics(), t -> t.topicId(), (t, id) -> t.setTopicId(id), t -> t.name()));
      case ConsumerGroupHeartbeatResponseData m when m.assignment() != null ->
          List.of(
              field(
                  m.assignment().topicPartitions(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case ShareGroupHeartbeatResponseData m when m.assignment() != null ->
          List.of(
              field(
                  m.assignment().topicPartitions(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case ShareFetchResponseData m ->
          List.of(field(m.responses(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case ShareAcknowledgeResponseData m ->
          List.of(field(m.responses(), t -> t.topicId(), (t, id) -> t.setTopicId(id)));
      case AlterShareGroupOffsetsResponseData m ->
          List.of(
              field(
                  m.responses(),
                  t -> t.topicId(),
                  (t, id) -> t.setTopicId(id),
                  t -> t.topicName()));
      case DeleteShareGroupOffsetsResponseData m ->
          List.of(
              field(
                  m.responses(),
                  t -> t.topicId(),
                  (t, id) -> t.setTopicId(id),
                  t -> t.topicName()));
      default -> List.of();
    };
  }

  private static <T> TopicIdField<T> field(
      @Nullable Collection<T> topics, Function<T, Uuid> getId, BiConsumer<T, Uuid> setId) {
    return field(topics, getId, setId, _ -> "");
  }

  private static <T> TopicIdField<T> field(
      @Nullable Collection<T> topics,
      Function<T, Uuid> getId,
      BiConsumer<T, Uuid> setId,
      Function<T, @Nullable String> getName) {
    return new TopicIdField<>(topics == null ? List.of() : topics, getId, setId, getName);
  }

  /** Visits each topic's ID and name. An absent ID is zero and an absent name is empty. */
  public void forEach(BiConsumer<Uuid, String> action) {
    topics.forEach(topic -> action.accept(getId.apply(topic), name(topic)));
  }

  public boolean allMatch(BiPredicate<Uuid, String> condition) {
    for (var topic : topics) {
      if (!condition.test(getId.apply(topic), name(topic))) {
        return false;
      }
    }
    return true;
  }

  /** Keeps only the matching topics and returns whether any was removed. */
  public boolean retain(BiPredicate<Uuid, String> allowed) {
    return MessageArrays.retain(topics, topic -> allowed.test(getId.apply(topic), name(topic)));
  }

  /** Replaces the IDs that are keys of the map. */
  public void replace(Map<Uuid, Uuid> replacements) {
    Function<T, Uuid> newId = getId.andThen(id -> replacements.getOrDefault(id, id));
    if (topics.stream().anyMatch(topic -> !newId.apply(topic).equals(getId.apply(topic)))) {
      MessageArrays.rename(topics, topic -> setId.accept(topic, newId.apply(topic)));
    }
  }

  private String name(T topic) {
    return Objects.requireNonNullElse(getName.apply(topic), "");
  }
}
