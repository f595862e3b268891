package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.ReloadSteps;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.drain.DrainReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Verifies that replacing the upstream connections under load does not affect clients.
 *
 * <p>{@link VirtualClusterRestartIT} covers this in the default build, because a restart is a
 * switch to the same configuration.
 */
@ExtendWith(SharedClusterExtension.class)
class InPlaceSwitchIT {

  private static final String NAME = "orders";
  private static final int SWITCHES = 5;
  private static final int MANY_SWITCHES = 50;

  /** The number of producers that sustain the target rate. */
  private static final int PRODUCERS = 4;

  private static final Duration LONG_POLL = Duration.ofSeconds(60);

  @Test
  @Tag("acceptance")
  void shouldNotAffectClientsAcrossFiftySwitches(LocalCluster kafka) throws Exception {
    switchUnderLoad(kafka, MANY_SWITCHES);
  }

  @Test
  void shouldSwitchWithoutWaitingForLongPolls(LocalCluster kafka) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, NAME)) {
      var clients = new JavaClients(proxy.bootstrapServers(NAME));
      var topic = clients.createTopic();
      var config =
          Map.<String, Object>of(
              ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
              (int) LONG_POLL.toMillis(),
              ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG,
              (int) LONG_POLL.toMillis() + 30_000,
              ConsumerConfig.GROUP_PROTOCOL_CONFIG,
              "consumer");
      try (var consumer = clients.consumer(topic, config);
          var producer = clients.producer(Map.of())) {
        consumer.subscribe(List.of(topic));
        JavaClients.produce(producer, topic, 10);
        assertThat(JavaClients.consume(consumer, 10)).hasSize(10);
        for (int i = 0; i < SWITCHES; i++) {
          await("fetch requests are in flight")
              .atMost(JavaClients.TIMEOUT)
              .until(() -> pollAndCountInFlight(proxy, consumer), inFlight -> inFlight >= 2);
          var report = reload(proxy);
          System.out.println("switched: " + report);
          assertThat(report.duration()).isLessThan(LONG_POLL.dividedBy(10));
          assertThat(report.totals().count(QuiesceOutcome.SWITCHED)).isGreaterThanOrEqualTo(2);
          assertThat(report.totals().earlyResponses()).isPositive();
          JavaClients.produce(producer, topic, 10);
          assertThat(JavaClients.consume(consumer, 10)).hasSize(10);
        }
        // A graceful close would wait behind the pending long polls.
        consumer.close(CloseOptions.timeout(Duration.ZERO));
      }
    }
  }

  private static int pollAndCountInFlight(
      EmbeddedProxy proxy, KafkaConsumer<String, String> consumer) {
    consumer.poll(Duration.ofMillis(200));
    return proxy.proxy().virtualCluster(NAME).orElseThrow().requestsInFlight();
  }

  private static void switchUnderLoad(LocalCluster kafka, int switches) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, NAME)) {
      var plan =
          AuditConfig.of(proxy.bootstrapServers(NAME))
              .withDirectBootstrapServers(kafka.bootstrapServers());
      try (var audit = Audit.start(plan, new LogbackSource())) {
        assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
        awaitLoad(audit, 2);
        audit.enterPhase(AuditPhase.EVENT);
        for (int i = 0; i < switches; i++) {
          var report = reload(proxy);
          System.out.println("switched: " + report);
          assertThat(report.totals().count(QuiesceOutcome.SWITCHED)).as("%s", report).isPositive();
          assertThat(report.totals().outcomes().keySet())
              .as("%s", report)
              .isSubsetOf(QuiesceOutcome.SWITCHED, QuiesceOutcome.CLIENT_CLOSED);
          awaitLoad(audit, 1);
        }
        ClientImpactAssertions.assertNoClientImpact(audit.finish());
      }
    }
  }

  private static void awaitLoad(Audit audit, int seconds) {
    long target =
        audit.sentCount() + (long) seconds * LoadProfile.DEFAULT.recordsPerSecond() * PRODUCERS;
    await().atMost(JavaClients.TIMEOUT).until(audit::sentCount, sent -> sent >= target);
  }

  /** Reorders the bootstrap servers and waits for the in-place switch to complete. */
  private static DrainReport reload(EmbeddedProxy proxy) throws Exception {
    var steps = ReloadSteps.of(proxy.proxy());
    var config = proxy.proxy().virtualCluster(NAME).orElseThrow().config();
    int generation = getResult(steps.submit(rotateBootstrapServers(config))).generation();
    awaitLifecycle(
        proxy,
        lifecycle ->
            !(lifecycle.state() instanceof Serving(_, GenerationChange.Preparing(int next))
                && next == generation));
    getResult(steps.switchTo(NAME, generation, SwitchMode.IN_PLACE, Fallback.ROLL_BACK));
    awaitLifecycle(proxy, lifecycle -> !lifecycle.state().isReloading());
    return await()
        .atMost(JavaClients.TIMEOUT)
        .until(
            () -> proxy.proxy().virtualCluster(NAME).orElseThrow().lastDrain(),
            lastDrain ->
                lastDrain.filter(report -> report.generation() == generation - 1).isPresent())
        .orElseThrow();
  }

  private static VirtualClusterConfig rotateBootstrapServers(VirtualClusterConfig config) {
    var bootstrapServers = new ArrayList<>(config.bootstrapServers());
    Collections.rotate(bootstrapServers, 1);
    return new VirtualClusterConfig(
        config.name(), config.drain(), bootstrapServers, config.gateways(), config.limits());
  }

  private static void awaitLifecycle(
      EmbeddedProxy proxy, Predicate<VirtualClusterLifecycle> condition) throws Exception {
    getResult(ReloadSteps.of(proxy.proxy()).awaitState(NAME, condition));
  }

  private static <T> T getResult(Optional<CompletionStage<T>> future) throws Exception {
    return future.orElseThrow().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }
}
