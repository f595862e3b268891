package dev.sluice.filters.prefix;

import com.google.re2j.PatternSyntaxException;
import dev.sluice.filter.FilterContext;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Adds the prefix to transactional IDs, group IDs and topic names in transaction requests. */
final class TransactionRequestRewriter {

  /** Later versions of TxnOffsetCommit use topic IDs. */
  static final int LAST_COMMIT_TOPIC_NAME_VERSION = 5;

  private final TenantPrefix prefix;

  TransactionRequestRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable table) {
    table
        .add(
            ApiKeys.INIT_PRODUCER_ID,
            InitProducerIdRequestData.class,
            (body, _) -> body.setTransactionalId(prefix.prependOrNull(body.transactionalId())))
        .add(
            ApiKeys.ADD_PARTITIONS_TO_TXN, AddPartitionsToTxnRequestData.class, this::addPartitions)
        .add(
            ApiKeys.ADD_OFFSETS_TO_TXN,
            AddOffsetsToTxnRequestData.class,
            (body, _) ->
                body.setTransactionalId(prefix.prepend(body.transactionalId()))
                    .setGroupId(prefix.prepend(body.groupId())))
        .add(
            ApiKeys.END_TXN,
            EndTxnRequestData.class,
            (body, _) -> body.setTransactionalId(prefix.prepend(body.transactionalId())))
        .add(ApiKeys.TXN_OFFSET_COMMIT, TxnOffsetCommitRequestData.class, this::commitOffsets)
        .add(
            ApiKeys.DESCRIBE_TRANSACTIONS,
            DescribeTransactionsRequestData.class,
            (body, _) -> body.setTransactionalIds(prefix.prepend(body.transactionalIds())))
        .addShortCircuiting(
            ApiKeys.LIST_TRANSACTIONS, ListTransactionsRequestData.class, this::listTransactions);
  }

  private void addPartitions(AddPartitionsToTxnRequestData body, FilterContext context) {
    body.setV3AndBelowTransactionalId(prefix.prepend(body.v3AndBelowTransactionalId()));
    TenantPrefix.rename(
        body.v3AndBelowTopics(), topic -> topic.setName(prefix.prependToTopic(topic.name())));
  }

  private void commitOffsets(TxnOffsetCommitRequestData body, FilterContext context) {
    body.setTransactionalId(prefix.prepend(body.transactionalId()))
        .setGroupId(prefix.prepend(body.groupId()));
    if (context.apiVersion() <= LAST_COMMIT_TOPIC_NAME_VERSION) {
      body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
    }
  }

  private @Nullable ApiMessage listTransactions(
      ListTransactionsRequestData body, FilterContext context) {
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
}
