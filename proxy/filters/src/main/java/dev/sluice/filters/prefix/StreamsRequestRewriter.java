package dev.sluice.filters.prefix;

import com.google.re2j.PatternSyntaxException;
import dev.sluice.filter.FilterContext;
import java.util.ArrayList;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData.TopologyDescriptionNode;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Adds the prefix to group IDs and topology topics in streams group requests (KIP-1071). */
final class StreamsRequestRewriter {

  private final TenantPrefix prefix;

  StreamsRequestRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable table) {
    table
        .addShortCircuiting(
            ApiKeys.STREAMS_GROUP_HEARTBEAT,
            StreamsGroupHeartbeatRequestData.class,
            this::heartbeat)
        .add(
            ApiKeys.STREAMS_GROUP_DESCRIBE,
            StreamsGroupDescribeRequestData.class,
            (body, _) -> body.setGroupIds(prefix.prepend(body.groupIds())))
        .add(
            ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
            StreamsGroupTopologyDescriptionUpdateRequestData.class,
            this::updateTopologyDescription);
  }

  private @Nullable ApiMessage heartbeat(
      StreamsGroupHeartbeatRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()));
    if (body.topology() == null) {
      return null;
    }
    try {
      RegexPrefixer.checkCost(
          body.topology().subtopologies().stream()
              .flatMap(subtopology -> subtopology.sourceTopicRegex().stream())
              .toList());
      body.topology().subtopologies().forEach(this::rename);
      return null;
    } catch (PatternSyntaxException e) {
      return new StreamsGroupHeartbeatResponseData()
          .setErrorCode(Errors.STREAMS_INVALID_TOPOLOGY.code())
          .setErrorMessage(
              "Source topic regex `%s` is not a valid regular expression: %s."
                  .formatted(e.getPattern(), e.getDescription()));
    }
  }

  private void rename(Subtopology subtopology) {
    subtopology
        .setSourceTopics(prefix.prepend(subtopology.sourceTopics()))
        .setRepartitionSinkTopics(prefix.prepend(subtopology.repartitionSinkTopics()));
    subtopology
        .stateChangelogTopics()
        .forEach(topic -> topic.setName(prefix.prependToNewTopic(topic.name())));
    subtopology
        .repartitionSourceTopics()
        .forEach(topic -> topic.setName(prefix.prependToNewTopic(topic.name())));
    var patterns = new ArrayList<String>();
    for (var pattern : subtopology.sourceTopicRegex()) {
      patterns.add(RegexPrefixer.toBroker(prefix, pattern));
    }
    subtopology.setSourceTopicRegex(patterns);
  }

  private void updateTopologyDescription(
      StreamsGroupTopologyDescriptionUpdateRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()));
    if (body.topologyDescription() == null) {
      return;
    }
    for (var subtopology : body.topologyDescription().subtopologies()) {
      subtopology.nodes().forEach(this::rename);
    }
    for (var store : body.topologyDescription().globalStores()) {
      rename(store.source());
      rename(store.processor());
    }
  }

  private void rename(TopologyDescriptionNode node) {
    node.setSourceTopics(prefix.prepend(node.sourceTopics()))
        .setSinkTopic(prefix.prependOrNull(node.sinkTopic()));
  }
}
