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
  static final int LAST_OFFSETS_BY_NAME = 9;

  static final int FIRST_FETCH_OF_GROUPS = 8;

  static final int FIRST_FIND_OF_KEYS = 4;

  private final Prefix prefix;

  GroupRequestRewriter(Prefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable rows) {
    rows.add(ApiKeys.FIND_COORDINATOR, FindCoordinatorRequestData.class, this::findCoordinator)
        .add(ApiKeys.OFFSET_COMMIT, OffsetCommitRequestData.class, this::commit)
        .add(ApiKeys.OFFSET_FETCH, OffsetFetchRequestData.class, this::fetch)
        .add(ApiKeys.OFFSET_DELETE, OffsetDeleteRequestData.class, this::delete)
        .add(
            ApiKeys.DESCRIBE_GROUPS,
            DescribeGroupsRequestData.class,
            (body, _) -> body.setGroups(prefix.out(body.groups())))
        .add(
            ApiKeys.DELETE_GROUPS,
            DeleteGroupsRequestData.class,
            (body, _) -> body.setGroupsNames(prefix.out(body.groupsNames())))
        .add(
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            ConsumerGroupDescribeRequestData.class,
            (body, _) -> body.setGroupIds(prefix.out(body.groupIds())))
        .judge(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            ConsumerGroupHeartbeatRequestData.class,
            this::heartbeat);
    addClassicTo(rows);
    addShareTo(rows);
  }

  private void addClassicTo(RewriterTable rows) {
    rows.judge(ApiKeys.JOIN_GROUP, JoinGroupRequestData.class, this::join)
        .judge(ApiKeys.SYNC_GROUP, SyncGroupRequestData.class, this::sync)
        .add(
            ApiKeys.HEARTBEAT,
            HeartbeatRequestData.class,
            (body, _) -> body.setGroupId(prefix.out(body.groupId())))
        .add(
            ApiKeys.LEAVE_GROUP,
            LeaveGroupRequestData.class,
            (body, _) -> body.setGroupId(prefix.out(body.groupId())));
  }

  private void addShareTo(RewriterTable rows) {
    rows.add(
            ApiKeys.SHARE_GROUP_HEARTBEAT,
            ShareGroupHeartbeatRequestData.class,
            (body, _) ->
                body.setGroupId(prefix.out(body.groupId()))
                    .setSubscribedTopicNames(prefix.outOrNull(body.subscribedTopicNames())))
        .add(
            ApiKeys.SHARE_GROUP_DESCRIBE,
            ShareGroupDescribeRequestData.class,
            (body, _) -> body.setGroupIds(prefix.out(body.groupIds())))
        .add(
            ApiKeys.SHARE_FETCH,
            ShareFetchRequestData.class,
            (body, _) -> body.setGroupId(prefix.outOrNull(body.groupId())))
        .add(
            ApiKeys.SHARE_ACKNOWLEDGE,
            ShareAcknowledgeRequestData.class,
            (body, _) -> body.setGroupId(prefix.outOrNull(body.groupId())))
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

  /** A coordinator key is a group ID, a transactional ID, or starts with a share group ID. */
  private void findCoordinator(FindCoordinatorRequestData body, FilterContext exchange) {
    if (exchange.apiVersion() < FIRST_FIND_OF_KEYS) {
      body.setKey(prefix.out(body.key()));
    } else {
      body.setCoordinatorKeys(prefix.out(body.coordinatorKeys()));
    }
  }

  private void commit(OffsetCommitRequestData body, FilterContext exchange) {
    body.setGroupId(prefix.out(body.groupId()));
    if (exchange.apiVersion() <= LAST_OFFSETS_BY_NAME) {
      body.topics().forEach(topic -> topic.setName(prefix.topicOut(topic.name())));
    }
  }

  private void fetch(OffsetFetchRequestData body, FilterContext exchange) {
    if (exchange.apiVersion() < FIRST_FETCH_OF_GROUPS) {
      body.setGroupId(prefix.out(body.groupId()));
      if (body.topics() != null) {
        body.topics().forEach(topic -> topic.setName(prefix.topicOut(topic.name())));
      }
      return;
    }
    for (var group : body.groups()) {
      group.setGroupId(prefix.out(group.groupId()));
      if (group.topics() != null && exchange.apiVersion() <= LAST_OFFSETS_BY_NAME) {
        group.topics().forEach(topic -> topic.setName(prefix.topicOut(topic.name())));
      }
    }
  }

  private void delete(OffsetDeleteRequestData body, FilterContext exchange) {
    body.setGroupId(prefix.out(body.groupId()));
    Prefix.rename(body.topics(), topic -> topic.setName(prefix.topicOut(topic.name())));
  }

  /**
   * Also rewrites subscriptions, which the broker parses to retain the offsets of subscribed topics
   * and to migrate the group to the consumer protocol.
   */
  private @Nullable ApiMessage join(JoinGroupRequestData body, FilterContext exchange) {
    body.setGroupId(prefix.out(body.groupId()));
    exchange.keep(body.protocolType()); // Responses do not include it before version 7.
    var rewriter = ConsumerProtocolRewriter.forRequest(prefix);
    try {
      for (var protocol : body.protocols()) {
        protocol.setMetadata(rewriter.subscription(protocol.metadata(), body.protocolType()));
      }
      return null;
    } catch (InvalidRequestException _) {
      return new JoinGroupResponseData().setErrorCode(Errors.INVALID_REQUEST.code());
    }
  }

  private @Nullable ApiMessage sync(SyncGroupRequestData body, FilterContext exchange) {
    body.setGroupId(prefix.out(body.groupId()));
    var rewriter = ConsumerProtocolRewriter.forRequest(prefix);
    try {
      for (var member : body.assignments()) {
        member.setAssignment(rewriter.assignment(member.assignment(), body.protocolType()));
      }
      return null;
    } catch (InvalidRequestException _) {
      return new SyncGroupResponseData().setErrorCode(Errors.INVALID_REQUEST.code());
    }
  }

  private @Nullable ApiMessage heartbeat(
      ConsumerGroupHeartbeatRequestData body, FilterContext exchange) {
    body.setGroupId(prefix.out(body.groupId()))
        .setSubscribedTopicNames(prefix.outOrNull(body.subscribedTopicNames()));
    var regex = body.subscribedTopicRegex();
    if (regex == null || regex.isEmpty()) {
      return null;
    }
    try {
      body.setSubscribedTopicRegex(PrefixedPattern.out(prefix, regex));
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
      DescribeShareGroupOffsetsRequestData body, FilterContext exchange) {
    for (var group : body.groups()) {
      group.setGroupId(prefix.out(group.groupId()));
      if (group.topics() != null) {
        group.topics().forEach(topic -> topic.setTopicName(prefix.topicOut(topic.topicName())));
      }
    }
  }

  private void alterShareOffsets(AlterShareGroupOffsetsRequestData body, FilterContext exchange) {
    body.setGroupId(prefix.out(body.groupId()));
    Prefix.rename(body.topics(), topic -> topic.setTopicName(prefix.topicOut(topic.topicName())));
  }

  private void deleteShareOffsets(DeleteShareGroupOffsetsRequestData body, FilterContext exchange) {
    body.setGroupId(prefix.out(body.groupId()));
    body.topics().forEach(topic -> topic.setTopicName(prefix.topicOut(topic.topicName())));
  }
}
