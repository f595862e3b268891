// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static dev.sluice.proxy.filter.builtin.message.MessageArrays.rename;

import com.google.re2j.PatternSyntaxException;
import dev.sluice.proxy.filter.api.FilterContext;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Rewrites the group IDs and topic names in the APIs for classic, consumer and share groups. */
record GroupRewriter(TenantPrefix prefix) implements NameRewriter {

  /** Later versions of OffsetCommit and OffsetFetch use topic IDs. */
  private static final int LAST_TOPIC_NAME_VERSION = 9;

  private static final int FIRST_BATCHED_OFFSET_FETCH_VERSION = 8;
  static final int FIRST_BATCHED_FIND_COORDINATOR_VERSION = 4;

  @Override
  public @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context) {
    short version = context.apiVersion();
    switch (request) {
      case FindCoordinatorRequestData m -> findCoordinator(m, version);
      case OffsetCommitRequestData m -> {
        m.setGroupId(prefix.prepend(m.groupId()));
        if (version <= LAST_TOPIC_NAME_VERSION) {
          rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
        }
      }
      case OffsetFetchRequestData m -> offsetFetch(m, version);
      case OffsetDeleteRequestData m -> {
        m.setGroupId(prefix.prepend(m.groupId()));
        rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      }
      case DescribeGroupsRequestData m -> m.setGroups(prefix.prepend(m.groups()));
      case DeleteGroupsRequestData m -> m.setGroupsNames(prefix.prepend(m.groupsNames()));
      case JoinGroupRequestData m -> {
        return joinGroup(m, context);
      }
      case SyncGroupRequestData m -> {
        return syncGroup(m);
      }
      case HeartbeatRequestData m -> m.setGroupId(prefix.prepend(m.groupId()));
      case LeaveGroupRequestData m -> m.setGroupId(prefix.prepend(m.groupId()));
      case ConsumerGroupHeartbeatRequestData m -> {
        return heartbeat(m);
      }
      case ConsumerGroupDescribeRequestData m -> m.setGroupIds(prefix.prepend(m.groupIds()));
      case ShareGroupHeartbeatRequestData m ->
          m.setGroupId(prefix.prepend(m.groupId()))
              .setSubscribedTopicNames(prefix.prependOrNull(m.subscribedTopicNames()));
      case ShareGroupDescribeRequestData m -> m.setGroupIds(prefix.prepend(m.groupIds()));
      case ShareFetchRequestData m -> m.setGroupId(prefix.prependOrNull(m.groupId()));
      case ShareAcknowledgeRequestData m -> m.setGroupId(prefix.prependOrNull(m.groupId()));
      case DescribeShareGroupOffsetsRequestData m -> {
        for (var group : m.groups()) {
          group.setGroupId(prefix.prepend(group.groupId()));
          rename(group.topics(), t -> t.setTopicName(prefix.prependToTopic(t.topicName())));
        }
      }
      case AlterShareGroupOffsetsRequestData m -> {
        m.setGroupId(prefix.prepend(m.groupId()));
        rename(m.topics(), t -> t.setTopicName(prefix.prependToTopic(t.topicName())));
      }
      case DeleteShareGroupOffsetsRequestData m -> {
        m.setGroupId(prefix.prepend(m.groupId()));
        rename(m.topics(), t -> t.setTopicName(prefix.prependToTopic(t.topicName())));
      }
      default -> {}
    }
    return null;
  }

  @Override
  public void rewriteResponse(ApiMessage response, FilterContext context) {
    short version = context.apiVersion();
    switch (response) {
      case FindCoordinatorResponseData m ->
          rename(m.coordinators(), c -> c.setKey(prefix.strip(c.key())));
      case OffsetCommitResponseData m when version <= LAST_TOPIC_NAME_VERSION ->
          rename(m.topics(), t -> t.setName(prefix.strip(t.name())));
      case OffsetFetchResponseData m -> offsetFetch(m, version);
      case OffsetDeleteResponseData m -> rename(m.topics(), t -> t.setName(prefix.strip(t.name())));
      case ListGroupsResponseData m ->
          m.setGroups(prefix.stripOwned(m.groups(), ListedGroup::groupId, ListedGroup::setGroupId));
      case DeleteGroupsResponseData m ->
          rename(m.results(), group -> group.setGroupId(prefix.strip(group.groupId())));
      case JoinGroupResponseData m -> joinGroup(m, context);
      case SyncGroupResponseData m -> syncGroup(m);
      case DescribeGroupsResponseData m -> describeClassicGroups(m);
      case ConsumerGroupDescribeResponseData m -> describeConsumerGroups(m);
      case ShareGroupDescribeResponseData m -> describeShareGroups(m);
      case DescribeShareGroupOffsetsResponseData m -> {
        for (var group : m.groups()) {
          group.setGroupId(prefix.strip(group.groupId()));
          group.setTopics(
              prefix.stripOwned(
                  group.topics(), t -> t.topicName(), (t, name) -> t.setTopicName(name)));
        }
      }
      case AlterShareGroupOffsetsResponseData m ->
          rename(m.responses(), t -> t.setTopicName(prefix.strip(t.topicName())));
      case DeleteShareGroupOffsetsResponseData m ->
          rename(m.responses(), t -> t.setTopicName(prefix.strip(t.topicName())));
      default -> {}
    }
  }

  /** A coordinator key is a group ID or a transactional ID. */
  private void findCoordinator(FindCoordinatorRequestData body, short version) {
    if (version < FIRST_BATCHED_FIND_COORDINATOR_VERSION) {
      body.setKey(prefix.prepend(body.key()));
    } else {
      body.setCoordinatorKeys(prefix.prepend(body.coordinatorKeys()));
    }
  }

  private void offsetFetch(OffsetFetchRequestData body, short version) {
    if (version < FIRST_BATCHED_OFFSET_FETCH_VERSION) {
      body.setGroupId(prefix.prepend(body.groupId()));
      rename(body.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      return;
    }
    for (var group : body.groups()) {
      group.setGroupId(prefix.prepend(group.groupId()));
      if (version <= LAST_TOPIC_NAME_VERSION) {
        rename(group.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      }
    }
  }

  private void offsetFetch(OffsetFetchResponseData body, short version) {
    body.setTopics(prefix.stripOwned(body.topics(), t -> t.name(), (t, name) -> t.setName(name)));
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      if (version <= LAST_TOPIC_NAME_VERSION) {
        group.setTopics(
            prefix.stripOwned(group.topics(), t -> t.name(), (t, name) -> t.setName(name)));
      }
    }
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
      return ErrorResponses.create(body, context.apiVersion(), Errors.INVALID_REQUEST.exception());
    }
  }

  /** Only the group leader's response lists members. */
  private void joinGroup(JoinGroupResponseData body, FilterContext context) {
    var rewriter = ConsumerProtocolRewriter.forResponse(prefix);
    for (var member : body.members()) {
      member.setMetadata(
          rewriter.rewriteSubscription(member.metadata(), context.attachment(String.class)));
    }
  }

  private @Nullable ApiMessage syncGroup(SyncGroupRequestData body) {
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

  private void syncGroup(SyncGroupResponseData body) {
    body.setAssignment(
        ConsumerProtocolRewriter.forResponse(prefix)
            .rewriteAssignment(body.assignment(), body.protocolType()));
  }

  private @Nullable ApiMessage heartbeat(ConsumerGroupHeartbeatRequestData body) {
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

  private void describeClassicGroups(DescribeGroupsResponseData body) {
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

  private void describeConsumerGroups(ConsumerGroupDescribeResponseData body) {
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      for (var member : group.members()) {
        member
            .setSubscribedTopicNames(prefix.strip(member.subscribedTopicNames()))
            .setSubscribedTopicRegex(RegexPrefixer.toClient(prefix, member.subscribedTopicRegex()));
        strip(member.assignment());
        strip(member.targetAssignment());
      }
    }
  }

  private void strip(ConsumerGroupDescribeResponseData.Assignment assignment) {
    assignment.setTopicPartitions(
        prefix.stripOwned(
            assignment.topicPartitions(), t -> t.topicName(), (t, name) -> t.setTopicName(name)));
  }

  private void describeShareGroups(ShareGroupDescribeResponseData body) {
    for (var group : body.groups()) {
      group.setGroupId(prefix.strip(group.groupId()));
      for (var member : group.members()) {
        member.setSubscribedTopicNames(prefix.strip(member.subscribedTopicNames()));
        var assignment = member.assignment();
        assignment.setTopicPartitions(
            prefix.stripOwned(
                assignment.topicPartitions(),
                t -> t.topicName(),
                (t, name) -> t.setTopicName(name)));
      }
    }
  }
}
