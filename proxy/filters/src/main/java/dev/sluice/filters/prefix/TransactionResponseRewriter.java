package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Strips the prefix in transaction responses and removes other tenants' transactions and topics.
 */
final class TransactionResponseRewriter {

  private final TenantPrefix prefix;

  TransactionResponseRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable table) {
    table
        .add(
            ApiKeys.ADD_PARTITIONS_TO_TXN,
            AddPartitionsToTxnResponseData.class,
            this::addPartitions)
        .add(
            ApiKeys.TXN_OFFSET_COMMIT,
            TxnOffsetCommitResponseData.class,
            0,
            TransactionRequestRewriter.LAST_COMMIT_TOPIC_NAME_VERSION,
            (body, _) -> body.topics().forEach(topic -> topic.setName(prefix.strip(topic.name()))))
        .add(
            ApiKeys.DESCRIBE_TRANSACTIONS,
            DescribeTransactionsResponseData.class,
            this::describeTransactions)
        .add(ApiKeys.LIST_TRANSACTIONS, ListTransactionsResponseData.class, this::listTransactions);
  }

  private void addPartitions(AddPartitionsToTxnResponseData body, FilterContext context) {
    TenantPrefix.rename(
        body.resultsByTopicV3AndBelow(), topic -> topic.setName(prefix.strip(topic.name())));
  }

  private void describeTransactions(DescribeTransactionsResponseData body, FilterContext context) {
    for (var transaction : body.transactionStates()) {
      transaction.setTransactionalId(prefix.strip(transaction.transactionalId()));
      TenantPrefix.retain(transaction.topics(), topic -> prefix.owns(topic.topic()));
      TenantPrefix.rename(
          transaction.topics(), topic -> topic.setTopic(prefix.strip(topic.topic())));
    }
  }

  private void listTransactions(ListTransactionsResponseData body, FilterContext context) {
    body.setTransactionStates(
        prefix.filterOwned(
            body.transactionStates(),
            ListTransactionsResponseData.TransactionState::transactionalId));
    for (var transaction : body.transactionStates()) {
      transaction.setTransactionalId(prefix.strip(transaction.transactionalId()));
    }
  }
}
