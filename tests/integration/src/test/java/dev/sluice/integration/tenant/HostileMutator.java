// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import dev.sluice.integration.tenant.MessageSpec.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.MessageUtil;
import org.jspecify.annotations.Nullable;

/**
 * Aims a valid request at the victim. It replaces related fields together, such as a group ID with
 * its member ID and epoch, and changes a few single fields, so that most requests stay valid.
 */
final class HostileMutator implements RequestGenerator.Mutator {
  private static final List<String> NAMES =
      List.of(
          "b.orders", "orders", "b.named", "b.", "b", "", "*", "../b.orders", "__consumer_offsets");
  private static final List<String> PATTERNS =
      List.of(
          ".*",
          "b\\..*",
          "^b\\.orders$",
          "x|b\\..*",
          "x)|(b\\..*",
          ".*)|(?:.*",
          "\\E|b.*",
          "\\Qx",
          "x\\",
          "(?i)B.*",
          "(?s).*|\\Ab.*",
          "{0}b.*");

  /** Large values would only exhaust the broker. */
  private static final List<String> PARTITION_COUNTS =
      List.of("NumPartitions", "Count", "Partitions");

  private final RandomGenerator random;
  private final List<FieldValues> targets;
  private final double fieldRate;

  HostileMutator(RandomGenerator random, List<FieldValues> targets) {
    this.random = random;
    this.targets = targets;
    this.fieldRate = pick(List.of(0.0, 0.05, 0.25));
  }

  @Override
  public FieldValues mutateStruct(List<Field> fields, FieldValues values) {
    var relevant =
        targets.stream()
            .filter(target -> fields.stream().anyMatch(field -> target.find(field) != null))
            .toList();
    return relevant.isEmpty() || random.nextBoolean()
        ? values
        : values.withAll(maybeStripPrefix(pick(relevant)));
  }

  private FieldValues maybeStripPrefix(FieldValues target) {
    var values = new HashMap<>(target.values());
    if (random.nextInt(4) == 0) {
      values.replaceAll(
          (_, value) ->
              value instanceof String name && name.startsWith(VictimTenant.PREFIX)
                  ? name.substring(VictimTenant.PREFIX.length())
                  : value);
    }
    return new FieldValues(values);
  }

  @Override
  public int mutateLength(Field field, int length) {
    if (isPattern(field) && random.nextInt(4) == 0) {
      return 1;
    }
    return random.nextDouble() < 2 * fieldRate
        ? random.nextInt(field.nullable() ? -1 : 0, 4)
        : length;
  }

  @Override
  public @Nullable Object mutateValue(Field field, @Nullable Object value) {
    if (isPattern(field) && random.nextBoolean()) {
      return pick(PATTERNS);
    }
    if (List.of("Metadata", "Assignment").contains(field.name()) && random.nextBoolean()) {
      return consumerProtocol(field.name().equals("Metadata"));
    }
    // Other timeouts only make the test slow, and acks=0 has no response to check.
    if (random.nextDouble() >= fieldRate
        || field.name().endsWith("Ms")
        || field.name().equals("Acks")) {
      return value;
    }
    // A broker does not respond to null records.
    if (field.nullable() && !field.type().equals("records") && random.nextInt(3) == 0) {
      return FieldValues.NULL;
    }
    var known =
        targets.stream().map(target -> target.find(field)).filter(Objects::nonNull).toList();
    if (!known.isEmpty() && random.nextBoolean()) {
      return pick(known);
    }
    return switch (field.type()) {
      case "string" -> pick(NAMES);
      case "bool" -> random.nextBoolean();
      case "int8" -> random.nextInt(-1, 9); // The codes of types and operations.
      case "int32", "int64" ->
          random.nextInt(6) == 0 && !PARTITION_COUNTS.contains(field.name())
              ? pick(List.of(Integer.MIN_VALUE, Integer.MAX_VALUE))
              : Integer.valueOf(random.nextInt(-2, 4));
      default -> random.nextInt(-2, 4);
    };
  }

  private static boolean isPattern(Field field) {
    return field.name().endsWith("Regex") || field.name().endsWith("Pattern");
  }

  /** Returns a subscription or assignment, with defects that a broker may tolerate. */
  private byte[] consumerProtocol(boolean isSubscription) {
    var topics = new ArrayList<>(List.of(pick(NAMES), "b.orders"));
    var subscription = new ConsumerProtocolSubscription().setTopics(topics);
    var assignment = new ConsumerProtocolAssignment();
    short version = (short) random.nextInt(4);
    for (var topic : topics) {
      assignment
          .assignedPartitions()
          .add(
              new ConsumerProtocolAssignment.TopicPartition()
                  .setTopic(topic)
                  .setPartitions(List.of(0)));
      subscription
          .ownedPartitions()
          .add(
              new ConsumerProtocolSubscription.TopicPartition()
                  .setTopic(topic)
                  .setPartitions(List.of(0)));
    }
    var bytes =
        MessageUtil.toVersionPrefixedBytes(version, isSubscription ? subscription : assignment);
    if (random.nextInt(4) == 0) {
      bytes[1] = (byte) random.nextInt(6);
    }
    return Arrays.copyOf(bytes, bytes.length + pick(List.of(0, 0, 0, 1, 4, -1, -2, -4)));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
