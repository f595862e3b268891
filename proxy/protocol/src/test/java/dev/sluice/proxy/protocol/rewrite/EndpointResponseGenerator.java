// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.DecodeMode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Generates random responses for the APIs that can include node endpoints. */
final class EndpointResponseGenerator {

  /** The endpoint fields common to all four APIs. */
  record Node(int id, String host, int port, @Nullable String rack) {}

  private final RandomGenerator random;
  private final int maxRecordBytes;

  EndpointResponseGenerator(RandomGenerator random, int maxRecordBytes) {
    this.random = random;
    this.maxRecordBytes = maxRecordBytes;
  }

  static List<ApiKeys> keys() {
    return List.of(ApiKeys.PRODUCE, ApiKeys.FETCH, ApiKeys.SHARE_FETCH, ApiKeys.SHARE_ACKNOWLEDGE);
  }

  static List<Short> versions(ApiKeys key) {
    return key.allVersions().stream()
        .filter(version -> ApiRegistry.responseDecodeMode(key.id, version) == DecodeMode.SCANNED)
        .toList();
  }

  ApiMessage response(ApiKeys key, short version, List<Node> nodes) {
    var message =
        switch (key) {
          case PRODUCE -> produce(version);
          case FETCH -> fetch(version);
          case SHARE_FETCH -> shareFetch();
          case SHARE_ACKNOWLEDGE -> shareAcknowledge(version);
          default -> throw new IllegalArgumentException(key.name);
        };
    nodes.forEach(node -> addEndpoint(message, node));
    return message;
  }

  static void clearEndpoints(ApiMessage message) {
    switch (message) {
      case ProduceResponseData m -> m.nodeEndpoints().clear();
      case FetchResponseData m -> m.nodeEndpoints().clear();
      case ShareFetchResponseData m -> m.nodeEndpoints().clear();
      case ShareAcknowledgeResponseData m -> m.nodeEndpoints().clear();
      default -> throw new IllegalArgumentException(message.toString());
    }
  }

  static List<Node> nodes(ApiMessage message) {
    return switch (message) {
      case ProduceResponseData m ->
          m.nodeEndpoints().valuesList().stream()
              .map(n -> new Node(n.nodeId(), n.host(), n.port(), n.rack()))
              .toList();
      case FetchResponseData m ->
          m.nodeEndpoints().valuesList().stream()
              .map(n -> new Node(n.nodeId(), n.host(), n.port(), n.rack()))
              .toList();
      case ShareFetchResponseData m ->
          m.nodeEndpoints().valuesList().stream()
              .map(n -> new Node(n.nodeId(), n.host(), n.port(), n.rack()))
              .toList();
      case ShareAcknowledgeResponseData m ->
          m.nodeEndpoints().valuesList().stream()
              .map(n -> new Node(n.nodeId(), n.host(), n.port(), n.rack()))
              .toList();
      default -> throw new IllegalArgumentException(message.toString());
    };
  }

  private static void addEndpoint(ApiMessage message, Node node) {
    switch (message) {
      case ProduceResponseData m ->
          m.nodeEndpoints()
              .add(
                  new ProduceResponseData.NodeEndpoint()
                      .setNodeId(node.id)
                      .setHost(node.host)
                      .setPort(node.port)
                      .setRack(node.rack));
      case FetchResponseData m ->
          m.nodeEndpoints()
              .add(
                  new FetchResponseData.NodeEndpoint()
                      .setNodeId(node.id)
                      .setHost(node.host)
                      .setPort(node.port)
                      .setRack(node.rack));
      case ShareFetchResponseData m ->
          m.nodeEndpoints()
              .add(
                  new ShareFetchResponseData.NodeEndpoint()
                      .setNodeId(node.id)
                      .setHost(node.host)
                      .setPort(node.port)
                      .setRack(node.rack));
      case ShareAcknowledgeResponseData m ->
          m.nodeEndpoints()
              .add(
                  new ShareAcknowledgeResponseData.NodeEndpoint()
                      .setNodeId(node.id)
                      .setHost(node.host)
                      .setPort(node.port)
                      .setRack(node.rack));
      default -> throw new IllegalArgumentException(message.toString());
    }
  }

  private ProduceResponseData produce(short version) {
    var message = new ProduceResponseData().setThrottleTimeMs(random.nextInt());
    for (var t = random.nextInt(4); t > 0; t--) {
      var topic = new ProduceResponseData.TopicProduceResponse();
      topic =
          version >= 13
              ? topic.setTopicId(new Uuid(t, random.nextLong()))
              : topic.setName("t" + t + randomString(300));
      topic.setPartitionResponses(randomList(9, this::producePartition));
      message.responses().add(topic);
    }
    return message;
  }

  private ProduceResponseData.PartitionProduceResponse producePartition() {
    var partition =
        new ProduceResponseData.PartitionProduceResponse()
            .setIndex(random.nextInt())
            .setBaseOffset(random.nextLong());
    if (random.nextInt(3) > 0) {
      return partition; // The common case without errors.
    }
    partition
        .setErrorMessage(randomNullableString())
        .setRecordErrors(
            randomList(
                3,
                () ->
                    new ProduceResponseData.BatchIndexAndErrorMessage()
                        .setBatchIndex(7)
                        .setBatchIndexErrorMessage(randomNullableString())));
    if (random.nextBoolean()) {
      partition.setCurrentLeader(
          new ProduceResponseData.LeaderIdAndEpoch().setLeaderId(3).setLeaderEpoch(9));
    }
    return partition;
  }

  private FetchResponseData fetch(short version) {
    return new FetchResponseData()
        .setThrottleTimeMs(random.nextInt())
        .setSessionId(random.nextInt())
        .setResponses(
            randomList(
                4,
                () ->
                    new FetchResponseData.FetchableTopicResponse()
                        .setTopic(version >= 13 ? "" : randomString(300))
                        .setTopicId(new Uuid(random.nextLong(), random.nextLong()))
                        .setPartitions(randomList(5, this::fetchPartition))));
  }

  private FetchResponseData.PartitionData fetchPartition() {
    var partition =
        new FetchResponseData.PartitionData()
            .setPartitionIndex(random.nextInt())
            .setHighWatermark(random.nextLong())
            .setRecords(random.nextInt(4) == 0 ? null : records())
            .setAbortedTransactions(
                random.nextBoolean()
                    ? null
                    : randomList(
                        200,
                        () ->
                            new FetchResponseData.AbortedTransaction()
                                .setFirstOffset(random.nextLong())));
    if (random.nextBoolean()) {
      partition.setCurrentLeader(
          new FetchResponseData.LeaderIdAndEpoch().setLeaderId(3).setLeaderEpoch(9));
    }
    if (random.nextBoolean()) {
      partition.setDivergingEpoch(
          new FetchResponseData.EpochEndOffset().setEpoch(1).setEndOffset(5));
    }
    return partition;
  }

  private ShareFetchResponseData shareFetch() {
    var message =
        new ShareFetchResponseData()
            .setErrorMessage(randomNullableString())
            .setAcquisitionLockTimeoutMs(30_000);
    for (var t = random.nextInt(4); t > 0; t--) {
      var topic =
          new ShareFetchResponseData.ShareFetchableTopicResponse().setTopicId(new Uuid(t, 1));
      for (var p = random.nextInt(5); p > 0; p--) {
        topic
            .partitions()
            .add(
                new ShareFetchResponseData.PartitionData()
                    .setPartitionIndex(p)
                    .setErrorMessage(randomNullableString())
                    .setAcknowledgeErrorMessage(randomNullableString())
                    .setRecords(records())
                    .setAcquiredRecords(
                        randomList(
                            9,
                            () ->
                                new ShareFetchResponseData.AcquiredRecords()
                                    .setFirstOffset(random.nextLong()))));
      }
      message.responses().add(topic);
    }
    return message;
  }

  private ShareAcknowledgeResponseData shareAcknowledge(short version) {
    var message =
        new ShareAcknowledgeResponseData()
            .setErrorMessage(randomNullableString())
            .setAcquisitionLockTimeoutMs(version >= 2 ? 30_000 : 0);
    for (var t = random.nextInt(4); t > 0; t--) {
      var topic =
          new ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse()
              .setTopicId(new Uuid(t, 1));
      for (var p = random.nextInt(5); p > 0; p--) {
        topic
            .partitions()
            .add(
                new ShareAcknowledgeResponseData.PartitionData()
                    .setPartitionIndex(p)
                    .setErrorMessage(randomNullableString()));
      }
      message.responses().add(topic);
    }
    return message;
  }

  private <T> List<T> randomList(int max, Supplier<T> supplier) {
    var list = new ArrayList<T>();
    for (var i = random.nextInt(max + 1); i > 0; i--) {
      list.add(supplier.get());
    }
    return list;
  }

  private BaseRecords records() {
    var bytes =
        new byte[random.nextBoolean() ? random.nextInt(3) : random.nextInt(maxRecordBytes + 1)];
    random.nextBytes(bytes);
    return MemoryRecords.readableRecords(ByteBuffer.wrap(bytes));
  }

  private @Nullable String randomNullableString() {
    return random.nextBoolean() ? null : randomString(200);
  }

  private String randomString(int max) {
    return "é".repeat(random.nextInt(max / 2));
  }
}
