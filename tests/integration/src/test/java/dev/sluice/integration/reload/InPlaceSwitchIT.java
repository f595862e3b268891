package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.ReloadTestHarness;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Switches connections in place while their Fetch requests wait at the brokers. */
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
}
