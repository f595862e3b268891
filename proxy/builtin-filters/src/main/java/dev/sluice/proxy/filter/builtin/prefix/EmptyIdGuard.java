// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import dev.sluice.proxy.filter.api.FilterContext;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Rejects an empty group ID or transactional ID in the APIs in which Kafka rejects it. The broker
 * cannot do so, because the prefix makes the ID valid. For old clients, Kafka accepts an empty
 * group ID in OffsetCommit, OffsetFetch, DescribeGroups and DeleteGroups.
 *
 * <p>It must run before the other rewriters, in both directions.
 */
record EmptyIdGuard(TenantPrefix prefix) implements NameRewriter {

  private static final short INVALID_GROUP_ID = Errors.INVALID_GROUP_ID.code();

  @Override
  public @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context) {
    short version = context.apiVersion();
    if (hasEmptyGroupId(request)) {
      var response = ErrorResponses.create(request, version, Errors.INVALID_GROUP_ID.exception());
      if (request instanceof JoinGroupRequestData join) {
        ((JoinGroupResponseData) response).setMemberId(join.memberId());
      }
      return response;
    }
    if (hasBlankGroupId(request)) {
      return ErrorResponses.create(
          request, version, Errors.INVALID_REQUEST.exception("The group ID is empty."));
    }
    if (hasEmptyTransactionalId(request)) {
      return ErrorResponses.create(request, version, Errors.INVALID_REQUEST.exception());
    }
    return null;
  }

  private static boolean hasEmptyGroupId(ApiMessage request) {
    return switch (request) {
      case JoinGroupRequestData m -> m.groupId().isEmpty();
      case SyncGroupRequestData m -> m.groupId().isEmpty();
      case HeartbeatRequestData m -> m.groupId().isEmpty();
      case LeaveGroupRequestData m -> m.groupId().isEmpty();
      case OffsetDeleteRequestData m -> m.groupId().isEmpty();
      case TxnOffsetCommitRequestData m -> m.groupId().isEmpty();
      case AlterShareGroupOffsetsRequestData m -> m.groupId().isEmpty();
      case DeleteShareGroupOffsetsRequestData m -> m.groupId().isEmpty();
      default -> false;
    };
  }

  /** The newer group protocols also reject an ID that consists of white space. */
  private static boolean hasBlankGroupId(ApiMessage request) {
    return switch (request) {
      case ConsumerGroupHeartbeatRequestData m -> m.groupId().trim().isEmpty();
      case ShareGroupHeartbeatRequestData m -> m.groupId().trim().isEmpty();
      case StreamsGroupHeartbeatRequestData m -> m.groupId().trim().isEmpty();
      case StreamsGroupTopologyDescriptionUpdateRequestData m -> m.groupId().trim().isEmpty();
      default -> false;
    };
  }

  private static boolean hasEmptyTransactionalId(ApiMessage request) {
    return switch (request) {
      case InitProducerIdRequestData m -> "".equals(m.transactionalId());
      case AddPartitionsToTxnRequestData m -> m.v3AndBelowTransactionalId().isEmpty();
      case AddOffsetsToTxnRequestData m -> m.transactionalId().isEmpty();
      case EndTxnRequestData m -> m.transactionalId().isEmpty();
      default -> false;
    };
  }

  /** A request that describes several IDs is forwarded, and only the empty ID gets the error. */
  @Override
  public void rewriteResponse(ApiMessage response, FilterContext context) {
    var emptyId = prefix.value();
    switch (response) {
      case ConsumerGroupDescribeResponseData m -> {
        for (var group : m.groups()) {
          if (group.groupId().equals(emptyId)) {
            group.setErrorCode(INVALID_GROUP_ID).setErrorMessage(null);
          }
        }
      }
      case ShareGroupDescribeResponseData m -> {
        for (var group : m.groups()) {
          if (group.groupId().equals(emptyId)) {
            group.setErrorCode(INVALID_GROUP_ID).setErrorMessage(null);
          }
        }
      }
      case StreamsGroupDescribeResponseData m -> {
        for (var group : m.groups()) {
          if (group.groupId().equals(emptyId)) {
            group.setErrorCode(INVALID_GROUP_ID).setErrorMessage(null);
          }
        }
      }
      case DescribeTransactionsResponseData m -> {
        for (var transaction : m.transactionStates()) {
          if (transaction.transactionalId().equals(emptyId)) {
            transaction.setErrorCode(Errors.INVALID_REQUEST.code());
          }
        }
      }
      default -> {}
    }
  }
}
