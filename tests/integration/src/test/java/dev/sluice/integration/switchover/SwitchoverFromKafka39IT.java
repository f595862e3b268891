package dev.sluice.integration.switchover;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.switchover.SwitchoverInstances.Layout;
import dev.sluice.integration.switchover.SwitchoverLoad.Disruption;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Like {@link SecuredSwitchoverIT}, from Kafka 3.9 to Kafka 4.4. */
@Tag("acceptance")
@ResourceLock(SwitchoverLab.LOCK)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SwitchoverFromKafka39IT {

  /** Kafka 4.0 has lowered its default to one hour (KIP-1030). */
  private static final String TIMESTAMP_LIMIT = "log.message.timestamp.after.max.ms";

  private SwitchoverLab lab;

  @BeforeAll
  void startLab(@TempDir Path keys) throws Exception {
    lab = SwitchoverLab.secured(KafkaVersion.V3_9, keys);
  }

  @AfterAll
  void stopLab() {
    lab.close();
  }

  @Test
  void shouldMoveWholeCluster() throws Exception {
    move(Scope.WHOLE_CLUSTER);
  }

  @Test
  void shouldMoveTenant() throws Exception {
    move(Scope.TENANT);
  }

  private void move(Scope scope) throws Exception {
    SwitchoverScenario.run(
        lab,
        scope,
        Layout.BEHIND_HAPROXY,
        scenario -> {
          scenario.accept(TIMESTAMP_LIMIT);
          SecuredSwitchoverIT.moveAllClients(scenario);
          scenario.verify(Disruption.NONE);
        });
  }

  @Test
  void shouldNameEveryDifferenceThatClientsCanNotice() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.ONE,
        scenario -> {
          new JavaClients(lab.source().bootstrapServers())
              .createTopic(scenario.prefix() + "orders", 1, 3);
          scenario.addSwitchover();
          assertThat(scenario.sluiceJson("plan").refusals())
              .as("between the defaults of both versions")
              .singleElement()
              .asString()
              .contains("add '" + TIMESTAMP_LIMIT + "'");

          var stranger =
              SwitchoverLab.allow(
                  "stranger",
                  new ResourcePattern(
                      ResourceType.TOPIC, SwitchoverLab.TENANTS, PatternType.PREFIXED),
                  AclOperation.READ);
          var node = lab.target().nodes().getLast();
          scenario.accept(TIMESTAMP_LIMIT);
          getResult(lab.targetAdmin().createAcls(List.of(stranger)).all());
          try {
            restartWithSessionLimit(node, 30_000);

            assertThat(scenario.sluiceJson("plan").refusals())
                .satisfiesExactly(
                    it ->
                        assertThat(it)
                            .contains("User:stranger gains access", "kafka-acls.sh --remove"),
                    it ->
                        assertThat(it)
                            .contains(
                                "group.max.session.timeout.ms=30000", "INVALID_SESSION_TIMEOUT"));
          } finally {
            getResult(lab.targetAdmin().deleteAcls(List.of(stranger.toFilter())).all());
            restartWithSessionLimit(node, 1_800_000);
          }
        });
  }

  private void restartWithSessionLimit(LocalNode node, int limitMs) throws Exception {
    node.updateProperties(Map.of("group.max.session.timeout.ms", Integer.toString(limitMs)));
    node.restart();
    lab.target().awaitReady(LocalCluster.START_TIMEOUT);
  }

  @Test
  void shouldGiveCopyAllReplicasWhileBrokerIsDown() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.ONE,
        scenario -> {
          var topic = scenario.prefix() + "orders";
          new JavaClients(lab.source().bootstrapServers()).createTopic(topic, 1, 3);
          var node = lab.target().nodes().getLast();
          node.stop();
          try {
            scenario.prepareTarget();

            var copy =
                getResult(lab.targetAdmin().describeTopics(List.of(topic)).allTopicNames())
                    .values()
                    .iterator()
                    .next();
            assertThat(copy.partitions().getFirst().replicas()).hasSize(3);
            assertThat(scenario.sluiceJson("plan").refusals())
                .anyMatch(it -> it.contains("under-replicated"));
          } finally {
            node.start();
            lab.target().awaitReady(LocalCluster.START_TIMEOUT);
          }
        });
  }
}
