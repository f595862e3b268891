package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that the secured cluster enforces what other tests rely on. */
@Tag("acceptance")
class SecuredClusterIT {

  @Test
  void shouldEnforceAclsOnMixedVersionCluster(@TempDir Path directory) throws Exception {
    try (var cluster =
            SecuredCluster.start(
                directory,
                id -> id == 2 ? KafkaVersion.V3_9 : KafkaVersion.V4_4,
                UnaryOperator.identity());
        var app =
            Admin.create(
                new JavaClients(cluster.bootstrapServers())
                    .config(new HashMap<>(cluster.clientConfig("app"))))) {
      assertThat(cluster.kafka().node(1).logFile()).content().contains("Kafka version: 4.4");
      assertThat(cluster.kafka().node(2).logFile()).content().contains("Kafka version: 3.9");
      assertThat(cluster.dynamicConfigs().get("")).containsEntry("log.retention.ms", "2592000000");
      cluster.createTopic("orders");
      assertThatThrownBy(
              () -> JavaClients.getResult(app.describeTopics(List.of("orders")).allTopicNames()))
          .hasRootCauseInstanceOf(TopicAuthorizationException.class);

      cluster.allow("app", SecuredCluster.topic("orders"), AclOperation.DESCRIBE);

      assertThat(JavaClients.getResult(app.listTopics().names())).containsExactly("orders");
    }
  }
}
