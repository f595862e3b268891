// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.proxy.runtime.config.ConfigHash;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigHashTest {

  private static final ProxyConfigLoader LOADER =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

  private static final String CONFIG =
      """
      management: { port: 9190 }
      shutdown: { delay: 10s }
      proxy: { onVirtualClusterFailure: { serve: remaining, retry: {} } }
      filterDefinitions:
        - { name: tenant, type: TopicPrefix, config: { prefix: blue. } }
      virtualClusters:
        - name: orders
          drainTimeout: 5s
          filters: [tenant]
          limits: { maxConnections: 100, maxInFlightRequests: 10 }
          targetCluster:
            bootstrapServers: kafka-0:9092,kafka-1:9092
            tls: { trust: { storeFile: ca.p12, storePassword: { password: trust-secret } } }
            discovery: { propertiesFile: discovery.properties }
          gateways:
            - name: ports
              portIdentifiesNode:
                bootstrapAddress: localhost:9192
                bindAddress: 127.0.0.1
                advertisedBootstrapAddress: orders.example:19192
                nodeIdRanges: [ { name: brokers, start: 1, end: 3 } ]
            - name: sni
              sniHostIdentifiesNode:
                bootstrapAddress: bootstrap.example:9443
                advertisedBrokerAddressPattern: broker-$(nodeId).example
              tls: { key: { storeFile: host-a.p12, storePassword: { password: key-secret } } }
      """;

  /** Fails if the input depends on the JVM run, as an identity hash code does. */
  @Test
  void shouldBeEqualInEveryProcess() {
    assertThat(hash(CONFIG)).isEqualTo(121_532_603_675_026L);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          port: 9190                                   | port: 9191, readiness: any
          drainTimeout: 5s                             | drainTimeout: 5000ms # comment
          maxConnections: 100, maxInFlightRequests: 10 | maxInFlightRequests: 10, maxConnections: 100
          kafka-0:9092,kafka-1:9092                    | kafka-1:9092,kafka-0:9092
          127.0.0.1                                    | 127.0.0.2
          localhost:9192                               | localhost:9292
          host-a.p12                                   | /other/host-b.p12
          ca.p12                                       | /other/ca.p12
          discovery.properties                         | /other/discovery.properties
          trust-secret                                 | other
          key-secret                                   | other
          """)
  void shouldIgnoreSecretsAndLocalSettings(String from, String to) {
    assertThat(hashWith(from, to)).isEqualTo(hash(CONFIG));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          blue.                | green.
          [tenant]             | []
          delay: 10s           | delay: 1s
          drainTimeout: 5s     | drainTimeout: 6s
          maxConnections: 100  | maxConnections: 101
          kafka-1:9092         | kafka-2:9092
          orders.example:19192 | orders.example:29192
          start: 1, end: 3     | start: 0, end: 2
          broker-$(nodeId)     | node-$(nodeId)
          example:9443         | example:9444
          discovery: {         | '# {'
          tls: { key           | tls: { trust: { storeFile: clients.pem }, key
          """)
  void shouldChangeWithSettingsThatAffectClients(String from, String to) {
    assertThat(hashWith(from, to)).isNotEqualTo(hash(CONFIG));
  }

  private static long hashWith(String from, String to) {
    assertThat(CONFIG).contains(from);
    return hash(CONFIG.replace(from, to));
  }

  private static long hash(String yaml) {
    var result = LOADER.load(yaml, Path.of("."));
    assertThat(result).as("%s", result.issues()).isInstanceOf(Accepted.class);
    var proxy = ((Accepted) result).config().proxy();
    return ConfigHash.of(proxy.virtualClusters().getFirst(), proxy);
  }
}
