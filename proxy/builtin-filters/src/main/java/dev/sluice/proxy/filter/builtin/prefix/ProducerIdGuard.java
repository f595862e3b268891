// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.builtin.message.OncePerMinute;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps other tenants' producer IDs out of TxnOffsetCommit. Works on broker-side names.
 * Thread-safe.
 *
 * <p>Tenants share the partitions of {@code __consumer_offsets}. Before Kafka 4.0, a broker accepts
 * any higher epoch for a producer ID that has uncommitted offsets there, after which the owner's
 * transaction cannot end. Other requests with a producer ID go to the tenant's own partitions, or
 * to the transaction coordinator, which compares it with the transactional ID.
 *
 * <p>Kafka never gives a producer ID to a second transactional ID, so a positive result is cached.
 */
final class ProducerIdGuard {

  /** The TxnOffsetCommit version of Kafka 4.0, whose brokers verify a change of epoch. */
  private static final short KAFKA_4_VERSION = 5;

  /** The first TxnOffsetCommit version in which clients expect ILLEGAL_GENERATION. */
  private static final short GENERATION_VERSION = 3;

  private static final short FIND_COORDINATOR_VERSION = 3;
  private static final Logger LOG = LoggerFactory.getLogger(ProducerIdGuard.class);

  private record ClaimedId(long producerId) {}

  private final TenantPrefix prefix;
  private final OwnedIdCache<Long> owned = new OwnedIdCache<>(System::nanoTime);
  private final OncePerMinute failureLog = new OncePerMinute();

  ProducerIdGuard(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  /** Remembers a request's producer ID until the transaction coordinator has accepted it. */
  void onRequest(FilterContext context, ApiMessage request) {
    if (request instanceof AddOffsetsToTxnRequestData addOffsets) {
      context.attach(new ClaimedId(addOffsets.producerId()));
    }
  }

  void onResponse(FilterContext context, ApiMessage response) {
    var claimed = context.attachment(ClaimedId.class);
    if (claimed != null
        && response instanceof AddOffsetsToTxnResponseData addOffsets
        && addOffsets.errorCode() == Errors.NONE.code()) {
      owned.add(claimed.producerId());
    }
  }

  /** Returns {@code NONE} if the request may be forwarded, and otherwise the client's error. */
  CompletionStage<Errors> verify(FilterContext context, TxnOffsetCommitRequestData request) {
    if (context.apiVersion() >= KAFKA_4_VERSION || owned.contains(request.producerId())) {
      return completedFuture(Errors.NONE);
    }
    var broker = context.upstream();
    return broker
        .send(new ApiVersionsRequestData(), (short) 0)
        .thenCompose(versions -> lookUp(broker, (ApiVersionsResponseData) versions, request))
        .exceptionally(
            failure -> {
              logFailure(failure);
              // Clients abort after these errors. The next transaction may fill the cache.
              return context.apiVersion() >= GENERATION_VERSION
                  ? Errors.ILLEGAL_GENERATION
                  : Errors.GROUP_AUTHORIZATION_FAILED;
            });
  }

  private CompletionStage<Errors> lookUp(
      FilterKafkaClient broker,
      ApiVersionsResponseData versions,
      TxnOffsetCommitRequestData request) {
    var commit = versions.apiKeys().find(ApiKeys.TXN_OFFSET_COMMIT.id);
    if (commit != null && commit.maxVersion() >= KAFKA_4_VERSION) {
      return completedFuture(Errors.NONE);
    }
    if (versions.apiKeys().find(ApiKeys.DESCRIBE_TRANSACTIONS.id) == null) {
      return CompletableFuture.failedFuture(
          Errors.UNSUPPORTED_VERSION.exception("DescribeTransactions requires Kafka 3.0"));
    }
    // This broker may be the coordinator. It also checks the client's permission in either case.
    return broker
        .send(describeRequest(request), (short) 0)
        .thenApply(ProducerIdGuard::transaction)
        .thenCompose(
            transaction ->
                switch (Errors.forCode(transaction.errorCode())) {
                  case NOT_COORDINATOR -> askCoordinator(broker, request);
                  case TRANSACTIONAL_ID_AUTHORIZATION_FAILED ->
                      completedFuture(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
                  default -> completedFuture(compare(transaction, request));
                });
  }

  private CompletionStage<Errors> askCoordinator(
      FilterKafkaClient broker, TxnOffsetCommitRequestData request) {
    var find =
        new FindCoordinatorRequestData()
            .setKeyType(CoordinatorType.TRANSACTION.id())
            .setKey(request.transactionalId());
    return broker
        .send(find, FIND_COORDINATOR_VERSION)
        .thenApply(FindCoordinatorResponseData.class::cast)
        .thenCompose(
            coordinator ->
                coordinator.errorCode() == Errors.NONE.code()
                    ? broker
                        .sendTo(coordinator.nodeId(), describeRequest(request), (short) 0)
                        .thenApply(response -> compare(transaction(response), request))
                    : completedFuture(Errors.COORDINATOR_NOT_AVAILABLE));
  }

  private Errors compare(TransactionState transaction, TxnOffsetCommitRequestData request) {
    var error = Errors.forCode(transaction.errorCode());
    if (error == Errors.NONE && transaction.producerId() == request.producerId()) {
      owned.add(request.producerId());
      return Errors.NONE;
    }
    return switch (error) {
      case NONE, TRANSACTIONAL_ID_NOT_FOUND -> Errors.INVALID_PRODUCER_ID_MAPPING;
      case NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE ->
          Errors.COORDINATOR_NOT_AVAILABLE;
      default -> throw error.exception();
    };
  }

  private static ApiMessage describeRequest(TxnOffsetCommitRequestData request) {
    return new DescribeTransactionsRequestData()
        .setTransactionalIds(List.of(request.transactionalId()));
  }

  private static TransactionState transaction(ApiMessage response) {
    return ((DescribeTransactionsResponseData) response).transactionStates().getFirst();
  }

  private void logFailure(Throwable failure) {
    if (failureLog.tryAcquire()) {
      LOG.atWarn()
          .addKeyValue("prefix", prefix.prepend(""))
          .addKeyValue(
              "cause", Objects.requireNonNullElse(failure.getCause(), failure).getMessage())
          .log(
              "Rejected TxnOffsetCommit because the transaction coordinator could not confirm the producer ID. If the cluster uses SASL or ACLs, set targetCluster.discovery and grant that user Describe on the tenant's transactional IDs. Kafka 4.0 and later do not need this.");
    }
  }
}
