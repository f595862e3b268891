// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static dev.sluice.proxy.filter.builtin.message.MessageArrays.rename;

import com.google.re2j.PatternSyntaxException;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.builtin.message.MessageArrays;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Rewrites the transactional IDs, group IDs and topic names in the transaction APIs. */
record TransactionRewriter(TenantPrefix prefix) implements NameRewriter {

  /** Later versions of TxnOffsetCommit use topic IDs. */
  private static final int LAST_COMMIT_TOPIC_NAME_VERSION = 5;

  @Override
  public @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context) {
    switch (request) {
      case InitProducerIdRequestData m ->
          m.setTransactionalId(prefix.prependOrNull(m.transactionalId()));
      case AddPartitionsToTxnRequestData m -> {
        m.setV3AndBelowTransactionalId(prefix.prepend(m.v3AndBelowTransactionalId()));
        rename(m.v3AndBelowTopics(), t -> t.setName(prefix.prependToTopic(t.name())));
      }
      case AddOffsetsToTxnRequestData m ->
          m.setTransactionalId(prefix.prepend(m.transactionalId()))
              .setGroupId(prefix.prepend(m.groupId()));
      case EndTxnRequestData m -> m.setTransactionalId(prefix.prepend(m.transactionalId()));
      case TxnOffsetCommitRequestData m -> {
        m.setTransactionalId(prefix.prepend(m.transactionalId()))
            .setGroupId(prefix.prepend(m.groupId()));
        if (context.apiVersion() <= LAST_COMMIT_TOPIC_NAME_VERSION) {
          rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
        }
      }
      case DescribeTransactionsRequestData m ->
          m.setTransactionalIds(prefix.prepend(m.transactionalIds()));
      case ListTransactionsRequestData m -> {
        return listTransactions(m);
      }
      default -> {}
    }
    return null;
  }

  @Override
  public void rewriteResponse(ApiMessage response, FilterContext context) {
    short version = context.apiVersion();
    switch (response) {
      case AddPartitionsToTxnResponseData m ->
          rename(m.resultsByTopicV3AndBelow(), t -> t.setName(prefix.strip(t.name())));
      case TxnOffsetCommitResponseData m when version <= LAST_COMMIT_TOPIC_NAME_VERSION ->
          rename(m.topics(), t -> t.setName(prefix.strip(t.name())));
      case DescribeTransactionsResponseData m -> describeTransactions(m);
      case ListTransactionsResponseData m ->
          m.setTransactionStates(
              prefix.stripOwned(
                  m.transactionStates(),
                  t -> t.transactionalId(),
                  (t, name) -> t.setTransactionalId(name)));
      default -> {}
    }
  }

  private @Nullable ApiMessage listTransactions(ListTransactionsRequestData body) {
    var pattern = body.transactionalIdPattern();
    if (pattern == null || pattern.isEmpty()) {
      return null;
    }
    try {
      body.setTransactionalIdPattern(RegexPrefixer.toBroker(prefix, pattern));
      return null;
    } catch (PatternSyntaxException _) {
      return new ListTransactionsResponseData()
          .setErrorCode(Errors.INVALID_REGULAR_EXPRESSION.code());
    }
  }

  private void describeTransactions(DescribeTransactionsResponseData body) {
    for (var transaction : body.transactionStates()) {
      transaction.setTransactionalId(prefix.strip(transaction.transactionalId()));
      MessageArrays.retain(transaction.topics(), topic -> prefix.owns(topic.topic()));
      rename(transaction.topics(), topic -> topic.setTopic(prefix.strip(topic.topic())));
    }
  }
}
