// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.fixture.SecuredCluster.CLUSTER;
import static dev.sluice.integration.fixture.SecuredCluster.topic;
import static dev.sluice.integration.roller.SecuredRollIT.assertHalts;
import static dev.sluice.integration.roller.SecuredRollIT.assertHiddenTopicBlocksRestart;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.localcluster.ProcessStatus;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Rolls the secured cluster with a least-privilege principal. */
@Tag("acceptance")
@Execution(ExecutionMode.CONCURRENT)
class RollAclIT {

  private static final String USER = "roller";
  private static final String OFFSETS = "__consumer_offsets";

  @TempDir private Path directory;

  @Test
  void shouldNameMissingAclsAndRollKafka39WithMinimumAcls() throws Exception {
    try (var cluster = startCluster(KafkaVersion.V3_9)) {
      var roller = new SecuredRoller(cluster, directory, USER);
      cluster.createTopic(OFFSETS);
      assertHalts(roller, "plan", "Describe on Cluster");
      assertHiddenTopicBlocksRestart(cluster, directory);

      rollWithMinimumAcls(cluster, roller, "--node=1,2,3,101");
      assertDeniedTopicsBlockRestart(cluster, roller);

      assertThat(cluster.kafka().statuses()).extracting(ProcessStatus::startCount).containsOnly(2);
    }
  }

  /** {@link SecuredRollIT} covers hidden topics on this version. */
  @Test
  void shouldNameMissingAclsOnKafka44UntilBrokerIsExempt() throws Exception {
    try (var cluster = startCluster(KafkaVersion.V4_4)) {
      var roller = new SecuredRoller(cluster, directory, USER);
      cluster.createTopic(OFFSETS);
      cluster.createTopic("payments");
      assertHalts(roller, "plan", "Describe on Cluster");

      assertHalts(
          roller.grantMinimumAcls(),
          "run",
          "AlterConfigs and DescribeConfigs on Cluster",
          "--no-lock");
      rollWithMinimumAcls(cluster, roller, "--node=2,101");
      assertDeniedTopicsBlockRestart(cluster, roller);

      cluster.allow(USER, CLUSTER, ALTER);
      roller.policy(RollTestHarness.policyWith("exemptions: [ { node: 1, rule: visibility } ]"));
      try (var roll = roller.start("run", "--node", "1", "--reason", "exempt")) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        assertThat(roll.output()).contains("may host partitions that cannot be checked");
      }
      assertThat(cluster.kafka().statuses())
          .extracting(ProcessStatus::startCount)
          .containsExactly(2, 2, 1, 2);
    }
  }

  /** Without Alter on the cluster, a roll waits until Kafka moves the leadership back. */
  private SecuredCluster startCluster(KafkaVersion version) throws Exception {
    return SecuredCluster.start(
        directory,
        _ -> version,
        config -> config.withProperty("leader.imbalance.check.interval.seconds", "1"));
  }

  private static void rollWithMinimumAcls(
      SecuredCluster cluster, SecuredRoller roller, String nodes) throws Exception {
    try (var isrMonitor = new MinIsrMonitor(cluster.kafka());
        var roll =
            roller.grantMinimumAcls().start("run", "--reason=minimum ACLs", "--no-lock", nodes)) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      assertThat(roll.output()).contains("the coordinators check", "the ACL Describe on Group *");
      assertThat(isrMonitor.pollCount()).isPositive();
      assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
    }
  }

  private static void assertDeniedTopicsBlockRestart(SecuredCluster cluster, SecuredRoller roller)
      throws Exception {
    // These are the lock's ACLs. DescribeConfigs also switches Kafka 4.4 to ListConfigResources.
    cluster.allow(USER, CLUSTER, DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS);
    deny(cluster, OFFSETS, AclOperation.ALL);
    deny(cluster, "payments", DESCRIBE_CONFIGS);
    assertHalts(
        roller.useControllerListener(),
        "run",
        "ACLs: Alter on Cluster, for the connection to the controllers;"
            + " Describe on Topic %1$s; DescribeConfigs on Topic %1$s, payments."
                .formatted(OFFSETS));
  }

  private static void deny(SecuredCluster cluster, String topic, AclOperation operation)
      throws Exception {
    var entry = new AccessControlEntry("User:" + USER, "*", operation, AclPermissionType.DENY);
    JavaClients.getResult(
        cluster.admin().createAcls(List.of(new AclBinding(topic(topic), entry))).all());
    cluster.awaitMetadataPropagation();
  }
}
