package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Strips the prefix in group responses and removes other tenants' groups and topics. */
final class GroupResponseRewriter {

  private final TenantPrefix prefix;

  GroupResponseRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable table) {
    table
        .add(
            ApiKeys.FIND_COORDINATOR,
            FindCoordinatorResponseData.class,
            GroupRequestRewriter.FIRST_BATCHED_FIND_COORDINATOR_VERSION,
            ApiKeys.FIND_COORDINATOR.latestVersion(),
            (body, _) ->
                body.coordinators()
                    .forEach(coordinator -> coordinator.setKey(prefix.strip(coordinator.key()))))
        .add(
            ApiKeys.OFFSET_COMMIT,
            OffsetCommitResponseData.class,
            ApiKeys.OFFSET_COMMIT.oldestVersion(),
            GroupRequestRewriter.LAST_OFFSET_TOPIC_NAME_VERSION,
            (body, _) -> body.topics().forEach(topic -> topic.setName(prefix.strip(topic.name()))))
        .add(ApiKeys.OFFSET_FETCH, OffsetFetchResponseData.class, this::offsetFetch)
        .add(
            ApiKeys.OFFSET_DELETE,
            OffsetDeleteResponseData.class,
            (body, _) ->
                TenantPrefix.rename(
                    body.topics(), topic -> topic.setName(prefix.strip(topic.name()))))
        .add(ApiKeys.LIST_GROUPS, ListGroupsResponseData.class, this::listGroups)
        .add(
            ApiKeys.DELETE_GROUPS,
            DeleteGroupsResponseData.class,
            (body, _) ->
                TenantPrefix.rename(
                    body.results(), group -> group.setGroupId(prefix.strip(group.groupId()))))
        .add(
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            ConsumerGroupDescribeResponseData.class,
            this::describeConsumerGroups);
    addClassicTo(table);
    addShareTo(table);
  }

  private void addClassicTo(RewriterTable table) {
    table
        .add(ApiKeys.JOIN_GROUP, JoinGroupResponseData.class, this::joinGroup)
        .add(ApiKeys.SYNC_GROUP, SyncGroupResponseData.class, this::syncGroup)
        .add(
            ApiKeys.DESCRIBE_GROUPS, DescribeGroupsResponseData.class, this::describeClassicGroups);
  }

  private void addShareTo(RewriterTable table) {
    table
        .add(
            ApiKeys.SHARE_GROUP_DESCRIBE,
            ShareGroupDescribeResponseData.class,
            this::describeShareGroups)
        .add(
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            DescribeShareGroupOffsetsResponseData.class,
            this::describeShareOffsets)
        .add(
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            AlterShareGroupOffsetsResponseData.class,
            (body, _) ->
                TenantPrefix.rename(
                    body.responses(), topic -> topic.setTopicName(prefix.strip(topic.topicName()))))
        .add(
            ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
            DeleteShareGroupOffsetsResponseData.class,
            (body, _) ->
                body.responses()
                    .forEach(topic -> topic.setTopicName(prefix.strip(topic.topicName()))));
  }

  private void offsetFetch(OffsetFetchResponseData body, FilterContext context) {
    body.setTopics(prefix.filterOwned(body.topics(), OffsetFetchResponseTopic::name));
    body.topics().forEach(topic -> topic.setName(prefix.strip(topic.name())));
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      if (context.apiVersion() <= GroupRequestRewriter.LAST_OFFSET_TOPIC_NAME_VERSION) {
        group.setTopics(prefix.filterOwned(group.topics(), OffsetFetchResponseTopics::name));
        group.topics().forEach(topic -> topic.setName(prefix.strip(topic.name())));
      }
    }
  }

  private void listGroups(ListGroupsResponseData body, FilterContext context) {
    body.setGroups(prefix.filterOwned(body.groups(), ListedGroup::groupId));
    body.groups().forEach(group -> group.setGroupId(prefix.strip(group.groupId())));
  }

  /** Only the group leader's response lists members. */
  private void joinGroup(JoinGroupResponseData body, FilterContext context) {
    var rewriter = ConsumerProtocolRewriter.forResponse(prefix);
    for (var member : body.members()) {
      member.setMetadata(
          rewriter.rewriteSubscription(member.metadata(), context.attachment(String.class)));
    }
  }

  private void syncGroup(SyncGroupResponseData body, FilterContext context) {
    body.setAssignment(
        ConsumerProtocolRewriter.forResponse(prefix)
            .rewriteAssignment(body.assignment(), body.protocolType()));
  }

  private void describeClassicGroups(DescribeGroupsResponseData body, FilterContext context) {
    var rewriter = ConsumerProtocolRewriter.forResponse(prefix);
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      for (var member : group.members()) {
        member
            .setMemberMetadata(
                rewriter.rewriteSubscription(member.memberMetadata(), group.protocolType()))
            .setMemberAssignment(
                rewriter.rewriteAssignment(member.memberAssignment(), group.protocolType()));
      }
    }
  }

  private void describeConsumerGroups(
      ConsumerGroupDescribeResponseData body, FilterContext context) {
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      for (var member : group.members()) {
        member
            .setSubscribedTopicNames(prefix.strip(member.subscribedTopicNames()))
            .setSubscribedTopicRegex(RegexPrefixer.toClient(prefix, member.subscribedTopicRegex()));
        rename(member.assignment());
        rename(member.targetAssignment());
      }
    }
  }

  private void rename(ConsumerGroupDescribeResponseData.Assignment assignment) {
    assignment.setTopicPartitions(
        prefix.filterOwned(
            assignment.topicPartitions(),
            ConsumerGroupDescribeResponseData.TopicPartitions::topicName));
    for (var topic : assignment.topicPartitions()) {
      topic.setTopicName(prefix.strip(topic.topicName()));
    }
  }

  private void describeShareGroups(ShareGroupDescribeResponseData body, FilterContext context) {
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      for (var member : group.members()) {
        member.setSubscribedTopicNames(prefix.strip(member.subscribedTopicNames()));
        var assignment = member.assignment();
        assignment.setTopicPartitions(
            prefix.filterOwned(
                assignment.topicPartitions(),
                ShareGroupDescribeResponseData.TopicPartitions::topicName));
        for (var topic : assignment.topicPartitions()) {
          topic.setTopicName(prefix.strip(topic.topicName()));
        }
      }
    }
  }

  private void describeShareOffsets(
      DescribeShareGroupOffsetsResponseData body, FilterContext context) {
    for (var group : body.groups()) {
      group
          .setGroupId(prefix.strip(group.groupId()))
          .setTopics(
              prefix.filterOwned(
                  group.topics(), DescribeShareGroupOffsetsResponseTopic::topicName));
      group.topics().forEach(topic -> topic.setTopicName(prefix.strip(topic.topicName())));
    }
  }
}
