// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.SecurityConfigs;
import dev.sluice.roller.planner.model.UnverifiedChecks;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.StorageReport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a node is compared with its baseline by identity, and not by counts or node IDs. */
class BaselineIdentityTest {

  @Test
  void shouldNotLetLagOnDeletedTopicExcuseLagOnAnother() {
    var cluster =
        MockCluster.create()
            .brokers(1, 2, 3)
            .topic("a", 1, replicas(2, 1), 2)
            .topic("b", 2, replicas(2, 3, 1), 1, 2, 3)
            .outdated(1);
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);

    cluster.topic("a", 1, replicas(2), 2).shrinkIsr("b", 1);

    assertThat(roll.finish().lastMessage()).startsWith("halted").contains("not yet in the ISR");
  }

  @Test
  void shouldNotAcceptObserverInPlaceOfVoter() {
    var cluster = MockCluster.create().controllers(1, 2, 3).outdated(2);
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    long now = cluster.now.toEpochMilli();

    cluster.quorum(
        new QuorumStatus(
            OptionalInt.of(1),
            List.of(replica(1, 1, now), replica(2, 2, now - 60_000), replica(3, 3, now)),
            List.of(replica(2, 4, now)),
            MockCluster.FETCH_TIMEOUT));

    assertThat(roll.finish().lastMessage())
        .startsWith("halted")
        .contains(
            "--controller-id 2 --controller-directory-id AAAAAAAAAAAAAAAAAAAAAg", "add-controller");
  }

  @Test
  void shouldNotAcceptFormerVoterThatWasRemovedFromQuorum() {
    var cluster = MockCluster.create().controllers(1, 2, 3).outdated(2);
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    long now = cluster.now.toEpochMilli();

    cluster.quorum(
        new QuorumStatus(
            OptionalInt.of(1),
            List.of(replica(1, 1, now), replica(3, 3, now)),
            List.of(replica(2, 4, now)),
            MockCluster.FETCH_TIMEOUT));

    assertThat(roll.finish().lastMessage())
        .contains("add-controller")
        .doesNotContain("remove-controller");
    assertThat(roll.resume().finish().actions).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          authorizer.class.name                 | ''                              | true
          authorizer.class.name                 | com.example.Other               | true
          allow.everyone.if.no.acl.found        | a hidden value                  | true
          principal.builder.class               | com.example.Builder             | true
          ssl.client.auth                       | requested                       | true
          listener.name.a.ssl.client.auth       | none                            | false
          listener.name.a.ssl.client.auth       | required                        | false
          listener.name.new.ssl.client.auth     | none                            | false
          ssl.enabled.protocols                 | TLSv1                           | true
          ssl.enabled.protocols                 | TLSv1.3                         | false
          sasl.enabled.mechanisms               | PLAIN,SCRAM-SHA-512             | false
          sasl.enabled.mechanisms               | PLAIN,OAUTHBEARER               | true
          inter.broker.listener.name            | PLAINTEXT                       | true
          listener.security.protocol.map        | A:SASL_PLAINTEXT,B:PLAINTEXT    | true
          listener.security.protocol.map        | A:SSL,B:PLAINTEXT               | true
          listener.security.protocol.map        | A:SASL_SSL,B:SSL                | false
          listener.security.protocol.map        | A:SASL_SSL                      | false
          listener.security.protocol.map        | A:SASL_SSL,B:PLAINTEXT,C:SSL    | true
          listener.security.protocol.map        | A:SASL_SSL,C:SASL_SSL           | false
          """)
  void shouldFailNodeThatProtectsLessUnlessKeyIsApproved(String key, String value, boolean weaker) {
    var before =
        Map.of(
            "authorizer.class.name", "StandardAuthorizer",
            "ssl.client.auth", "required",
            "sasl.enabled.mechanisms", "PLAIN",
            "inter.broker.listener.name", "SASL_SSL",
            "listener.security.protocol.map", "A:SASL_SSL,B:PLAINTEXT");
    var cluster = MockCluster.create().brokers(1).outdated(1).security(1, before);
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    var after = new HashMap<>(before);
    after.put(key, value);
    cluster.security(1, after);

    assertThat(roll.finish().lastMessage().contains("--allow-destructive-config " + key + "="))
        .as(roll.lastMessage())
        .isEqualTo(weaker);
    var approved =
        RollPolicy.DEFAULT.withConfigApprovals(new ConfigApprovals(Set.of(), Set.of(key)));
    assertThat(new RollTestDriver(cluster, approved, roll.history.afterRetry()).finish().isDone())
        .isTrue();
  }

  @Test
  void shouldNotCallStorageVerifiedIfOnlyItsVolumeIsKnown() {
    var volume =
        new StorageReport.Directory("/data", Optional.of("claim"), true, true, Optional.empty());
    var cluster =
        MockCluster.create()
            .brokers(1)
            .outdated(1)
            .storage(1, new StorageReport(List.of(volume), List.of(), 0, Map.of()));

    var nodes = RollTestDriver.run(cluster).lastDecision().nodes();

    assertThat(UnverifiedChecks.warnings(nodes)).isEmpty();
    assertThat(UnverifiedChecks.describeLimits(nodes).orElseThrow()).contains("emptied");
    assertThat(UnverifiedChecks.describe(nodes))
        .singleElement()
        .asString()
        .contains("the storage check of node 1", "emptied");
  }

  private static QuorumStatus.Replica replica(int id, long directoryId, long caughtUpAtMs) {
    return new QuorumStatus.Replica(id, new UUID(0, directoryId), caughtUpAtMs);
  }

  @Test
  void shouldNoteWithoutWarningThatKafkaHidesSuperUsers() {
    var settings =
        Map.of(
            "authorizer.class.name", "StandardAuthorizer", "super.users", SecurityConfigs.HIDDEN);
    var roll =
        RollTestDriver.run(
            MockCluster.create()
                .combined(1, 2, 3)
                .activeController(3)
                .outdated(1)
                .security(1, settings));

    assertThat(roll.isDone()).isTrue();
    var nodes = roll.lastDecision().nodes();
    String limit = "Kafka hides the value of super.users, so a change to it goes unnoticed";
    assertThat(UnverifiedChecks.warnings(nodes)).isEmpty();
    assertThat(UnverifiedChecks.describeLimits(nodes)).hasValue(limit);
    assertThat(UnverifiedChecks.describe(nodes)).contains("the security check of node 1: " + limit);
  }
}
