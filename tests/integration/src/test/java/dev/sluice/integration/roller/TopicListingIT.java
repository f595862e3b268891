package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Verifies that ListConfigResources returns every topic, which the roller's safety checks rely on.
 */
@ExtendWith(SharedClusterExtension.class)
class TopicListingIT {

  @Test
  void shouldListEveryTopicAsConfigResource(LocalCluster kafka) throws Exception {
    try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
      var topic = new NewTopic("configured-by-nobody", 1, (short) 3);
      getResult(admin.createTopics(List.of(topic)).all());
      JavaClients.awaitTopicOnAllBrokers(admin, "configured-by-nobody");

      var allTopics =
          getResult(admin.listTopics(new ListTopicsOptions().listInternal(true)).names());
      var configResources =
          getResult(
                  admin
                      .listConfigResources(
                          Set.of(ConfigResource.Type.TOPIC), new ListConfigResourcesOptions())
                      .all())
              .stream()
              .map(ConfigResource::name)
              .collect(Collectors.toSet());

      assertThat(configResources).contains("configured-by-nobody").containsAll(allTopics);
    }
  }
}
