// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies that the secured cluster enforces what other tests rely on. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class SecuredClusterIT {

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldEnforceAcls(KafkaVersion version, SharedSecuredClusters clusters) throws Exception {
    var cluster = clusters.get(version);
    var user = cluster.newUser();
    var topic = "orders-" + UUID.randomUUID();
    var config = new HashMap<String, Object>(cluster.clientConfig(user));
    try (var app = Admin.create(new JavaClients(cluster.bootstrapServers()).config(config))) {
      assertThat(cluster.dynamicConfigs().get("")).containsEntry("log.retention.ms", "2592000000");
      cluster.createTopic(topic);
      assertThatThrownBy(
              () -> JavaClients.getResult(app.describeTopics(List.of(topic)).allTopicNames()))
          .hasRootCauseInstanceOf(TopicAuthorizationException.class);

      cluster.allow(user, SecuredCluster.topic(topic), AclOperation.DESCRIBE);

      assertThat(JavaClients.getResult(app.listTopics().names())).containsExactly(topic);
    }
  }
}
