package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.ClientTraits.Courtesy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lists the client libraries known to honor or ignore client-side throttling (KIP-219). */
final class Courtesies {

  private static final List<String> HONOUR = List.of("apache-kafka-java", "kgo", "sarama");

  /** Name prefixes of librdkafka and its bindings. */
  private static final List<String> IGNORE = List.of("librdkafka", "confluent-kafka", "rdkafka");

  private Courtesies() {}

  /**
   * Looks up a client's throttle support.
   *
   * @param software the name from the ApiVersions request, or null if there is none
   */
  static Courtesy of(@Nullable String software) {
    if (software == null) {
      return Courtesy.UNKNOWN;
    }
    if (HONOUR.stream().anyMatch(software::startsWith)) {
      return Courtesy.HONOURS;
    }
    return IGNORE.stream().anyMatch(software::startsWith) ? Courtesy.IGNORES : Courtesy.UNKNOWN;
  }
}
