// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * An error code in a broker's response to Produce or Fetch.
 *
 * @param name Kafka's name for the code, such as {@code NOT_ENOUGH_REPLICAS}
 */
public record KafkaError(String name, Kind kind) {

  /** What an error says about the cluster, from the least to the most serious. */
  public enum Kind {
    /** The request or its sender is at fault, as with a missing ACL. */
    CLIENT,
    /** The partition or fetch session is elsewhere now, as after every restart of a broker. */
    STALE_METADATA,
    /** Kafka cannot serve a valid request. {@code SluiceKafkaErrors} alerts on the same errors. */
    CLUSTER
  }

  /** Stands for all codes that are newer than this build, so that the metric stays bounded. */
  private static final KafkaError UNRECOGNIZED = new KafkaError("UNRECOGNIZED", Kind.CLIENT);

  /** {@link Errors#forCode} would log a warning for each response with an unknown code. */
  private static final Map<Short, KafkaError> BY_CODE =
      Arrays.stream(Errors.values())
          .collect(
              Collectors.toUnmodifiableMap(
                  Errors::code, error -> new KafkaError(error.name(), kindOf(error))));

  public static KafkaError forCode(short code) {
    return BY_CODE.getOrDefault(code, UNRECOGNIZED);
  }

  private static Kind kindOf(Errors error) {
    return switch (error) {
      case NOT_ENOUGH_REPLICAS,
          NOT_ENOUGH_REPLICAS_AFTER_APPEND,
          REQUEST_TIMED_OUT,
          KAFKA_STORAGE_ERROR,
          UNKNOWN_SERVER_ERROR ->
          Kind.CLUSTER;
      case NOT_LEADER_OR_FOLLOWER,
          LEADER_NOT_AVAILABLE,
          REPLICA_NOT_AVAILABLE,
          FENCED_LEADER_EPOCH,
          UNKNOWN_LEADER_EPOCH,
          OFFSET_NOT_AVAILABLE,
          FETCH_SESSION_ID_NOT_FOUND,
          INVALID_FETCH_SESSION_EPOCH ->
          Kind.STALE_METADATA;
      default -> Kind.CLIENT;
    };
  }
}
