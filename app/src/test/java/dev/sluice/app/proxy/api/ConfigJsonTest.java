// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigJsonTest {
  @Test
  void shouldShowClusterAndItsDefinitionsInSyntaxOfFile(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("password"), "canary");
    var environment = Map.of("KAFKA", "canary:9092", "PORT", "9300", "TARGET", "production");
    var result =
        new ProxyConfigLoader(
                ConfigSchema.loadProxy(), name -> Optional.ofNullable(environment.get(name)))
            .load(
                """
                management: { tokenFile: password }
                clusterDefinitions:
                  - { name: staging, bootstrapServers: "staging:9092" }
                  - name: production
                    bootstrapServers: kafka-0:9092,${env:KAFKA}
                    tls:
                      trust: { storeFile: missing.p12, storePassword: { password: canary } }
                      key:
                        storeFile: Y2FuYXJ5/Y2FuYXJ5
                        storePassword: { passwordFile: password }
                        keyPassword: { password: "${env:UNSET:-canary}" }
                filterDefinitions:
                  - { name: tenant, type: TopicPrefix, config: { prefix: team-a. } }
                  - { name: audit, type: AuditLog }
                defaultFilters: [ tenant ]
                virtualClusters:
                  - name: orders # The password is canary.
                    target: { cluster: "${env:TARGET}" }
                    limits: { maxConnections: 500 }
                    gateways:
                      - name: local
                        portIdentifiesNode:
                          bootstrapAddress: localhost:9192
                          nodeStartPort: "${env:PORT}"
                  - name: payments
                    target: { cluster: staging }
                    filters: [ audit ]
                    gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9492" } } ]
                """,
                directory);

    assertThat(result).isInstanceOf(Accepted.class);
    var orders = ((Accepted) result).config().proxy().virtualClusters().getFirst();
    assertThat(ConfigJson.of(orders).yaml())
        .isEqualTo(
            """
            virtualClusters:
              - name: orders
                target:
                  cluster: ${env:TARGET}
                limits:
                  maxConnections: 500
                gateways:
                  - name: local
                    portIdentifiesNode:
                      bootstrapAddress: localhost:9192
                      nodeStartPort: ${env:PORT}
            clusterDefinitions:
              - name: production
                bootstrapServers: kafka-0:9092,${env:KAFKA}
                tls:
                  trust:
                    storeFile: missing.p12
                    storePassword:
                      password: '[hidden]'
                  key:
                    storeFile: '[hidden]'
                    storePassword:
                      passwordFile: password
                    keyPassword:
                      password: '[hidden]'
            defaultFilters:
              - tenant
            filterDefinitions:
              - name: tenant
                type: TopicPrefix
                config:
                  prefix: team-a.
            """);
  }
}
