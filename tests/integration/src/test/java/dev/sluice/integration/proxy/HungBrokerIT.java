// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static dev.sluice.proxy.runtime.ConfigOverrides.withUpstream;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.proxy.runtime.upstream.BrokerHealth;
import dev.sluice.proxy.runtime.upstream.UpstreamHealth.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops the first of three bootstrap brokers with SIGSTOP, in plaintext and with SASL over TLS. */
@Tag("acceptance")
@Tag("tls")
class HungBrokerIT {

  private static final String PLAINTEXT = "plaintext";
  private static final String SASL = "sasl";
  private static final String TOPIC = "orders";
  private static final int PRODUCERS = 4;

  /** Keeps a client from giving up on a hung connection and trying another. */
  private static final int CLIENT_TIMEOUT_MS = 600_000;

  @Test
  void shouldServeNewClientsAndReportBrokerWhileItIsPaused(@TempDir Path directory)
      throws Exception {
    try (var cluster = SecuredCluster.start(directory, KafkaVersion.V4_4)) {
      // No replica is on broker 1, so the records do not wait until it has left the ISR.
      var topic = new NewTopic(TOPIC, Map.of(0, List.of(2, 3), 1, List.of(3, 2)));
      JavaClients.getResult(cluster.admin().createTopics(List.of(topic)).all());
      cluster.allow("app", SecuredCluster.topic(TOPIC), AclOperation.WRITE);
      var configs = configs(cluster);
      try (var proxy = start(configs)) {
        awaitStatus(proxy, Status.HEALTHY);
        assertThat(brokers(proxy, PLAINTEXT)).hasSize(3).allMatch(b -> b.nodeId().isPresent());
        assertThat(brokers(proxy, SASL)).hasSize(3).allMatch(b -> b.nodeId().isEmpty());
        produce(proxy, cluster);

        cluster.kafka().node(1).pause();
        try {
          produce(proxy, cluster);
          try (var startedLater = start(configs(cluster))) {
            produce(startedLater, cluster);
          }
          reloadWithoutLastServer(proxy, configs);
          produce(proxy, cluster);
          awaitStatus(proxy, Status.DEGRADED);
          for (var name : List.of(PLAINTEXT, SASL)) {
            assertThat(status(proxy, name).lifecycle().state()).isInstanceOf(Serving.class);
            assertThat(brokers(proxy, name))
                .filteredOn(BrokerHealth::isUnreachable)
                .singleElement()
                .satisfies(
                    broker -> {
                      assertThat(broker.nodeId()).hasValue(1);
                      assertThat(broker.lastResponse()).isPresent();
                    });
          }
        } finally {
          cluster.kafka().node(1).resume();
        }
        awaitStatus(proxy, Status.HEALTHY);
      }
    }
  }

  private static List<VirtualClusterConfig> configs(SecuredCluster cluster) {
    var trustStore =
        new KeyStoreConfig(
            FileReference.read(cluster.caCertificate()), KeyStoreConfig.Type.PEM, Optional.empty());
    var tls =
        new TlsConfig(
            Optional.empty(),
            new TrustConfig.Store(trustStore, TrustConfig.ClientAuth.NONE),
            AllowDenyList.DEFAULT,
            AllowDenyList.DEFAULT);
    return List.of(
        EmbeddedProxy.virtualClusterConfig(PLAINTEXT, cluster.kafka()),
        withUpstream(
            EmbeddedProxy.virtualClusterConfig(SASL, cluster.kafka()),
            EmbeddedProxy.parseEndpoints(cluster.bootstrapServers()),
            Optional.of(tls)));
  }

  private static EmbeddedProxy start(List<VirtualClusterConfig> configs) {
    var proxy = EmbeddedProxy.start(configs, VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    return proxy;
  }

  private static void reloadWithoutLastServer(
      EmbeddedProxy proxy, List<VirtualClusterConfig> configs) {
    var changed =
        configs.stream()
            .map(
                config ->
                    withUpstream(
                        config, config.bootstrapServers().subList(0, 2), config.upstreamTls()))
            .toList();
    ProxyOperations.awaitResult(proxy.proxy().reload(changed));
    assertThat(proxy.proxy().lifecycles()).allMatch(lifecycle -> lifecycle.generation() == 2);
  }

  /** Starts producers for both virtual clusters at once. Each must deliver one record. */
  private static void produce(EmbeddedProxy proxy, SecuredCluster cluster) throws Exception {
    // The gateway is plaintext, which the settings for the controller match.
    var settings =
        Map.of(PLAINTEXT, Map.<String, String>of(), SASL, cluster.controllerClientConfig("app"));
    var producers = new ArrayList<Callable<Long>>();
    settings.forEach(
        (name, security) -> {
          for (int i = 0; i < PRODUCERS; i++) {
            int partition = i % 2;
            producers.add(() -> send(proxy.bootstrapServers(name), security, partition));
          }
        });
    try (var executor = Executors.newCachedThreadPool()) {
      for (var result : executor.invokeAll(producers)) {
        assertThat(result.get()).isNotNegative();
      }
    }
  }

  private static long send(String bootstrapServers, Map<String, String> security, int partition)
      throws Exception {
    var config = new HashMap<String, Object>(security);
    config.put("socket.connection.setup.timeout.ms", CLIENT_TIMEOUT_MS);
    config.put("socket.connection.setup.timeout.max.ms", CLIENT_TIMEOUT_MS);
    config.put("request.timeout.ms", CLIENT_TIMEOUT_MS);
    // The client itself could ask the paused broker for a producer ID.
    config.put("enable.idempotence", false);
    var producer = new JavaClients(bootstrapServers).producer(config);
    try {
      return producer
          .send(new ProducerRecord<>(TOPIC, partition, "k", "v"))
          .get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
          .offset();
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  private static void awaitStatus(EmbeddedProxy proxy, Status expected) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(proxy.proxy().virtualClusters())
                    .map(status -> status.upstream().status())
                    .containsOnly(expected));
  }

  private static List<BrokerHealth> brokers(EmbeddedProxy proxy, String name) {
    return status(proxy, name).upstream().brokers();
  }

  private static VirtualClusterStatus status(EmbeddedProxy proxy, String name) {
    return proxy.proxy().virtualCluster(name).orElseThrow();
  }
}
