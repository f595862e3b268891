package dev.sluice.integration.abuse;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.protocol.Endpoint;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The endpoints that abuse scenarios connect to.
 *
 * @param plaintext a plaintext endpoint backed by Kafka
 * @param tls a TLS endpoint backed by Kafka
 * @param faulty an endpoint backed by a faulty broker
 * @param unreachable an endpoint whose upstream refuses connections
 * @param largeTopicLeader the endpoint of the large topic's leader
 * @param largeTopic the name of the large topic
 */
record AbuseTargets(
    Endpoint plaintext,
    Endpoint tls,
    Endpoint faulty,
    Endpoint unreachable,
    Endpoint largeTopicLeader,
    String largeTopic) {

  /** Returns the fields separated by spaces. */
  String serialize() {
    return Stream.of(plaintext, tls, faulty, unreachable, largeTopicLeader, largeTopic)
        .map(Object::toString)
        .collect(Collectors.joining(" "));
  }

  static AbuseTargets parse(List<String> fields) {
    var endpoints =
        fields.stream()
            .limit(5)
            .flatMap(field -> EmbeddedProxy.parseEndpoints(field).stream())
            .toList();
    return new AbuseTargets(
        endpoints.get(0),
        endpoints.get(1),
        endpoints.get(2),
        endpoints.get(3),
        endpoints.get(4),
        fields.getLast());
  }
}
