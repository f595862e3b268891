package dev.sluice.roller.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.Planner;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.snapshot.Role;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.RecoveryProbe;
import dev.sluice.roller.RollRequest;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks what the planner decides from an observation of a cluster that withholds information. */
class ClusterObserverTest {

  private static final String TOPIC = GeneratedBroker.topic(1);

  /** Hosts no replica, so only incomplete visibility can block its restart. */
  private static final int BROKER_ID = Math.floorMod(TOPIC.hashCode() + 3, GeneratedBroker.BROKERS);

  private final GeneratedBroker broker;
  private final List<NodeConfig> nodes =
      new ArrayList<>(List.of(new NodeConfig(BROKER_ID, Set.of(Role.BROKER), Optional.empty())));

  ClusterObserverTest() throws IOException {
    broker = new GeneratedBroker(2, 1);
  }

  @AfterEach
  void closeBroker() throws IOException {
    broker.close();
  }

  @Test
  void shouldRestartBrokerOfKafka39() throws Exception {
    broker.kafka39 = true;
    assertThat(plan()).isInstanceOf(RollDecision.Act.class);
  }

  @Test
  void shouldRestartDedicatedControllerWithoutControllerAccess() throws Exception {
    nodes.add(
        new NodeConfig(GeneratedBroker.CONTROLLER_ID, Set.of(Role.CONTROLLER), Optional.empty()));
    assertThat(plan())
        .isInstanceOfSatisfying(
            RollDecision.Act.class,
            act -> assertThat(act.targets()).containsOnlyKeys(GeneratedBroker.CONTROLLER_ID));
  }

  @Test
  void shouldKeepBrokerRoleOfFencedCombinedNodeOnKafka39() throws Exception {
    broker.kafka39 = true;
    nodes.add(
        new NodeConfig(
            GeneratedBroker.CONTROLLER_ID, Set.of(Role.BROKER, Role.CONTROLLER), Optional.empty()));
    var combined = plan().servers().getLast();
    assertThat(combined.broker()).isTrue();
    assertThat(combined.fenced()).isTrue();
  }

  @Test
  void shouldHaltWhenOnlyLogDirectoriesRevealTopic() throws Exception {
    broker.errors.put(ApiKeys.LIST_CONFIG_RESOURCES, Errors.CLUSTER_AUTHORIZATION_FAILED);
    broker.hiddenTopics.add(TOPIC);
    assertThat(plan().sentence()).startsWith("halt").contains("Describe on Topic " + TOPIC);
  }

  @Test
  void shouldHaltWhenTopicConfigIsDenied() throws Exception {
    broker.hiddenConfigs.add(TOPIC);
    assertThat(plan().sentence()).startsWith("halt").contains("DescribeConfigs on Topic " + TOPIC);
  }

  @Test
  void shouldHaltWhenLogDirectoriesAreDenied() throws Exception {
    broker.kafka39 = true;
    broker.errors.put(ApiKeys.DESCRIBE_LOG_DIRS, Errors.CLUSTER_AUTHORIZATION_FAILED);
    assertThat(plan().sentence()).startsWith("halt").contains("Describe on Cluster");
  }

  @Test
  void shouldHaltWhenQuorumIsDenied() throws Exception {
    broker.errors.put(ApiKeys.DESCRIBE_QUORUM, Errors.CLUSTER_AUTHORIZATION_FAILED);
    assertThat(plan().sentence()).startsWith("halt").contains("Describe on Cluster");
  }

  @Test
  void shouldWaitWhenBrokerCannotListItsReplicas() throws Exception {
    broker.kafka39 = true;
    broker.errors.put(ApiKeys.DESCRIBE_LOG_DIRS, Errors.UNKNOWN_SERVER_ERROR);
    assertThat(plan().sentence()).startsWith("hold").contains("DescribeLogDirs failed");
  }

  @Test
  void shouldWaitForTopicThatIsBeingCreated() throws Exception {
    broker.unpropagatedTopics.add(TOPIC);
    assertThat(plan().sentence()).startsWith("hold").contains(TOPIC);
  }

  @Test
  void shouldIgnoreTopicThatWasDeleted() throws Exception {
    broker.kafka39 = true;
    broker.vanish(TOPIC);
    assertThat(plan()).isInstanceOf(RollDecision.Act.class);
  }

  private RollDecision plan() throws InterruptedException {
    var request = new RollRequest(Instant.now(), Optional.of("test"), Set.of());
    try (var kafka = AdminClients.open(broker.address(), Optional.empty(), Map.of())) {
      var parts =
          new ClusterObserver.Parts(
              "generated",
              kafka,
              new FirstLookTest.Running(),
              RecoveryProbe.NONE,
              DesiredConfigSource.NONE,
              nodes,
              Optional.of(request),
              Duration.ofSeconds(20));
      try (var observer = new ClusterObserver(parts, Clock.systemUTC())) {
        return Planner.next(
            observer.look(RollHistory.EMPTY, RollPolicy.DEFAULT).view(),
            RollHistory.EMPTY,
            RollPolicy.DEFAULT);
      }
    }
  }
}
