package dev.sluice.filters.prefix;

import com.google.re2j.PatternSyntaxException;
import dev.sluice.filter.FilterContext;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Adds the prefix to group IDs and topic names in group requests. */
final class GroupRequestRewriter {

  /** Later versions of OffsetCommit and OffsetFetch use topic IDs. */
  static final int LAST_OFFSET_TOPIC_NAME_VERSION = 9;

  static final int FIRST_BATCHED_OFFSET_FETCH_VERSION = 8;

  static final int FIRST_BATCHED_FIND_COORDINATOR_VERSION = 4;

  private final TenantPrefix prefix;

  GroupRequestRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable table) {
    table
        .add(ApiKeys.FIND_COORDINATOR, FindCoordinatorRequestData.class, this::findCoordinator)
        .add(ApiKeys.OFFSET_COMMIT, OffsetCommitRequestData.class, this::offsetCommit)
        .add(ApiKeys.OFFSET_FETCH, OffsetFetchRequestData.class, this::offsetFetch)
        .add(ApiKeys.OFFSET_DELETE, OffsetDeleteRequestData.class, this::offsetDelete)
        .add(
            ApiKeys.DESCRIBE_GROUPS,
            DescribeGroupsRequestData.class,
            (body, _) -> body.setGroups(prefix.prepend(body.groups())))
        .add(
            ApiKeys.DELETE_GROUPS,
            DeleteGroupsRequestData.class,
            (body, _) -> body.setGroupsNames(prefix.prepend(body.groupsNames())))
        .add(
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            ConsumerGroupDescribeRequestData.class,
            (body, _) -> body.setGroupIds(prefix.prepend(body.groupIds())))
        .addShortCircuiting(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            ConsumerGroupHeartbeatRequestData.class,
            this::heartbeat);
    addClassicTo(table);
    addShareTo(table);
  }

  private void addClassicTo(RewriterTable table) {
    table
        .addShortCircuiting(ApiKeys.JOIN_GROUP, JoinGroupRequestData.class, this::joinGroup)
        .addShortCircuiting(ApiKeys.SYNC_GROUP, SyncGroupRequestData.class, this::syncGroup)
        .add(
            ApiKeys.HEARTBEAT,
            HeartbeatRequestData.class,
            (body, _) -> body.setGroupId(prefix.prepend(body.groupId())))
        .add(
            ApiKeys.LEAVE_GROUP,
            LeaveGroupRequestData.class,
            (body, _) -> body.setGroupId(prefix.prepend(body.groupId())));
  }

  private void addShareTo(RewriterTable table) {
    table
        .add(
            ApiKeys.SHARE_GROUP_HEARTBEAT,
            ShareGroupHeartbeatRequestData.class,
            (body, _) ->
                body.setGroupId(prefix.prepend(body.groupId()))
                    .setSubscribedTopicNames(prefix.prependOrNull(body.subscribedTopicNames())))
        .add(
            ApiKeys.SHARE_GROUP_DESCRIBE,
            ShareGroupDescribeRequestData.class,
            (body, _) -> body.setGroupIds(prefix.prepend(body.groupIds())))
        .add(
            ApiKeys.SHARE_FETCH,
            ShareFetchRequestData.class,
            (body, _) -> body.setGroupId(prefix.prependOrNull(body.groupId())))
        .add(
            ApiKeys.SHARE_ACKNOWLEDGE,
            ShareAcknowledgeRequestData.class,
            (body, _) -> body.setGroupId(prefix.prependOrNull(body.groupId())))
        .add(
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            DescribeShareGroupOffsetsRequestData.class,
            this::describeShareOffsets)
        .add(
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            AlterShareGroupOffsetsRequestData.class,
            this::alterShareOffsets)
        .add(
            ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
            DeleteShareGroupOffsetsRequestData.class,
            this::deleteShareOffsets);
  }

  /** A coordinator key is a group ID or a transactional ID. */
  private void findCoordinator(FindCoordinatorRequestData body, FilterContext context) {
    if (context.apiVersion() < FIRST_BATCHED_FIND_COORDINATOR_VERSION) {
      body.setKey(prefix.prepend(body.key()));
    } else {
      body.setCoordinatorKeys(prefix.prepend(body.coordinatorKeys()));
    }
  }

  private void offsetCommit(OffsetCommitRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()));
    if (context.apiVersion() <= LAST_OFFSET_TOPIC_NAME_VERSION) {
      body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
    }
  }

  private void offsetFetch(OffsetFetchRequestData body, FilterContext context) {
    if (context.apiVersion() < FIRST_BATCHED_OFFSET_FETCH_VERSION) {
      body.setGroupId(prefix.prepend(body.groupId()));
      if (body.topics() != null) {
        body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
      }
      return;
    }
    for (var group : body.groups()) {
      group.setGroupId(prefix.prepend(group.groupId()));
      if (group.topics() != null && context.apiVersion() <= LAST_OFFSET_TOPIC_NAME_VERSION) {
        group.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
      }
    }
  }

  private void offsetDelete(OffsetDeleteRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()));
    TenantPrefix.rename(body.topics(), topic -> topic.setName(prefix.prependToTopic(topic.name())));
  }

  /**
   * Also rewrites subscriptions, which the broker parses to retain the offsets of subscribed topics
   * and to migrate the group to the consumer protocol.
   */
  private @Nullable ApiMessage joinGroup(JoinGroupRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()));
    context.attach(body.protocolType()); // Responses do not include it before version 7.
    var rewriter = ConsumerProtocolRewriter.forRequest(prefix);
    try {
      for (var protocol : body.protocols()) {
        protocol.setMetadata(
            rewriter.rewriteSubscription(protocol.metadata(), body.protocolType()));
      }
      return null;
    } catch (InvalidRequestException _) {
      return new JoinGroupResponseData().setErrorCode(Errors.INVALID_REQUEST.code());
    }
  }

  private @Nullable ApiMessage syncGroup(SyncGroupRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()));
    var rewriter = ConsumerProtocolRewriter.forRequest(prefix);
    try {
      for (var member : body.assignments()) {
        member.setAssignment(rewriter.rewriteAssignment(member.assignment(), body.protocolType()));
      }
      return null;
    } catch (InvalidRequestException _) {
      return new SyncGroupResponseData().setErrorCode(Errors.INVALID_REQUEST.code());
    }
  }

  private @Nullable ApiMessage heartbeat(
      ConsumerGroupHeartbeatRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()))
        .setSubscribedTopicNames(prefix.prependOrNull(body.subscribedTopicNames()));
    var regex = body.subscribedTopicRegex();
    if (regex == null || regex.isEmpty()) {
      return null;
    }
    try {
      body.setSubscribedTopicRegex(RegexPrefixer.toBroker(prefix, regex));
      return null;
    } catch (PatternSyntaxException e) {
      return new ConsumerGroupHeartbeatResponseData()
          .setErrorCode(Errors.INVALID_REGULAR_EXPRESSION.code())
          .setErrorMessage(
              "SubscribedTopicRegex is not a valid regular expression: %s."
                  .formatted(e.getDescription()));
    }
  }

  private void describeShareOffsets(
      DescribeShareGroupOffsetsRequestData body, FilterContext context) {
    for (var group : body.groups()) {
      group.setGroupId(prefix.prepend(group.groupId()));
      if (group.topics() != null) {
        group
            .topics()
            .forEach(topic -> topic.setTopicName(prefix.prependToTopic(topic.topicName())));
      }
    }
  }

  private void alterShareOffsets(AlterShareGroupOffsetsRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()));
    TenantPrefix.rename(
        body.topics(), topic -> topic.setTopicName(prefix.prependToTopic(topic.topicName())));
  }

  private void deleteShareOffsets(DeleteShareGroupOffsetsRequestData body, FilterContext context) {
    body.setGroupId(prefix.prepend(body.groupId()));
    body.topics().forEach(topic -> topic.setTopicName(prefix.prependToTopic(topic.topicName())));
  }
}
