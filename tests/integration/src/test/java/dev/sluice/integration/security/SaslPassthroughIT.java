package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.TlsProxyConfigs;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that SASL authentication and re-authentication pass through to the broker. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
@Tag("tls")
class SaslPassthroughIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @ParameterizedTest
  @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "OAUTHBEARER"})
  void shouldAuthenticateAndReauthenticateOnSameConnection(String mechanism, TlsTestBroker kafka)
      throws Exception {
    if (mechanism.startsWith("SCRAM")) {
      addScramUser(kafka);
    }
    var config = clientConfig(kafka, mechanism, TlsTestBroker.PASSWORD);
    try (var proxy = startProxy(kafka)) {
      var bootstrapServers = proxy.bootstrapServers("orders");
      TlsIT.assertProduceAndConsume(bootstrapServers, config);
      var topic = TlsIT.createTopic(bootstrapServers, config);
      try (var producer = new JavaClients(bootstrapServers).producer(new HashMap<>(config))) {
        JavaClients.produce(producer, topic, 1);
        double connectionsBefore = producerMetric(producer, "connection-creation-total");
        await("the producer has re-authenticated")
            .atMost(TIMEOUT)
            .until(
                () -> {
                  producer.send(new ProducerRecord<>(topic, "v")).get();
                  return producerMetric(producer, "successful-reauthentication-total");
                },
                count -> count >= 1);
        JavaClients.produce(producer, topic, 10);
        assertThat(producerMetric(producer, "connection-creation-total"))
            .as("connections created")
            .isEqualTo(connectionsBefore);
      }
    }
  }

  @Test
  void shouldForwardBrokerErrorWhenPasswordIsWrong(TlsTestBroker kafka) {
    try (var proxy = startProxy(kafka)) {
      assertThatThrownBy(
              () ->
                  TlsIT.createTopic(
                      proxy.bootstrapServers("orders"),
                      clientConfig(kafka, "PLAIN", "a-wrong-one")))
          .rootCause()
          .isInstanceOf(SaslAuthenticationException.class)
          .hasMessageContaining("Invalid username or password");
    }
  }

  private static EmbeddedProxy startProxy(TlsTestBroker kafka) {
    return TlsIT.startProxy(
        TlsProxyConfigs.withUpstreamTls(
            TlsProxyConfigs.withGatewayTls(
                TlsProxyConfigs.portRouted("orders", kafka.endpoints(TlsTestBroker.SASL_LISTENER)),
                kafka.gatewayTls()),
            kafka.upstreamTls()));
  }

  static void addScramUser(TlsTestBroker kafka) throws Exception {
    var adminConfig =
        Map.<String, Object>of("bootstrap.servers", kafka.cluster().bootstrapServers());
    try (var admin = Admin.create(adminConfig)) {
      JavaClients.getResult(
          admin
              .alterUserScramCredentials(
                  List.of(
                      new UserScramCredentialUpsertion(
                          "alice",
                          new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096),
                          TlsTestBroker.PASSWORD)))
              .all());
    }
    await("the SCRAM user can authenticate")
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .until(() -> canAuthenticate(kafka));
  }

  private static boolean canAuthenticate(TlsTestBroker kafka) throws Exception {
    var clients = new JavaClients(kafka.cluster().bootstrapServers(TlsTestBroker.SASL_LISTENER));
    var config = clientConfig(kafka, "SCRAM-SHA-256", TlsTestBroker.PASSWORD);
    try (var admin = Admin.create(clients.config(new HashMap<>(config)))) {
      return !JavaClients.getResult(admin.describeCluster().nodes()).isEmpty();
    }
  }

  static Map<String, String> clientConfig(TlsTestBroker kafka, String mechanism, String password) {
    var config = new HashMap<>(kafka.tlsClientConfig());
    config.put("security.protocol", "SASL_SSL");
    config.put("sasl.mechanism", mechanism);
    config.put(
        "sasl.jaas.config",
        switch (mechanism) {
          case "PLAIN" ->
              "org.apache.kafka.common.security.plain.PlainLoginModule required username=alice"
                  + " password=\"%s\";".formatted(password);
          case "OAUTHBEARER" ->
              "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
                  + " unsecuredLoginStringClaim_sub=alice;";
          default ->
              "org.apache.kafka.common.security.scram.ScramLoginModule required username=alice"
                  + " password=\"%s\";".formatted(password);
        });
    return config;
  }

  private static double producerMetric(KafkaProducer<String, String> producer, String name) {
    return producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals(name))
        .filter(metric -> metric.metricName().group().equals("producer-metrics"))
        .mapToDouble(metric -> (double) metric.metricValue())
        .sum();
  }
}
