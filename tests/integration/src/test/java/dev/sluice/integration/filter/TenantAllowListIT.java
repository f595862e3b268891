// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.DelegationTokenAuthorizationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks how the admin client reports a tenant's denied requests. The requests would not harm the
 * shared cluster if they reached it.
 */
@ExtendWith(SharedClusterExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class TenantAllowListIT {
  private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "1");
  private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");
  private static final ConfigResource LOGGER =
      new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1");
  private static final ConfigResource METRICS =
      new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "all");

  private EmbeddedProxy proxy;
  private Admin admin;
  private ConfigResource topic;

  @BeforeAll
  void startProxy(LocalCluster kafka) throws Exception {
    proxy =
        EmbeddedProxy.start(
            List.of(EmbeddedProxy.withPrefix("a.", EmbeddedProxy.virtualClusterConfig("a", kafka))),
            VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    var clients = new JavaClients(proxy.bootstrapServers("a"));
    topic = new ConfigResource(ConfigResource.Type.TOPIC, clients.createTopic(1, 3));
    admin = clients.admin();
  }

  @AfterAll
  void stopProxy() {
    admin.close();
    proxy.close();
  }

  @Test
  void shouldDenyClusterOperations() {
    var user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "nobody"));
    var quota = new ClientQuotaAlteration.Op("producer_byte_rate", 1.0);
    var feature = new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.UPGRADE);
    var credential = new UserScramCredentialDeletion("nobody", ScramMechanism.SCRAM_SHA_256);
    var partition = new TopicPartition(topic.name(), 0);

    assertDenied(admin.describeMetadataQuorum().quorumInfo());
    assertDenied(admin.describeUserScramCredentials().all());
    assertDenied(admin.alterUserScramCredentials(List.of(credential)).all());
    assertDenied(admin.describeClientQuotas(ClientQuotaFilter.all()).entities());
    assertDenied(
        admin
            .alterClientQuotas(
                List.of(new ClientQuotaAlteration(user, List.of(quota))),
                new AlterClientQuotasOptions().validateOnly(true))
            .all());
    assertDenied(
        admin
            .updateFeatures(
                Map.of("group.version", feature), new UpdateFeaturesOptions().validateOnly(true))
            .all());
    assertDenied(admin.unregisterBroker(99).all());
    assertDenied(admin.removeRaftVoter(99, Uuid.randomUuid()).all());
    assertDenied(admin.electLeaders(ElectionType.PREFERRED, null).partitions());
    assertDenied(
        admin.abortTransaction(new AbortTransactionSpec(partition, 1, (short) 0, 0)).all());
    assertDenied(
        admin
            .alterReplicaLogDirs(Map.of(new TopicPartitionReplica(topic.name(), 0, 1), "/none"))
            .all());
    assertDenied(
        admin.listConfigResources(Set.of(METRICS.type()), new ListConfigResourcesOptions()).all());
  }

  @Test
  void shouldDenyDelegationTokens() {
    for (var result :
        List.of(
            admin.createDelegationToken().delegationToken(),
            admin.describeDelegationToken().delegationTokens(),
            admin.renewDelegationToken(new byte[1]).expiryTimestamp(),
            admin.expireDelegationToken(new byte[1]).expiryTimestamp())) {
      assertFails(result, DelegationTokenAuthorizationException.class);
    }
  }

  @Test
  void shouldAlterOnlyOwnResourcesOfMixedRequest() throws Exception {
    var changes = new HashMap<ConfigResource, Collection<AlterConfigOp>>();
    changes.put(CLUSTER, set("message.max.bytes", "20"));
    changes.put(BROKER, set("message.max.bytes", "20"));
    changes.put(LOGGER, set("kafka", "DEBUG"));
    changes.put(METRICS, set("interval.ms", "1000"));
    changes.put(topic, set("retention.ms", "1000"));

    var results =
        admin
            .incrementalAlterConfigs(changes, new AlterConfigsOptions().validateOnly(true))
            .values();

    getResult(requireNonNull(results.get(topic)));
    for (var resource : List.of(CLUSTER, BROKER, LOGGER, METRICS)) {
      assertDenied(requireNonNull(results.get(resource)));
    }
  }

  @Test
  void shouldDescribeConfigsWithoutAddresses() throws Exception {
    var results = admin.describeConfigs(List.of(topic, METRICS, BROKER, LOGGER)).values();

    assertThat(getResult(requireNonNull(results.get(BROKER))).entries())
        .noneMatch(entry -> String.valueOf(entry.value()).contains("127.0.0.1"))
        .extracting(ConfigEntry::name)
        .contains("message.max.bytes", "default.replication.factor")
        .doesNotContain("log.dirs", "super.users");
    assertThat(getResult(requireNonNull(results.get(topic))).get("retention.ms")).isNotNull();
    assertDenied(requireNonNull(results.get(METRICS)));
    assertDenied(requireNonNull(results.get(LOGGER)));
  }

  private static List<AlterConfigOp> set(String name, String value) {
    return List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET));
  }

  static void assertDenied(KafkaFuture<?> result) {
    assertFails(result, ClusterAuthorizationException.class);
  }

  private static void assertFails(KafkaFuture<?> result, Class<? extends Throwable> expected) {
    assertThat(result.toCompletionStage().toCompletableFuture())
        .failsWithin(JavaClients.TIMEOUT)
        .withThrowableThat()
        .withRootCauseInstanceOf(expected);
  }
}
