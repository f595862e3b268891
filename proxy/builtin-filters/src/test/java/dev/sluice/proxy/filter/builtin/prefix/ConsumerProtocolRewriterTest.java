// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the rewriter against the serialization code of Kafka's consumer. */
class ConsumerProtocolRewriterTest {

  private static final TenantPrefix PREFIX = new TenantPrefix("team-a.");

  @ParameterizedTest
  @ValueSource(shorts = {0, 1, 2, 3})
  void shouldRoundTripSubscription(short version) {
    var original = bytes(ConsumerProtocol.serializeSubscription(subscription("orders"), version));
    var prefixed =
        ConsumerProtocolRewriter.forRequest(PREFIX).rewriteSubscription(original, "consumer");
    var decoded = ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(prefixed));
    assertThat(decoded.topics()).containsExactly("team-a.orders");
    assertThat(decoded.userData()).isEqualTo(ByteBuffer.wrap(new byte[] {1, 2}));
    if (version >= 1) {
      assertThat(decoded.ownedPartitions()).containsExactly(new TopicPartition("team-a.orders", 7));
    }
    assertThat(
            ConsumerProtocolRewriter.forResponse(PREFIX).rewriteSubscription(prefixed, "consumer"))
        .isEqualTo(original);
  }

  @ParameterizedTest
  @ValueSource(shorts = {0, 1, 2, 3})
  void shouldRoundTripAssignment(short version) {
    var assignment =
        new Assignment(
            List.of(new TopicPartition("orders", 0), new TopicPartition("orders", 1)),
            ByteBuffer.wrap(new byte[] {3}));
    var original = bytes(ConsumerProtocol.serializeAssignment(assignment, version));
    var prefixed =
        ConsumerProtocolRewriter.forRequest(PREFIX).rewriteAssignment(original, "consumer");
    assertThat(ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(prefixed)).partitions())
        .containsExactly(
            new TopicPartition("team-a.orders", 0), new TopicPartition("team-a.orders", 1));
    assertThat(ConsumerProtocolRewriter.forResponse(PREFIX).rewriteAssignment(prefixed, "consumer"))
        .isEqualTo(original);
  }

  @Test
  void shouldRemoveOtherTenantsTopics() {
    var foreign =
        bytes(ConsumerProtocol.serializeSubscription(subscription("team-b.x"), (short) 3));
    var stripped =
        ConsumerProtocolRewriter.forResponse(PREFIX).rewriteSubscription(foreign, "consumer");
    var decoded = ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(stripped));
    assertThat(decoded.topics()).isEmpty();
    assertThat(decoded.ownedPartitions()).isEmpty();
  }

  @Test
  void shouldPreserveFieldsAppendedByFutureVersion() {
    var currentVersion =
        bytes(ConsumerProtocol.serializeSubscription(subscription("orders"), (short) 3));
    var futureVersion =
        ByteBuffer.allocate(currentVersion.length + 3)
            .put(currentVersion)
            .put(new byte[] {7, 8, 9})
            .array();
    futureVersion[1] = 4;
    var prefixed =
        ConsumerProtocolRewriter.forRequest(PREFIX).rewriteSubscription(futureVersion, "consumer");
    assertThat(prefixed)
        .endsWith(7, 8, 9)
        .hasSize(futureVersion.length + 2 * PREFIX.value().length());
    assertThat(
            ConsumerProtocolRewriter.forResponse(PREFIX).rewriteSubscription(prefixed, "consumer"))
        .isEqualTo(futureVersion);
  }

  @ParameterizedTest
  @MethodSource("unparseableBytes")
  void shouldPassUnparseableBytesOnlyIfProtocolIsNotConsumer(byte[] bytes) {
    var request = ConsumerProtocolRewriter.forRequest(PREFIX);
    assertThat(request.rewriteAssignment(bytes, null)).isSameAs(bytes);
    assertThat(request.rewriteSubscription(bytes, "connect")).isSameAs(bytes);
    assertThatThrownBy(() -> request.rewriteSubscription(bytes, "consumer"))
        .isInstanceOf(InvalidRequestException.class);
    assertThatThrownBy(() -> request.rewriteAssignment(bytes, "consumer"))
        .isInstanceOf(InvalidRequestException.class);
    assertThat(ConsumerProtocolRewriter.forResponse(PREFIX).rewriteAssignment(bytes, "consumer"))
        .isEmpty();
  }

  @Test
  void shouldKnowLatestVersion() {
    assertThat(
            List.of(
                ConsumerProtocolSubscription.HIGHEST_SUPPORTED_VERSION,
                ConsumerProtocolAssignment.HIGHEST_SUPPORTED_VERSION))
        .containsOnly(ConsumerProtocolRewriter.LATEST_VERSION);
  }

  @Test
  void shouldPrefixSubscriptionThatOmitsTrailingFields() {
    var bytes = bytes(ConsumerProtocol.serializeSubscription(subscription("orders"), (short) 0));
    bytes[1] = 1;
    var sent =
        ByteBuffer.wrap(
                ConsumerProtocolRewriter.forRequest(PREFIX).rewriteSubscription(bytes, "consumer"))
            .position(Short.BYTES);
    assertThat(ConsumerProtocol.deserializeSubscription(sent, (short) 0).topics())
        .containsExactly("team-a.orders");
  }

  @Test
  void shouldPrefixEveryUntypedAssignmentThatKafkaCanParse() {
    var valid =
        bytes(
            ConsumerProtocol.serializeAssignment(
                new Assignment(List.of(new TopicPartition("b.secret", 0)))));
    int parsed = 0;
    for (int index = 0; index < valid.length; index++) {
      for (int value = 0; value < 256; value++) {
        var mutated = Arrays.copyOf(valid, valid.length + 1);
        mutated[index] = (byte) value;
        var sent =
            ByteBuffer.wrap(
                ConsumerProtocolRewriter.forRequest(PREFIX).rewriteAssignment(mutated, null));
        try {
          assertThat(ConsumerProtocol.deserializeAssignment(sent).partitions())
              .allMatch(partition -> PREFIX.owns(partition.topic()));
          parsed++;
        } catch (KafkaException _) {
          // A broker finds no topic in it either.
        }
      }
    }
    assertThat(parsed).isPositive();
  }

  static Stream<byte[]> unparseableBytes() {
    var url = "http://worker-1:8083/".getBytes(StandardCharsets.UTF_8);
    var connect = ByteBuffer.allocate(4 + url.length + 8);
    connect.putShort((short) 0).putShort((short) url.length).put(url).putLong(42);
    return Stream.of(
        new byte[] {0},
        new byte[] {0, 0},
        connect.array(),
        "{\"master\":\"a\"}".getBytes(StandardCharsets.UTF_8),
        new byte[] {0, 0, 127, -1, -1, -1, 0, 1},
        new byte[] {-1, -1, 0, 0, 0, 0, 0, 0, 0, 0});
  }

  private static Subscription subscription(String topic) {
    return new Subscription(
        List.of(topic),
        ByteBuffer.wrap(new byte[] {1, 2}),
        List.of(new TopicPartition(topic, 7)),
        5,
        Optional.of("rack"));
  }

  private static byte[] bytes(ByteBuffer buffer) {
    var bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return bytes;
  }
}
