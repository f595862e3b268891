package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import java.util.List;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescription;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescriptionNode;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** Strips the prefix from group IDs and topology topics in streams group responses (KIP-1071). */
final class StreamsResponseRewriter {

  private final TenantPrefix prefix;

  StreamsResponseRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable table) {
    table
        .add(
            ApiKeys.STREAMS_GROUP_HEARTBEAT,
            StreamsGroupHeartbeatResponseData.class,
            this::heartbeat)
        .add(
            ApiKeys.STREAMS_GROUP_DESCRIBE, StreamsGroupDescribeResponseData.class, this::describe);
  }

  private void heartbeat(StreamsGroupHeartbeatResponseData body, FilterContext context) {
    if (body.partitionsByUserEndpoint() == null) {
      return;
    }
    for (var endpoint : body.partitionsByUserEndpoint()) {
      endpoint
          .setActivePartitions(toClient(endpoint.activePartitions()))
          .setStandbyPartitions(toClient(endpoint.standbyPartitions()));
    }
  }

  private List<TopicPartition> toClient(List<TopicPartition> topics) {
    var owned = prefix.filterOwned(topics, TopicPartition::topic);
    owned.forEach(topic -> topic.setTopic(prefix.strip(topic.topic())));
    return owned;
  }

  private void describe(StreamsGroupDescribeResponseData body, FilterContext context) {
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      if (group.topology() != null) {
        group.topology().subtopologies().forEach(this::rename);
      }
      rename(group.topologyDescription());
    }
  }

  private void rename(Subtopology subtopology) {
    subtopology
        .setSourceTopics(prefix.strip(subtopology.sourceTopics()))
        .setRepartitionSinkTopics(prefix.strip(subtopology.repartitionSinkTopics()));
    subtopology
        .stateChangelogTopics()
        .forEach(topic -> topic.setName(prefix.stripFromNewTopic(topic.name())));
    subtopology
        .repartitionSourceTopics()
        .forEach(topic -> topic.setName(prefix.stripFromNewTopic(topic.name())));
  }

  private void rename(@Nullable TopologyDescription description) {
    if (description == null) {
      return;
    }
    for (var subtopology : description.subtopologies()) {
      subtopology.nodes().forEach(this::rename);
    }
    for (var store : description.globalStores()) {
      rename(store.source());
      rename(store.processor());
    }
  }

  private void rename(TopologyDescriptionNode node) {
    node.setSourceTopics(prefix.strip(node.sourceTopics()))
        .setSinkTopic(prefix.stripOrNull(node.sinkTopic()));
  }
}
