// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Rotates a login to a user whose ACLs are missing or incomplete. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class LostPermissionsIT {

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldNameWhatNewLoginMayNotDo(
      KafkaVersion version, SharedSecuredClusters clusters, @TempDir Path directory)
      throws Exception {
    var cluster = clusters.get(version);
    var oldUser = cluster.newUser();
    var newUser = cluster.newUser();
    var name = "rotation-" + oldUser;
    var group = new ResourcePattern(ResourceType.GROUP, name, PatternType.LITERAL);
    cluster.createTopic(name);
    JavaClients.getResult(
        cluster
            .admin()
            .alterConsumerGroupOffsets(
                name, Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(0)))
            .all());
    cluster.allow(oldUser, SecuredCluster.topic(name), AclOperation.READ);
    cluster.allow(oldUser, SecuredCluster.topic(name), AclOperation.WRITE);
    cluster.allow(oldUser, group, AclOperation.READ);
    try (var proxy = new LoginProxy(directory, "alice")) {
      proxy.writeLogin("app.properties", "PLAIN", oldUser, SecuredCluster.PASSWORD);
      proxy.configure(
          LoginProxy.USERS_FILE,
          LoginProxy.target(cluster, SharedSecuredClusters.PLAIN_LISTENER),
          "{ users: [alice], propertiesFile: app.properties }");
      proxy.start();
      proxy.writeLogin("app.properties", "PLAIN", newUser, SecuredCluster.PASSWORD);

      var withoutAcls = proxy.reload();
      assertThat(withoutAcls.path("outcome").asText()).as("%s", withoutAcls).isEqualTo("failed");
      assertThat(withoutAcls.toString()).contains("has no permission on any");

      proxy.configure(
          LoginProxy.USERS_FILE,
          LoginProxy.target(cluster, SharedSecuredClusters.PLAIN_LISTENER),
          "{ users: [renamed], propertiesFile: app.properties }");
      assertThat(proxy.dryRun()).as("for a new client").contains("has no permission on any");
      proxy.configure(
          LoginProxy.USERS_FILE,
          LoginProxy.target(cluster, SharedSecuredClusters.PLAIN_LISTENER),
          "{ users: [alice], propertiesFile: app.properties }");

      cluster.allow(newUser, SecuredCluster.topic(name), AclOperation.READ);
      var losses = List.of("READ, DESCRIBE on GROUP " + name, "; WRITE on TOPIC " + name);
      assertThat(proxy.dryRun()).contains(losses);
      var applied = proxy.reload();
      assertThat(applied.path("outcome").asText()).as("%s", applied).isEqualTo("applied");
      assertThat(applied.path("warnings").toString()).contains(losses);
      proxy.assertNoSecretShown();
    }
  }
}
