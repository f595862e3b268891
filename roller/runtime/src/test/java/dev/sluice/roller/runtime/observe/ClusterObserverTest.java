// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.client.TestAdminClients;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.ClusterObserverDiscoveryTest.AlwaysRunningPlatform;
import dev.sluice.roller.runtime.observe.check.VerifySettings;
import dev.sluice.roller.runtime.observe.partition.SyntheticClusterServer;
import dev.sluice.roller.runtime.observe.recovery.LogRecoveryProbe;
import dev.sluice.roller.runtime.platform.Platform;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks what the planner decides from an observation of a cluster that withholds information. */
class ClusterObserverTest {

  private static final String TOPIC = SyntheticClusterServer.topicName(1);

  /** Hosts no replica, so only incomplete visibility can block its restart. */
  private static final int BROKER_ID =
      Math.floorMod(TOPIC.hashCode() + 3, SyntheticClusterServer.BROKER_COUNT);

  private final SyntheticClusterServer broker;
  private final List<RollNode> nodes =
      new ArrayList<>(List.of(new RollNode(BROKER_ID, Set.of(NodeRole.BROKER), Optional.empty())));

  private Platform platform = new AlwaysRunningPlatform();

  ClusterObserverTest() throws IOException {
    broker = new SyntheticClusterServer(2, 1);
  }

  @AfterEach
  void closeBroker() throws IOException {
    broker.close();
  }

  @Test
  void shouldNameNewBrokerOnHostOfFencedOne() {
    var node = new RollNode(1, Set.of(NodeRole.BROKER), Optional.of("kafka-1:9092"));
    var stranger = new Node(11, "kafka-1", 9092);

    assertThat(
            ClusterObserver.describeUnknownBrokerOnHost(node, Map.of(11, stranger), List.of(node)))
        .hasValueSatisfying(reason -> assertThat(reason).contains("broker 11", "kafka-1"));
    assertThat(
            ClusterObserver.describeUnknownBrokerOnHost(
                node, Map.of(11, new Node(11, "kafka-2", 9092)), List.of(node)))
        .isEmpty();
    assertThat(
            ClusterObserver.describeUnknownBrokerOnHost(
                node, Map.of(1, new Node(1, "kafka-1", 9093), 11, stranger), List.of(node)))
        .isEmpty();
  }

  @Test
  void shouldSayThatPlatformCannotReportProcessStatus() throws Exception {
    platform =
        new AlwaysRunningPlatform() {
          @Override
          public PlatformStatus status(RollNode node) {
            throw new IllegalStateException("no route to host");
          }
        };

    assertThat(decide().message())
        .containsPattern("cannot read the process status: [^;]*no route to host");
  }

  @Test
  void shouldRestartBrokerOfKafka39() throws Exception {
    broker.kafka39 = true;
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
  }

  @Test
  void shouldRestartDedicatedControllerWithoutControllerAccess() throws Exception {
    nodes.add(
        new RollNode(
            SyntheticClusterServer.CONTROLLER_ID, Set.of(NodeRole.CONTROLLER), Optional.empty()));
    assertThat(decide())
        .isInstanceOfSatisfying(
            RollDecision.Execute.class,
            batch ->
                assertThat(batch.targets()).containsOnlyKeys(SyntheticClusterServer.CONTROLLER_ID));
  }

  @Test
  void shouldKeepBrokerRoleOfFencedCombinedNodeOnKafka39() throws Exception {
    broker.kafka39 = true;
    nodes.add(
        new RollNode(
            SyntheticClusterServer.CONTROLLER_ID,
            Set.of(NodeRole.BROKER, NodeRole.CONTROLLER),
            Optional.empty()));
    var combined = decide().nodes().getLast();
    assertThat(combined.isBroker()).isTrue();
    assertThat(combined.fenced()).isTrue();
  }

  @Test
  void shouldHaltWhenOnlyLogDirectoriesRevealTopic() throws Exception {
    broker.errors.put(ApiKeys.LIST_CONFIG_RESOURCES, Errors.CLUSTER_AUTHORIZATION_FAILED);
    broker.hiddenTopics.add(TOPIC);
    assertThat(decide().message()).startsWith("halt").contains("Describe on Topic " + TOPIC);
  }

  @Test
  void shouldHaltWhenTopicConfigIsDenied() throws Exception {
    broker.hiddenConfigs.add(TOPIC);
    assertThat(decide().message()).startsWith("halt").contains("DescribeConfigs on Topic " + TOPIC);
  }

  @Test
  void shouldHaltWhenLogDirectoriesAreDenied() throws Exception {
    broker.kafka39 = true;
    broker.errors.put(ApiKeys.DESCRIBE_LOG_DIRS, Errors.CLUSTER_AUTHORIZATION_FAILED);
    assertThat(decide().message()).startsWith("halt").contains("Describe on Cluster");
  }

  @Test
  void shouldHaltWhenQuorumIsDenied() throws Exception {
    broker.errors.put(ApiKeys.DESCRIBE_QUORUM, Errors.CLUSTER_AUTHORIZATION_FAILED);
    assertThat(decide().message()).startsWith("halt").contains("Describe on Cluster");
  }

  @Test
  void shouldWaitWhenBrokerCannotListItsReplicas() throws Exception {
    broker.kafka39 = true;
    broker.errors.put(ApiKeys.DESCRIBE_LOG_DIRS, Errors.UNKNOWN_SERVER_ERROR);
    assertThat(decide().message()).startsWith("waiting").contains("DescribeLogDirs failed");
  }

  @Test
  void shouldWaitForTopicThatIsBeingCreated() throws Exception {
    broker.unpropagatedTopics.add(TOPIC);
    assertThat(decide().message()).startsWith("waiting").contains(TOPIC);
  }

  @Test
  void shouldWaitWhileAnotherBrokerMayReportOutdatedIsrs() throws Exception {
    int otherId = (BROKER_ID + 1) % SyntheticClusterServer.BROKER_COUNT;
    nodes.add(new RollNode(otherId, Set.of(NodeRole.BROKER), Optional.empty()));
    broker.laggingBrokers.add(otherId);
    assertThat(decide().message())
        .startsWith("waiting")
        .contains("broker " + otherId + " lags behind the metadata log");
  }

  @Test
  void shouldIgnoreTopicThatWasDeleted() throws Exception {
    broker.kafka39 = true;
    broker.deleteAfterListing(TOPIC);
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
  }

  private RollDecision decide() throws Exception {
    var request = new RollRequest(Instant.now(), Optional.of("test"), Set.of());
    try (var adminClients = TestAdminClients.plaintext(broker.address(), Optional.empty())) {
      var context =
          new ClusterObserver.Context(
              "generated",
              adminClients,
              platform,
              LogRecoveryProbe.NONE,
              DesiredConfigSource.NONE,
              nodes,
              Optional.of(request),
              Duration.ofSeconds(60),
              Map.of(),
              new VerifySettings(List.of(), Optional.empty(), Optional.empty()));
      try (var observer = new ClusterObserver(context, Clock.systemUTC())) {
        return Planner.decide(
            observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT).snapshot(),
            RollHistory.EMPTY,
            RollPolicy.DEFAULT);
      }
    }
  }
}
