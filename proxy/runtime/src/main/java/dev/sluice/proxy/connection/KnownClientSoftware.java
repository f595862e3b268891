package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lists the client libraries known to honor or ignore client-side throttling (KIP-219). */
final class KnownClientSoftware {

  private static final List<String> HONORS_THROTTLE = List.of("apache-kafka-java", "kgo", "sarama");

  /** Name prefixes of librdkafka and its bindings. */
  private static final List<String> IGNORES_THROTTLE =
      List.of("librdkafka", "confluent-kafka", "rdkafka");

  private KnownClientSoftware() {}

  /**
   * Looks up a client's throttle support.
   *
   * @param softwareName the name from the ApiVersions request, or null if there is none
   */
  static ThrottleBehavior throttleSupport(@Nullable String softwareName) {
    if (softwareName == null) {
      return ThrottleBehavior.UNKNOWN;
    }
    if (HONORS_THROTTLE.stream().anyMatch(softwareName::startsWith)) {
      return ThrottleBehavior.HONORS;
    }
    return IGNORES_THROTTLE.stream().anyMatch(softwareName::startsWith)
        ? ThrottleBehavior.IGNORES
        : ThrottleBehavior.UNKNOWN;
  }
}
