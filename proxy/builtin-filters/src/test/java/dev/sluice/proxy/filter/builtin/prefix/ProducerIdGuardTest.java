// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.ShortCircuit;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProducerIdGuardTest {
  private static final long OWN_ID = 7;
  private static final long FOREIGN_ID = 8;
  private static final int COORDINATOR = 2;

  private final TopicPrefixFilter filter = new TopicPrefixFilter(new TenantPrefix("a."));
  private final Cluster cluster = new Cluster();

  @Test
  void shouldAskCoordinatorOnceForOwnProducerId() {
    assertThat(commit(OWN_ID, 4)).isEqualTo(Errors.NONE);
    assertThat(commit(OWN_ID, 4)).isEqualTo(Errors.NONE);
    assertThat(cluster.requests)
        .containsExactly("ApiVersions", "DescribeTransactions", "FindCoordinator", "broker 2");
  }

  @ParameterizedTest
  @CsvSource({
    "NONE, NONE, INVALID_PRODUCER_ID_MAPPING",
    "TRANSACTIONAL_ID_AUTHORIZATION_FAILED, NONE, TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
    "NOT_COORDINATOR, NONE, INVALID_PRODUCER_ID_MAPPING",
    "NOT_COORDINATOR, TRANSACTIONAL_ID_NOT_FOUND, INVALID_PRODUCER_ID_MAPPING",
    "NOT_COORDINATOR, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE",
    "NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE",
    "NOT_COORDINATOR, TRANSACTIONAL_ID_AUTHORIZATION_FAILED, ILLEGAL_GENERATION"
  })
  void shouldRejectForeignProducerId(Errors local, Errors remote, Errors expected) {
    cluster.localError = local;
    cluster.remoteError = remote;
    assertThat(commit(FOREIGN_ID, 4)).isEqualTo(expected);
    assertThat(commit(FOREIGN_ID, 4)).isEqualTo(expected);
  }

  @Test
  void shouldKeepRecentProducerIdsWhenCacheIsFull() {
    for (long id = 1; id <= 100_001; id++) {
      var context = newContext(ApiKeys.ADD_OFFSETS_TO_TXN, 3);
      var _ =
          filter.onRequest(
              context,
              new AddOffsetsToTxnRequestData().setTransactionalId("app").setProducerId(id));
      var _ = filter.onResponse(context, new AddOffsetsToTxnResponseData());
    }
    cluster.reachable = false;
    assertThat(commit(100_000, 4)).isEqualTo(Errors.NONE);
    assertThat(commit(1, 4)).isEqualTo(Errors.ILLEGAL_GENERATION);
  }

  @Test
  void shouldMakeClientAbortIfCoordinatorIsUnreachable() {
    cluster.reachable = false;
    assertThat(commit(OWN_ID, 3)).isEqualTo(Errors.ILLEGAL_GENERATION);
    assertThat(commit(OWN_ID, 2)).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
  }

  @Test
  void shouldNotSendDescribeTransactionsToBrokerWithoutIt() {
    cluster.versions = apiVersions(3, false);
    assertThat(commit(OWN_ID, 3)).isEqualTo(Errors.ILLEGAL_GENERATION);
    assertThat(cluster.requests).containsExactly("ApiVersions");
  }

  @Test
  void shouldLearnOnlyFromSuccessfulAddOffsetsToTxn() {
    addOffsets(OWN_ID, Errors.NONE);
    addOffsets(FOREIGN_ID, Errors.INVALID_PRODUCER_ID_MAPPING);
    assertThat(commit(OWN_ID, 4)).isEqualTo(Errors.NONE);
    assertThat(cluster.requests).isEmpty();
    assertThat(commit(FOREIGN_ID, 4)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
  }

  @Test
  void shouldLeaveCheckToKafka4ButNotTrustIdOnOlderBroker() {
    cluster.versions = apiVersions(5, true);
    assertThat(commit(FOREIGN_ID, 5)).isEqualTo(Errors.NONE);
    assertThat(commit(FOREIGN_ID, 4)).isEqualTo(Errors.NONE);
    assertThat(cluster.requests).containsExactly("ApiVersions");
    cluster.versions = apiVersions(4, true);
    assertThat(commit(FOREIGN_ID, 4)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
  }

  private void addOffsets(long producerId, Errors error) {
    assertThat(filter.selector().matchesResponse(ApiKeys.ADD_OFFSETS_TO_TXN.id, (short) 3))
        .isTrue();
    var context = newContext(ApiKeys.ADD_OFFSETS_TO_TXN, 3);
    var request =
        new AddOffsetsToTxnRequestData().setTransactionalId("app").setProducerId(producerId);
    filter.onRequest(context, request).toCompletableFuture().join();
    var response = new AddOffsetsToTxnResponseData().setErrorCode(error.code());
    filter.onResponse(context, response).toCompletableFuture().join();
  }

  /** Returns {@code NONE} if the request is forwarded. */
  private Errors commit(long producerId, int version) {
    var topic =
        new TxnOffsetCommitRequestTopic()
            .setName("orders")
            .setPartitions(List.of(new TxnOffsetCommitRequestPartition()));
    var request =
        new TxnOffsetCommitRequestData()
            .setGroupId("g")
            .setTransactionalId("app")
            .setProducerId(producerId)
            .setTopics(new ArrayList<>(List.of(topic)));
    var result = filter.onRequest(newContext(ApiKeys.TXN_OFFSET_COMMIT, version), request);
    if (!(result.toCompletableFuture().join() instanceof ShortCircuit(var response))) {
      return Errors.NONE;
    }
    var rejected = ((TxnOffsetCommitResponseData) response).topics().getFirst();
    assertThat(rejected.name()).isEqualTo("orders");
    return Errors.forCode(rejected.partitions().getFirst().errorCode());
  }

  private FilterContext newContext(ApiKeys api, int version) {
    return new FilterContext(
        new RequestHeader(api.id, (short) version, 1, "client"),
        InetSocketAddress.createUnresolved("client", 1),
        cluster);
  }

  static ApiMessage apiVersions(int txnOffsetCommit, boolean describeTransactions) {
    var response = new ApiVersionsResponseData();
    response
        .apiKeys()
        .add(
            new ApiVersion()
                .setApiKey(ApiKeys.TXN_OFFSET_COMMIT.id)
                .setMaxVersion((short) txnOffsetCommit));
    if (describeTransactions) {
      response.apiKeys().add(new ApiVersion().setApiKey(ApiKeys.DESCRIBE_TRANSACTIONS.id));
    }
    return response;
  }

  private static final class Cluster implements FilterKafkaClient {
    final List<String> requests = new ArrayList<>();
    ApiMessage versions = apiVersions(4, true);
    Errors localError = Errors.NOT_COORDINATOR;
    Errors remoteError = Errors.NONE;
    boolean reachable = true;

    @Override
    public CompletionStage<ApiMessage> send(ApiMessage request, short version) {
      requests.add(ApiKeys.forId(request.apiKey()).name);
      return completedFuture(
          switch (request) {
            case ApiVersionsRequestData _ -> versions;
            case FindCoordinatorRequestData _ ->
                new FindCoordinatorResponseData().setNodeId(COORDINATOR);
            default -> describe(request, localError);
          });
    }

    @Override
    public CompletionStage<ApiMessage> sendTo(int nodeId, ApiMessage request, short version) {
      requests.add("broker " + nodeId);
      return reachable
          ? completedFuture(describe(request, remoteError))
          : UNAVAILABLE.send(request, version);
    }

    private static ApiMessage describe(ApiMessage request, Errors error) {
      assertThat(((DescribeTransactionsRequestData) request).transactionalIds())
          .containsExactly("a.app");
      return new DescribeTransactionsResponseData()
          .setTransactionStates(
              List.of(new TransactionState().setErrorCode(error.code()).setProducerId(OWN_ID)));
    }
  }
}
