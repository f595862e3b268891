// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.TlsProxyConfigs;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Verifies that SASL authentication and re-authentication pass through to the broker. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
@Tag("tls")
class SaslPassthroughIT {

  @ParameterizedTest
  @FieldSource("dev.sluice.integration.security.TlsTestBroker#MECHANISMS")
  void shouldProduceAndConsume(String mechanism, TlsTestBroker kafka) throws Exception {
    try (var proxy = startProxy(kafka, TlsTestBroker.SASL_LISTENER)) {
      TlsIT.assertProduceAndConsume(
          proxy.bootstrapServers("orders"),
          kafka.saslClientConfig(mechanism, TlsTestBroker.PASSWORD));
    }
  }

  @Test
  void shouldReauthenticateOnSameConnection(TlsTestBroker kafka) throws Exception {
    var topic = new JavaClients(kafka.cluster().bootstrapServers()).createTopic(1, 1);
    try (var proxy = startProxy(kafka, TlsTestBroker.REAUTH_LISTENER);
        var plain = producer(kafka, proxy, "PLAIN");
        var scram = producer(kafka, proxy, "SCRAM-SHA-256");
        var bearer = producer(kafka, proxy, "OAUTHBEARER")) {
      var producers = List.of(plain, scram, bearer);
      for (var producer : producers) {
        JavaClients.produce(producer, topic, 1);
      }
      var connections = metric(producers, "connection-creation-total");

      TlsTestBroker.awaitSessionExpiry();
      for (var producer : producers) {
        JavaClients.produce(producer, topic, 10);
      }

      assertThat(metric(producers, "successful-reauthentication-total"))
          .allMatch(count -> count > 0);
      assertThat(metric(producers, "connection-creation-total")).isEqualTo(connections);
    }
  }

  @Test
  void shouldForwardBrokerErrorWhenPasswordIsWrong(TlsTestBroker kafka) {
    try (var proxy = startProxy(kafka, TlsTestBroker.SASL_LISTENER)) {
      assertThatThrownBy(
              () ->
                  TlsIT.createTopic(
                      proxy.bootstrapServers("orders"),
                      kafka.saslClientConfig("PLAIN", "a-wrong-one")))
          .rootCause()
          .isInstanceOf(SaslAuthenticationException.class)
          .hasMessageContaining("Invalid username or password");
    }
  }

  private static EmbeddedProxy startProxy(TlsTestBroker kafka, String listener) {
    return TlsIT.startProxy(
        TlsProxyConfigs.withUpstreamTls(
            TlsProxyConfigs.withGatewayTls(
                TlsProxyConfigs.portRouted("orders", kafka.endpoints(listener)),
                kafka.gatewayTls()),
            kafka.upstreamTls()));
  }

  private static KafkaProducer<String, String> producer(
      TlsTestBroker kafka, EmbeddedProxy proxy, String mechanism) {
    return new JavaClients(proxy.bootstrapServers("orders"))
        .producer(Map.copyOf(kafka.saslClientConfig(mechanism, TlsTestBroker.PASSWORD)));
  }

  private static List<Double> metric(List<KafkaProducer<String, String>> producers, String name) {
    return producers.stream().map(producer -> producerMetric(producer, name)).toList();
  }

  private static double producerMetric(KafkaProducer<String, String> producer, String name) {
    return producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals(name))
        .filter(metric -> metric.metricName().group().equals("producer-metrics"))
        .mapToDouble(metric -> (double) metric.metricValue())
        .sum();
  }
}
