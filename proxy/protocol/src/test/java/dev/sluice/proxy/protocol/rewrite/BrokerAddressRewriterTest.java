// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.BufferLeakTracker;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.ReferenceCodec;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BrokerAddressRewriterTest {

  private static final int UNMAPPED_NODE_ID = 99;

  private final BufferLeakTracker buffers = new BufferLeakTracker();
  private final List<String> reportedAddresses = new ArrayList<>();
  private final BrokerAddressRewriter rewriter =
      new BrokerAddressRewriter(
          BrokerAddressRewriterTest::advertisedAddress, this::recordAddress, _ -> {});

  @AfterEach
  void tearDown() {
    buffers.assertAllReleased();
  }

  @Test
  void shouldRewriteOnlyBrokerAddressesInMetadata() throws MalformedFrameException {
    for (var version : versions(ApiKeys.METADATA)) {
      var original = metadata(version, 0, 1, 2);
      var expected = original.duplicate();
      expected
          .brokers()
          .forEach(
              broker -> broker.setHost("here" + broker.nodeId()).setPort(9000 + broker.nodeId()));
      assertThat(rewrite(ApiKeys.METADATA, version, original))
          .as("v%s", version)
          .isEqualTo(expected);
    }
    assertThat(reportedAddresses)
        .contains("0 there0:7000 rack0", "1 there1:7001 null", "2 there2:7002 rack2");
  }

  @Test
  void shouldRewriteOnlyBrokerAddressesInLargeMetadata() throws MalformedFrameException {
    for (var version : versions(ApiKeys.METADATA)) {
      var original = withManyTopics(metadata(version, 0, UNMAPPED_NODE_ID, 1));
      var expected = original.duplicate();
      expected.brokers().removeIf(broker -> broker.nodeId() == UNMAPPED_NODE_ID);
      expected
          .brokers()
          .forEach(
              broker -> broker.setHost("here" + broker.nodeId()).setPort(9000 + broker.nodeId()));
      assertThat(rewrite(ApiKeys.METADATA, version, original))
          .as("v%s", version)
          .isEqualTo(expected);
    }
    assertThat(reportedAddresses).contains("0 there0:7000 rack0", "99 there99:7099 null");
  }

  @Test
  void shouldRejectOversizedBrokerList() {
    var original = metadata((short) 12, IntStream.range(0, 1_100).toArray());
    original.brokers().forEach(broker -> broker.setHost("h".repeat(250)));
    assertThatThrownBy(() -> rewrite(ApiKeys.METADATA, (short) 12, original))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("cannot parse the broker list in the first 262144 bytes");
    assertThat(reportedAddresses).isEmpty();
  }

  private static MetadataResponseData withManyTopics(MetadataResponseData message) {
    for (int i = 0; i < BrokerAddressRewriter.MAX_BROKER_LIST_BYTES / 200; i++) {
      message.topics().add(new MetadataResponseTopic().setName("t".repeat(200) + i));
    }
    return message;
  }

  @Test
  void shouldOmitUnmappedBrokerButKeepLeaderId() throws MalformedFrameException {
    for (var version : versions(ApiKeys.METADATA)) {
      var response =
          (MetadataResponseData)
              rewrite(ApiKeys.METADATA, version, metadata(version, UNMAPPED_NODE_ID, 1));
      assertThat(response.brokers().valuesList())
          .extracting(MetadataResponseBroker::host)
          .containsExactly("here1");
      var partition = response.topics().valuesList().getFirst().partitions().getFirst();
      assertThat(partition.leaderId()).isEqualTo(UNMAPPED_NODE_ID);
      assertThat(partition.errorCode()).isZero();
    }
    assertThat(reportedAddresses).contains("99 there99:7099 null");
  }

  @Test
  void shouldPreserveEmptyMetadata() throws MalformedFrameException {
    for (var version : versions(ApiKeys.METADATA)) {
      var original = new MetadataResponseData().setErrorCode((short) (version >= 13 ? 129 : 0));
      assertThat(rewrite(ApiKeys.METADATA, version, original)).isEqualTo(original);
    }
    assertThat(reportedAddresses).isEmpty();
  }

  @Test
  void shouldPreserveUnknownTaggedFields() throws MalformedFrameException {
    var original = metadata((short) 12, 1);
    original.unknownTaggedFields().add(new RawTaggedField(77, new byte[] {1, 2, 3}));
    var response = rewrite(ApiKeys.METADATA, (short) 12, original);
    assertThat(response.unknownTaggedFields()).isEqualTo(original.unknownTaggedFields());
  }

  @Test
  void shouldRewriteCoordinatorAddresses() throws MalformedFrameException {
    for (var version : versions(ApiKeys.FIND_COORDINATOR)) {
      var response = coordinators(version, coordinator(1), coordinator(2));
      assertThat(rewrite(ApiKeys.FIND_COORDINATOR, version, response))
          .isEqualTo(
              coordinators(
                  version, withProxyAddress(coordinator(1)), withProxyAddress(coordinator(2))));
    }
    assertThat(reportedAddresses).contains("1 there1:7001 null");
  }

  @Test
  void shouldReportOnlyUnmappedCoordinatorAsUnavailable() throws MalformedFrameException {
    for (var version : versions(ApiKeys.FIND_COORDINATOR)) {
      var actual =
          rewrite(
              ApiKeys.FIND_COORDINATOR,
              version,
              coordinators(version, coordinator(UNMAPPED_NODE_ID), coordinator(2)));
      var unavailable =
          new Coordinator()
              .setKey("group99")
              .setErrorCode((short) 15)
              .setErrorMessage(
                  version == 0 ? "" : "The coordinator, broker 99, is not exposed by this gateway.")
              .setNodeId(-1)
              .setPort(-1);
      assertThat(actual)
          .isEqualTo(coordinators(version, unavailable, withProxyAddress(coordinator(2))));
    }
  }

  @Test
  void shouldPreserveCoordinatorError() throws MalformedFrameException {
    for (var version : versions(ApiKeys.FIND_COORDINATOR)) {
      var error =
          new Coordinator()
              .setKey("x")
              .setErrorCode((short) 15)
              .setErrorMessage(version == 0 ? "" : null)
              .setNodeId(-1)
              .setPort(-1);
      var original = coordinators(version, error);
      assertThat(rewrite(ApiKeys.FIND_COORDINATOR, version, original)).isEqualTo(original);
    }
    assertThat(reportedAddresses).isEmpty();
  }

  @Test
  void shouldRewriteDescribeClusterAddresses() throws MalformedFrameException {
    for (var version : versions(ApiKeys.DESCRIBE_CLUSTER)) {
      var original = cluster(version, 1, 2, UNMAPPED_NODE_ID);
      var expected = original.duplicate();
      expected.brokers().removeIf(broker -> broker.brokerId() == UNMAPPED_NODE_ID);
      expected
          .brokers()
          .forEach(
              broker ->
                  broker.setHost("here" + broker.brokerId()).setPort(9000 + broker.brokerId()));
      assertThat(rewrite(ApiKeys.DESCRIBE_CLUSTER, version, original)).isEqualTo(expected);
    }
    assertThat(reportedAddresses)
        .contains("1 there1:7001 null", "2 there2:7002 rack2", "99 there99:7099 null");
  }

  @Test
  void shouldHideControllerEndpoints() throws MalformedFrameException {
    var original = cluster((short) 2, 1, 2).setEndpointType((byte) 2);
    var response =
        (DescribeClusterResponseData) rewrite(ApiKeys.DESCRIBE_CLUSTER, (short) 2, original);
    assertThat(response.brokers()).isEmpty();
    assertThat(response.controllerId()).isEqualTo(2);
    assertThat(reportedAddresses).isEmpty();
  }

  @Test
  void shouldThrowWhenApiHasNoBrokerList() {
    assertThatThrownBy(
            () ->
                rewriter.rewrite(
                    (short) 0, (short) 9, buffers.allocator.heapBuffer(0), buffers.allocator))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void shouldRewriteOrRejectCorruptedResponse() {
    for (var version : versions(ApiKeys.METADATA)) {
      checkMutations(ApiKeys.METADATA, version, metadata(version, 0, 1));
    }
    for (var version : versions(ApiKeys.FIND_COORDINATOR)) {
      checkMutations(
          ApiKeys.FIND_COORDINATOR, version, coordinators(version, coordinator(1), coordinator(2)));
    }
    for (var version : versions(ApiKeys.DESCRIBE_CLUSTER)) {
      checkMutations(ApiKeys.DESCRIBE_CLUSTER, version, cluster(version, 1, 2));
    }
  }

  @Test
  void shouldRejectTrailingBytes() {
    var body =
        ReferenceCodec.responseBody(ApiKeys.METADATA, (short) 12, metadata((short) 12, 1))
            .writeByte(0);
    assertThatThrownBy(
            () -> rewriter.rewrite(ApiKeys.METADATA.id, (short) 12, body, buffers.allocator))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("Metadata version 12: 1 trailing bytes");
  }

  @Test
  void shouldRejectInvalidUtf8ThatOverflowsStringLength() {
    var original = metadata((short) 1, 1);
    original.topics().valuesList().getFirst().setName("x".repeat(32_000));
    var body = ReferenceCodec.responseBody(ApiKeys.METADATA, (short) 1, original);
    for (var i = body.readerIndex(); i < body.writerIndex(); i++) {
      if (body.getByte(i) == 'x') {
        body.setByte(i, 0xff);
      }
    }
    assertThatThrownBy(
            () -> rewriter.rewrite(ApiKeys.METADATA.id, (short) 1, body, buffers.allocator))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("cannot encode the message");
  }

  private void checkMutations(ApiKeys key, short version, ApiMessage message) {
    var original = ReferenceCodec.responseBody(key, version, message);
    for (var i = original.readerIndex(); i < original.writerIndex(); i++) {
      for (var value :
          new int[] {0, 1, 2, 0x7f, 0x80, 0xff, original.getByte(i) ^ 1, original.getByte(i) + 1}) {
        assertRewrittenOrRejected(
            key, version, original.copy().setByte(i - original.readerIndex(), value));
      }
      assertRewrittenOrRejected(
          key, version, original.slice(original.readerIndex(), i - original.readerIndex()));
    }
  }

  private void assertRewrittenOrRejected(ApiKeys key, short version, ByteBuf body) {
    try {
      rewriter.rewrite(key.id, version, body, buffers.allocator).release();
    } catch (MalformedFrameException e) {
      assertThat(e).hasMessageStartingWith("Invalid response to " + ApiRegistry.name(key.id));
    }
  }

  private ApiMessage rewrite(ApiKeys key, short version, ApiMessage original)
      throws MalformedFrameException {
    var body = ReferenceCodec.responseBody(key, version, original);
    var size = body.readableBytes();
    var frame = rewriter.rewrite(key.id, version, body, buffers.allocator);
    try {
      assertThat(body.readableBytes()).isEqualTo(size);
      return ReferenceCodec.parse(key, version, frame);
    } finally {
      frame.release();
    }
  }

  private static List<Short> versions(ApiKeys key) {
    return key.allVersions().stream()
        .filter(version -> ApiRegistry.isDecodable(key.id, version))
        .toList();
  }

  private static @Nullable Endpoint advertisedAddress(int nodeId) {
    return nodeId < 0 || nodeId >= UNMAPPED_NODE_ID
        ? null
        : new Endpoint("here" + nodeId, 9000 + nodeId);
  }

  private void recordAddress(int nodeId, String host, int port, @Nullable String rack) {
    reportedAddresses.add(nodeId + " " + host + ":" + port + " " + rack);
  }

  private static @Nullable String rack(int id) {
    return id % 2 == 0 ? "rack" + id : null;
  }

  private static MetadataResponseData metadata(short version, int... ids) {
    var message = new MetadataResponseData().setThrottleTimeMs(version >= 3 ? 17 : 0);
    if (version >= 1) {
      message.setControllerId(ids[0]);
    }
    if (version >= 2) {
      message.setClusterId("cluster");
    }
    for (var id : ids) {
      message
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(id)
                  .setHost("there" + id)
                  .setPort(7000 + id)
                  .setRack(version == 0 ? null : rack(id)));
    }
    var partition =
        new MetadataResponsePartition()
            .setPartitionIndex(3)
            .setLeaderId(ids[0])
            .setReplicaNodes(List.of(ids[0], 7))
            .setIsrNodes(List.of(ids[0]));
    message
        .topics()
        .add(new MetadataResponseTopic().setName("t").setPartitions(List.of(partition)));
    message.topics().add(new MetadataResponseTopic().setName("gone").setErrorCode((short) 3));
    return message;
  }

  private static Coordinator coordinator(int id) {
    return new Coordinator()
        .setKey("group" + id)
        .setNodeId(id)
        .setHost("there" + id)
        .setPort(7000 + id);
  }

  private static Coordinator withProxyAddress(Coordinator coordinator) {
    return coordinator.setHost("here" + coordinator.nodeId()).setPort(9000 + coordinator.nodeId());
  }

  /** Versions before 4 hold only the first coordinator. */
  private static FindCoordinatorResponseData coordinators(short version, Coordinator... entries) {
    if (version >= 4) {
      return new FindCoordinatorResponseData()
          .setThrottleTimeMs(5)
          .setCoordinators(List.of(entries));
    }
    return new FindCoordinatorResponseData()
        .setThrottleTimeMs(version >= 1 ? 5 : 0)
        .setErrorCode(entries[0].errorCode())
        .setErrorMessage(entries[0].errorMessage())
        .setNodeId(entries[0].nodeId())
        .setHost(entries[0].host())
        .setPort(entries[0].port());
  }

  private static DescribeClusterResponseData cluster(short version, int... ids) {
    var message =
        new DescribeClusterResponseData()
            .setClusterId("cluster")
            .setControllerId(2)
            .setThrottleTimeMs(4);
    for (var id : ids) {
      message
          .brokers()
          .add(
              new DescribeClusterBroker()
                  .setBrokerId(id)
                  .setHost("there" + id)
                  .setPort(7000 + id)
                  .setRack(rack(id))
                  .setIsFenced(version >= 2 && id == 2));
    }
    return message;
  }
}
