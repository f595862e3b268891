package dev.sluice.integration;

import dev.sluice.protocol.Endpoint;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The endpoints that abuse scenarios connect to.
 *
 * @param abused a plaintext endpoint backed by Kafka
 * @param secured a TLS endpoint backed by Kafka
 * @param moody an endpoint backed by a faulty broker
 * @param refused an endpoint whose upstream refuses connections
 * @param largeAt the endpoint of the large topic's leader
 * @param largeTopic the name of the large topic
 */
record Targets(
    Endpoint abused,
    Endpoint secured,
    Endpoint moody,
    Endpoint refused,
    Endpoint largeAt,
    String largeTopic) {

  /** Returns the fields separated by spaces. */
  String words() {
    return Stream.of(abused, secured, moody, refused, largeAt, largeTopic)
        .map(Object::toString)
        .collect(Collectors.joining(" "));
  }

  static Targets of(List<String> words) {
    var at =
        words.stream().limit(5).flatMap(word -> RunningProxy.endpoints(word).stream()).toList();
    return new Targets(at.get(0), at.get(1), at.get(2), at.get(3), at.get(4), words.getLast());
  }
}
