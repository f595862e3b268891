package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.config.AuditRunId;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.integration.switchover.SwitchoverInstances.Layout;
import dev.sluice.integration.switchover.SwitchoverLoad.Disruption;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * With 100 partitions, compares a switchover's pause with that of closing all connections, and the
 * speed of {@code plan} with that of a consumer. It runs only when it is named, with {@code
 * -Dit.test=SwitchoverBenchmark}, and asserts no duration.
 */
@Isolated
class SwitchoverBenchmark {

  private static final int PARTITIONS = 100;
  private static final int RESTARTS = 3;
  private static final int RECORDS = Integer.getInteger("records", 300_000);
  private static final int RECORD_BYTES = 1_000;
  private static final String BULK_TOPIC = AuditRunId.PREFIX + "bulk";

  /** Far less than the compared records. */
  private static final String HEAP = "-Xmx128m";

  @Test
  void shouldTimePauseAndComparison() throws Exception {
    try (var lab = SwitchoverLab.small()) {
      SwitchoverScenario.run(
          lab, Scope.WHOLE_CLUSTER, Layout.ONE, scenario -> measure(lab, scenario));
    }
  }

  private static void measure(SwitchoverLab lab, SwitchoverScenario scenario) throws Exception {
    var load = scenario.load();
    load.start(scenario.auditConfig("java-idempotent", 200).withPartitions(PARTITIONS), Set.of());
    var source = new JavaClients(lab.source().bootstrapServers());
    source.createTopic(BULK_TOPIC, PARTITIONS, 2);

    try (var producer = source.producer(Map.of("batch.size", 64 << 10, "linger.ms", 100))) {
      var value = "x".repeat(RECORD_BYTES);
      for (int i = 0; i < RECORDS; i++) {
        var _ = producer.send(new ProducerRecord<>(BULK_TOPIC, i % PARTITIONS, "k" + i, value));
      }
    }
    scenario.prepare();

    var consumerTime = timeConsumer(lab);
    long startNanos = System.nanoTime();
    var plan =
        scenario.awaitExit(scenario.startCommand(Map.of("JAVA_OPTS", HEAP), "plan", "-o", "json"));
    var planTime = Duration.ofNanos(System.nanoTime() - startNanos);
    assertThat(plan.status()).as(plan.output()).isZero();
    load.beginEvents();

    var restartPauses = new ArrayList<Duration>();
    for (int i = 0; i < RESTARTS; i++) {
      var _ = load.awaitProducer();
      try (var restart =
          SluiceProcess.start(
              "restart",
              "orders",
              "--close-connections",
              "--management-url",
              scenario.instances().managementUrls().getFirst())) {
        assertThat(restart.awaitExit()).as(restart.output()).isZero();
      }
      restartPauses.add(load.awaitProducer());
    }
    scenario.move();
    var pause = load.awaitProducer();
    var restartPause = restartPauses.stream().sorted().toList().get(RESTARTS / 2);

    System.out.printf(
        Locale.ROOT,
        "Longest producer pause: %d ms, %.1f times the median of restart --close-connections %s (goal: at most 3)%n",
        pause.toMillis(),
        (double) pause.toMillis() / restartPause.toMillis(),
        restartPauses);
    System.out.printf(
        Locale.ROOT,
        "Plan of %d MB with %s: %d ms, %.2f times the speed of a consumer, which took %d ms (goal: at least 0.5)%n",
        (long) RECORDS * RECORD_BYTES / 1_000_000,
        HEAP,
        planTime.toMillis(),
        (double) consumerTime.toMillis() / planTime.toMillis(),
        consumerTime.toMillis());
    scenario.verify(Disruption.NONE);
  }

  /** Like the plan's time, this includes the start of a JVM. */
  private static Duration timeConsumer(SwitchoverLab lab) throws InterruptedException {
    long startNanos = System.nanoTime();
    var consumer =
        Subprocess.runKafkaTool(
            "org.apache.kafka.tools.ConsumerPerformance",
            "",
            "--bootstrap-server",
            lab.source().bootstrapServers(),
            "--topic",
            BULK_TOPIC,
            "--num-records",
            Integer.toString(RECORDS),
            "--timeout",
            "60000");
    assertThat(consumer.exitStatus()).as(consumer.output()).isZero();
    assertThat(consumer.output()).contains(", " + RECORDS + ", ");
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}
