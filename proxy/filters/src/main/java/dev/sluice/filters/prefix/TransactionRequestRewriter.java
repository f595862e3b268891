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
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Adds the prefix to transactional IDs, group IDs and topic names in transaction requests. */
final class TransactionRequestRewriter {

  /** The first version of AddPartitionsToTxn that carries several transactions. */
  static final int FIRST_BATCHED = 4;

  /** Later versions of TxnOffsetCommit use topic IDs. */
  static final int LAST_COMMIT_BY_NAME = 5;

  private final Prefix prefix;

  TransactionRequestRewriter(Prefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable rows) {
    rows.add(
            ApiKeys.INIT_PRODUCER_ID,
            InitProducerIdRequestData.class,
            (body, _) -> body.setTransactionalId(prefix.outOrNull(body.transactionalId())))
        .add(
            ApiKeys.ADD_PARTITIONS_TO_TXN, AddPartitionsToTxnRequestData.class, this::addPartitions)
        .add(
            ApiKeys.ADD_OFFSETS_TO_TXN,
            AddOffsetsToTxnRequestData.class,
            (body, _) ->
                body.setTransactionalId(prefix.out(body.transactionalId()))
                    .setGroupId(prefix.out(body.groupId())))
        .add(
            ApiKeys.END_TXN,
            EndTxnRequestData.class,
            (body, _) -> body.setTransactionalId(prefix.out(body.transactionalId())))
        .add(ApiKeys.TXN_OFFSET_COMMIT, TxnOffsetCommitRequestData.class, this::commitOffsets)
        .add(ApiKeys.WRITE_TXN_MARKERS, WriteTxnMarkersRequestData.class, this::writeMarkers)
        .add(
            ApiKeys.DESCRIBE_TRANSACTIONS,
            DescribeTransactionsRequestData.class,
            (body, _) -> body.setTransactionalIds(prefix.out(body.transactionalIds())))
        .judge(ApiKeys.LIST_TRANSACTIONS, ListTransactionsRequestData.class, this::list);
  }

  private void addPartitions(AddPartitionsToTxnRequestData body, FilterContext exchange) {
    if (exchange.apiVersion() < FIRST_BATCHED) {
      body.setV3AndBelowTransactionalId(prefix.out(body.v3AndBelowTransactionalId()));
      Prefix.rename(body.v3AndBelowTopics(), topic -> topic.setName(prefix.topicOut(topic.name())));
      return;
    }
    Prefix.rename(
        body.transactions(),
        transaction -> {
          transaction.setTransactionalId(prefix.out(transaction.transactionalId()));
          Prefix.rename(
              transaction.topics(), topic -> topic.setName(prefix.topicOut(topic.name())));
        });
  }

  private void commitOffsets(TxnOffsetCommitRequestData body, FilterContext exchange) {
    body.setTransactionalId(prefix.out(body.transactionalId()))
        .setGroupId(prefix.out(body.groupId()));
    if (exchange.apiVersion() <= LAST_COMMIT_BY_NAME) {
      body.topics().forEach(topic -> topic.setName(prefix.topicOut(topic.name())));
    }
  }

  private void writeMarkers(WriteTxnMarkersRequestData body, FilterContext exchange) {
    for (var marker : body.markers()) {
      marker.topics().forEach(topic -> topic.setName(prefix.topicOut(topic.name())));
    }
  }

  private @Nullable ApiMessage list(ListTransactionsRequestData body, FilterContext exchange) {
    var pattern = body.transactionalIdPattern();
    if (pattern == null || pattern.isEmpty()) {
      return null;
    }
    try {
      body.setTransactionalIdPattern(PrefixedPattern.out(prefix, pattern));
      return null;
    } catch (PatternSyntaxException _) {
      return new ListTransactionsResponseData()
          .setErrorCode(Errors.INVALID_REGULAR_EXPRESSION.code());
    }
  }
}
