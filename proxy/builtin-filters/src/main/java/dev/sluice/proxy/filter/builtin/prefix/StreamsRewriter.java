// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static dev.sluice.proxy.filter.builtin.message.MessageArrays.rename;

import com.google.re2j.PatternSyntaxException;
import dev.sluice.proxy.filter.api.FilterContext;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescription;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TopicPartition;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData.TopologyDescriptionNode;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Rewrites the group IDs and topology topics in the APIs for streams groups (KIP-1071). */
record StreamsRewriter(TenantPrefix prefix) implements NameRewriter {

  @Override
  public @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context) {
    switch (request) {
      case StreamsGroupHeartbeatRequestData m -> {
        return heartbeat(m);
      }
      case StreamsGroupDescribeRequestData m -> m.setGroupIds(prefix.prepend(m.groupIds()));
      case StreamsGroupTopologyDescriptionUpdateRequestData m -> updateTopologyDescription(m);
      default -> {}
    }
    return null;
  }

  @Override
  public void rewriteResponse(ApiMessage response, FilterContext context) {
    switch (response) {
      case StreamsGroupHeartbeatResponseData m -> heartbeat(m);
      case StreamsGroupDescribeResponseData m -> describe(m);
      default -> {}
    }
  }

  private @Nullable ApiMessage heartbeat(StreamsGroupHeartbeatRequestData body) {
    body.setGroupId(prefix.prepend(body.groupId()));
    if (body.topology() == null) {
      return null;
    }
    try {
      RegexPrefixer.checkCost(
          body.topology().subtopologies().stream()
              .flatMap(subtopology -> subtopology.sourceTopicRegex().stream())
              .toList());
      body.topology().subtopologies().forEach(this::prepend);
      return null;
    } catch (PatternSyntaxException e) {
      return new StreamsGroupHeartbeatResponseData()
          .setErrorCode(Errors.STREAMS_INVALID_TOPOLOGY.code())
          .setErrorMessage(
              "Source topic regex `%s` is not a valid regular expression: %s."
                  .formatted(e.getPattern(), e.getDescription()));
    }
  }

  private void heartbeat(StreamsGroupHeartbeatResponseData body) {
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
    return prefix.stripOwned(topics, TopicPartition::topic, TopicPartition::setTopic);
  }

  private void updateTopologyDescription(StreamsGroupTopologyDescriptionUpdateRequestData body) {
    body.setGroupId(prefix.prepend(body.groupId()));
    if (body.topologyDescription() == null) {
      return;
    }
    for (var subtopology : body.topologyDescription().subtopologies()) {
      subtopology.nodes().forEach(this::prepend);
    }
    for (var store : body.topologyDescription().globalStores()) {
      prepend(store.source());
      prepend(store.processor());
    }
  }

  private void prepend(StreamsGroupHeartbeatRequestData.Subtopology subtopology) {
    subtopology
        .setSourceTopics(prefix.prepend(subtopology.sourceTopics()))
        .setRepartitionSinkTopics(prefix.prepend(subtopology.repartitionSinkTopics()));
    rename(subtopology.stateChangelogTopics(), t -> t.setName(prefix.prependToNewTopic(t.name())));
    rename(
        subtopology.repartitionSourceTopics(), t -> t.setName(prefix.prependToNewTopic(t.name())));
    var patterns = new ArrayList<String>();
    for (var pattern : subtopology.sourceTopicRegex()) {
      patterns.add(RegexPrefixer.toBroker(prefix, pattern));
    }
    subtopology.setSourceTopicRegex(patterns);
  }

  private void prepend(TopologyDescriptionNode node) {
    node.setSourceTopics(prefix.prepend(node.sourceTopics()))
        .setSinkTopic(prefix.prependOrNull(node.sinkTopic()));
  }

  private void describe(StreamsGroupDescribeResponseData body) {
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      if (group.topology() != null) {
        group.topology().subtopologies().forEach(this::strip);
      }
      strip(group.topologyDescription());
    }
  }

  private void strip(@Nullable TopologyDescription description) {
    if (description == null) {
      return;
    }
    for (var subtopology : description.subtopologies()) {
      subtopology.nodes().forEach(this::strip);
    }
    for (var store : description.globalStores()) {
      strip(store.source());
      strip(store.processor());
    }
  }

  private void strip(StreamsGroupDescribeResponseData.Subtopology subtopology) {
    subtopology
        .setSourceTopics(prefix.strip(subtopology.sourceTopics()))
        .setRepartitionSinkTopics(prefix.strip(subtopology.repartitionSinkTopics()));
    rename(subtopology.stateChangelogTopics(), t -> t.setName(prefix.stripFromNewTopic(t.name())));
    rename(
        subtopology.repartitionSourceTopics(), t -> t.setName(prefix.stripFromNewTopic(t.name())));
  }

  private void strip(StreamsGroupDescribeResponseData.TopologyDescriptionNode node) {
    node.setSourceTopics(prefix.strip(node.sourceTopics()))
        .setSinkTopic(prefix.stripOrNull(node.sinkTopic()));
  }
}
