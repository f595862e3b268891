package dev.sluice.filters.prefix;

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

  private static final Prefix PREFIX = new Prefix("team-a.");

  @ParameterizedTest
  @ValueSource(shorts = {0, 1, 2, 3})
  void a_subscription_gets_the_prefix_and_loses_it_again(short version) {
    var plain = bytes(ConsumerProtocol.serializeSubscription(subscription("orders"), version));
    var out = ConsumerProtocolRewriter.forRequest(PREFIX).subscription(plain, "consumer");
    var read = ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(out));
    assertThat(read.topics()).containsExactly("team-a.orders");
    assertThat(read.userData()).isEqualTo(ByteBuffer.wrap(new byte[] {1, 2}));
    if (version >= 1) {
      assertThat(read.ownedPartitions()).containsExactly(new TopicPartition("team-a.orders", 7));
    }
    assertThat(ConsumerProtocolRewriter.forResponse(PREFIX).subscription(out, "consumer"))
        .isEqualTo(plain);
  }

  @ParameterizedTest
  @ValueSource(shorts = {0, 1, 2, 3})
  void an_assignment_gets_the_prefix_and_loses_it_again(short version) {
    var assignment =
        new Assignment(
            List.of(new TopicPartition("orders", 0), new TopicPartition("orders", 1)),
            ByteBuffer.wrap(new byte[] {3}));
    var plain = bytes(ConsumerProtocol.serializeAssignment(assignment, version));
    var out = ConsumerProtocolRewriter.forRequest(PREFIX).assignment(plain, "consumer");
    assertThat(ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(out)).partitions())
        .containsExactly(
            new TopicPartition("team-a.orders", 0), new TopicPartition("team-a.orders", 1));
    assertThat(ConsumerProtocolRewriter.forResponse(PREFIX).assignment(out, "consumer"))
        .isEqualTo(plain);
  }

  @Test
  void the_topics_of_other_tenants_are_left_out() {
    var theirs = bytes(ConsumerProtocol.serializeSubscription(subscription("team-b.x"), (short) 3));
    var in = ConsumerProtocolRewriter.forResponse(PREFIX).subscription(theirs, "consumer");
    var read = ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(in));
    assertThat(read.topics()).isEmpty();
    assertThat(read.ownedPartitions()).isEmpty();
  }

  @Test
  void what_a_later_version_adds_at_the_end_stays() {
    var known = bytes(ConsumerProtocol.serializeSubscription(subscription("orders"), (short) 3));
    var later = ByteBuffer.allocate(known.length + 3).put(known).put(new byte[] {7, 8, 9}).array();
    later[1] = 4;
    var out = ConsumerProtocolRewriter.forRequest(PREFIX).subscription(later, "consumer");
    assertThat(out).endsWith(7, 8, 9).hasSize(later.length + 2 * PREFIX.text().length());
    assertThat(ConsumerProtocolRewriter.forResponse(PREFIX).subscription(out, "consumer"))
        .isEqualTo(later);
  }

  @ParameterizedTest
  @MethodSource("others")
  void shouldPassUnparseableBytesOnlyIfProtocolIsNotConsumer(byte[] bytes) {
    var request = ConsumerProtocolRewriter.forRequest(PREFIX);
    assertThat(request.assignment(bytes, null)).isSameAs(bytes);
    assertThat(request.subscription(bytes, "connect")).isSameAs(bytes);
    assertThatThrownBy(() -> request.subscription(bytes, "consumer"))
        .isInstanceOf(InvalidRequestException.class);
    assertThatThrownBy(() -> request.assignment(bytes, "consumer"))
        .isInstanceOf(InvalidRequestException.class);
    assertThat(ConsumerProtocolRewriter.forResponse(PREFIX).assignment(bytes, "consumer"))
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
        ByteBuffer.wrap(ConsumerProtocolRewriter.forRequest(PREFIX).subscription(bytes, "consumer"))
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
            ByteBuffer.wrap(ConsumerProtocolRewriter.forRequest(PREFIX).assignment(mutated, null));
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

  static Stream<byte[]> others() {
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
