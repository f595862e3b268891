// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.ReloadFixtures;
import dev.sluice.integration.fixture.ReloadTestHarness;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.builtin.audit.AuditLogFilterFactory;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.config.FilterConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Switches connections in place while their Fetch or JoinGroup requests wait at the brokers. */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class InPlaceSwitchIT {

  private static final int LONG_POLL_MS = (int) ReloadTestHarness.DRAIN_TIMEOUT.toMillis();

  @Test
  void shouldSwitchWithoutWaitingForLongPolls(LocalCluster kafka) throws Exception {
    try (var harness = new ReloadTestHarness(kafka)) {
      var clients = new JavaClients(harness.bootstrap().toString());
      var directClients = new JavaClients(kafka.bootstrapServers());
      var topic = directClients.createTopic(1, 3);
      var config =
          Map.<String, Object>of(
              ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
              LONG_POLL_MS,
              ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG,
              2 * LONG_POLL_MS,
              ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
              false,
              // Telemetry would put other requests in flight.
              ConsumerConfig.ENABLE_METRICS_PUSH_CONFIG,
              false);
      var consumer = clients.consumer(topic, config);
      try (var producer = directClients.producer(Map.of())) {
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        JavaClients.produce(producer, topic, 10);
        assertThat(JavaClients.consume(consumer, 10)).hasSize(10);
        for (int i = 0; i < 3; i++) {
          await("a Fetch request is in flight")
              .atMost(JavaClients.TIMEOUT)
              .until(
                  () -> {
                    assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty();
                    return harness.ordersStatus().requestsInFlight() > 0;
                  });

          var totals = harness.rotateBootstrapServers().counts();

          assertThat(totals.kept()).isPositive().isEqualTo(totals.total());
          JavaClients.produce(producer, topic, 10);
          assertThat(JavaClients.consume(consumer, 10)).hasSize(10);
        }
      } finally {
        // A graceful close would wait behind the pending long poll.
        consumer.close(CloseOptions.timeout(Duration.ZERO));
      }
    }
  }

  @Test
  void shouldAddFilterWithoutInterruptingRebalance(LocalCluster kafka) throws Exception {
    var directClients = new JavaClients(kafka.bootstrapServers());
    var topic = directClients.createTopic(2, 3);
    var config =
        Map.<String, Object>of(
            ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic",
            ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false,
            ConsumerConfig.ENABLE_METRICS_PUSH_CONFIG, false);
    try (var harness = new ReloadTestHarness(kafka);
        var admin = directClients.admin();
        var slow = directClients.consumer(topic, config);
        var joining = new JavaClients(harness.bootstrap().toString()).consumer(topic, config)) {
      slow.subscribe(List.of(topic));
      pollUntil(() -> !slow.assignment().isEmpty(), slow);
      // The rebalance lasts until the slow member polls again.
      joining.subscribe(List.of(topic));
      pollUntil(() -> memberIds(admin, topic).size() == 2, joining);
      var members = memberIds(admin, topic);

      var factory = new AuditLogFilterFactory();
      var auditLog =
          new FilterConfig(
              "audit", factory, Settings.of(factory.settings(), Map.of()), JavaClients.TIMEOUT);
      var filtered = ConfigOverrides.withFilters(harness.orders(), List.of(auditLog));
      var report = ReloadFixtures.reload(harness.proxy().proxy(), filtered);

      ReloadFixtures.assertSwitched(report, ReloadTestHarness.ORDERS, SwitchMode.IN_PLACE);
      assertThat(harness.ordersStatus().requestsInFlight()).as("the JoinGroup").isPositive();
      pollUntil(() -> !joining.assignment().isEmpty(), slow, joining);
      assertThat(memberIds(admin, topic)).isEqualTo(members);
    }
  }

  private static Set<String> memberIds(Admin admin, String group) throws Exception {
    var groups = JavaClients.getResult(admin.describeConsumerGroups(List.of(group)).all());
    return groups.values().iterator().next().members().stream()
        .map(MemberDescription::consumerId)
        .collect(Collectors.toSet());
  }

  private static void pollUntil(Callable<Boolean> condition, Consumer<?, ?>... consumers) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .pollInSameThread()
        .until(
            () -> {
              for (var consumer : consumers) {
                consumer.poll(Duration.ofMillis(50));
              }
              return condition.call();
            });
  }
}
