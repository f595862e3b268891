// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.IssuedCertificate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Revokes certificates of a running {@code sluice proxy} by replacing its CRL files. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("acceptance")
@Tag("tls")
class RevocationIT {

  @TempDir private Path dir;
  private final int port = FreePorts.allocateRange(3);

  @Test
  void shouldDisconnectRevokedProducerWhileAnotherContinues(TlsTestBroker kafka) throws Exception {
    var authority = kafka.authority();
    var alice = authority.issue("alice");
    var gateway = authority.issue("gateway", "ip:127.0.0.1");
    gateway.writeCertificateChain(dir.resolve("tls.crt"));
    gateway.writePrivateKey(dir.resolve("tls.key"));
    Files.writeString(dir.resolve("ca.pem"), authority.root().toPem());
    Files.writeString(dir.resolve("brokers.crl"), authority.crl());
    Files.writeString(dir.resolve("clients.crl"), authority.crl());
    var file = Files.writeString(dir.resolve("proxy.yaml"), yaml(kafka));
    var direct = kafka.cluster().bootstrapServers();
    var topic = TlsIT.createTopic(direct, Map.of());
    try (var proxy = SluiceProcess.start("proxy", "-c", file.toString())) {
      proxy.awaitAnyOutput("to=\"serving\"");
      try (var revoked = producer(kafka, alice, "alice");
          var trusted = producer(kafka, authority.issue("bob"), "bob")) {
        send(revoked, topic, "alice before");
        send(trusted, topic, "bob before");

        var crl = authority.derCrl(Instant.now(), Instant.now().plusSeconds(3600), alice);
        Files.move(
            Files.write(dir.resolve("next.crl"), crl),
            dir.resolve("clients.crl"),
            StandardCopyOption.ATOMIC_MOVE);
        await()
            .atMost(JavaClients.TIMEOUT)
            .until(
                () -> {
                  send(trusted, topic, "bob during");
                  return proxy.output().contains("Retired the previous configuration");
                });

        assertLockedOut(revoked, topic, "alice after");
        send(trusted, topic, "bob after");

        assertThat(closedConnections(trusted)).isZero();
        assertThat(proxy.output()).contains("the client is not trusted", "is revoked by the CRL");

        Files.writeString(dir.resolve("brokers.crl"), authority.crl(kafka.brokerCertificate()));

        assertLockedOut(trusted, topic, "bob to revoked broker");
      }
    }
    try (var consumer = new JavaClients(direct).consumer(topic, Map.of())) {
      var partition = new TopicPartition(topic, 0);
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      int count =
          Math.toIntExact(consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L));
      assertThat(JavaClients.consume(consumer, count))
          .containsOnly("alice before", "bob before", "bob during", "bob after");
    }
  }

  private KafkaProducer<String, String> producer(
      TlsTestBroker kafka, IssuedCertificate certificate, String name) {
    var keyStore =
        certificate.writeKeyStore(dir.resolve(name + ".p12"), "PKCS12", TlsTestBroker.PASSWORD);
    var config = new HashMap<String, Object>(kafka.tlsClientConfig());
    config.put("ssl.keystore.location", keyStore.toString());
    config.put("ssl.keystore.password", TlsTestBroker.PASSWORD);
    // Keeps the metadata after a disconnect, so that a send does not block.
    config.put("metadata.recovery.strategy", "none");
    return new JavaClients("127.0.0.1:" + port).producer(config);
  }

  private static void send(KafkaProducer<String, String> producer, String topic, String value)
      throws Exception {
    producer.send(new ProducerRecord<>(topic, value)).get();
  }

  /** Expects the producer to be disconnected, and to get nowhere with new connections. */
  private static void assertLockedOut(
      KafkaProducer<String, String> producer, String topic, String value) {
    await("a disconnect").atMost(JavaClients.TIMEOUT).until(() -> closedConnections(producer) > 0);
    // More than the two connections that the producer had.
    double closed = closedConnections(producer) + 3;
    var result = producer.send(new ProducerRecord<>(topic, value));
    await("failed connections")
        .atMost(JavaClients.TIMEOUT)
        .until(() -> result.isDone() || closedConnections(producer) >= closed);
    producer.close(Duration.ZERO);
    assertThat(result)
        .failsWithin(JavaClients.TIMEOUT)
        .withThrowableOfType(ExecutionException.class);
  }

  private static double closedConnections(KafkaProducer<String, String> producer) {
    return producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals("connection-close-total"))
        .mapToDouble(metric -> (Double) metric.metricValue())
        .sum();
  }

  private String yaml(TlsTestBroker kafka) {
    return """
        management: { port: %d }
        virtualClusters:
          - name: orders
            targetCluster:
              bootstrapServers: "%s"
              tls: { trust: { storeFile: ca.pem, crlFile: brokers.crl } }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  nodeIdRanges: [ { name: all, start: 1, end: 1 } ]
                tls:
                  key: { certificateFile: tls.crt, privateKeyFile: tls.key }
                  trust: { storeFile: ca.pem, crlFile: clients.crl }
        """
        .formatted(port + 2, kafka.cluster().bootstrapServers(TlsTestBroker.TLS_LISTENER), port);
  }
}
