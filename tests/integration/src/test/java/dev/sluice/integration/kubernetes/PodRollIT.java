package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.PodRollTestHarness;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.kubernetes.cluster.Image;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.localcluster.LocalClusterConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Rolls real Kafka nodes through the Kubernetes platform, with the real controllers. */
@RequiresKubernetes
@Tag("acceptance")
class PodRollIT {

  private static final Duration ROLL_TIMEOUT = Duration.ofMinutes(8);
  private static final String COMMIT_RETRY_VIOLATION = "java-consumer: exceptions";

  /** The leader is killed at a random time early in the roll. */
  private static final int MAX_KILL_DELAY_MS = 15_000;

  @TempDir private Path dir;

  @Test
  void shouldRecreateOutdatedPodsOneByOneWhenBudgetAllows() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(3), dir)) {
      setDisruptionBudget(harness, 0);
      harness.pods().updateRevision("two");
      try (var roll = harness.startRoller("run", "-o", "json")) {
        roll.awaitAnyOutput("PodDisruptionBudget kafka allows no evictions");
        assertThat(harness.pods().names())
            .allSatisfy(pod -> assertThat(creationCount(harness, pod)).isEqualTo(1));
        setDisruptionBudget(harness, 1);

        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        assertThat(RollTestHarness.batches(RollTestHarness.result(roll)))
            .hasSize(3)
            .allMatch(batch -> batch.size() == 1);
      }
      assertThat(harness.pods().names())
          .allSatisfy(pod -> assertThat(creationCount(harness, pod)).isEqualTo(2));
      assertThat(harness.kubernetes().client().v1().events().list().getItems())
          .filteredOn(event -> event.getReason().startsWith("Roll"))
          .as("events")
          .hasSize(6)
          .allSatisfy(event -> assertThat(event.getMessage()).contains("revision changed from"));
    }
  }

  @Test
  void shouldRollControllerAndBrokerPodsWithoutLoss() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.isolated(3, 3), dir)) {
      rollUnderLoad(harness);
    }
  }

  @Test
  void shouldFailOverWithoutRestartingPodTwiceWhenLeaderIsKilled() throws Exception {
    long seed = System.nanoTime();
    System.out.println("Kill timing seed: " + seed);
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(3), dir);
        var first = harness.startRoller("serve", "--port", "0");
        var second = harness.startRoller("serve", "--port", "0")) {
      await("a roller holds the lease")
          .atMost(ROLL_TIMEOUT)
          .until(() -> !harness.leaseHolder().isEmpty());
      harness.pods().updateRevision("two");
      var killDelay = Duration.ofMillis(new Random(seed).nextInt(MAX_KILL_DELAY_MS));
      var leader = harness.leaseHolder().contains("/" + first.pid() + "/") ? first : second;
      assertThat(leader.exitsWithin(killDelay)).as(leader.output()).isFalse();
      leader.signal("KILL");

      await("all pods are ready at the new revision")
          .atMost(ROLL_TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(harness.pods().names())
                      .as((leader == first ? second : first).output())
                      .allSatisfy(
                          pod ->
                              assertThat(harness.pods().isReadyAtRevision(pod, "two")).isTrue()));
      assertThat(harness.pods().names())
          .allSatisfy(pod -> assertThat(creationCount(harness, pod)).isEqualTo(2));
    }
  }

  @Test
  void shouldBeLiveButNotReadyWhileKafkaIsDown() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(1), dir)) {
      harness.kubernetes().kubectl("cordon", "node-1", "node-2", "node-3");
      harness.kubernetes().kubectl("delete", "pod", "combined-0");
      try (var roller = harness.startRoller("serve", "--port", "0")) {
        roller.awaitAnyOutput("Waiting for the cluster: Cannot fetch the cluster ID from ");
        assertThat(ProbeResponse.get(roller, "/livez").status()).as(roller.output()).isEqualTo(200);
        var ready = ProbeResponse.get(roller, "/readyz");
        assertThat(ready.status()).isEqualTo(503);
        assertThat(ready.body())
            .contains("waiting for the cluster: Cannot fetch the cluster ID from ");
        harness.kubernetes().kubectl("uncordon", "node-1");

        awaitLeaderReady(harness, roller);
      }
    }
  }

  @Test
  void shouldBeLiveButNotReadyWhileApiServerDeniesAccess() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(1), dir)) {
      harness.kubernetes().kubectl("delete", "rolebindings", "--all");
      try (var roller = harness.startRoller("serve", "--port", "0")) {
        roller.awaitAnyOutput("Waiting for the cluster: Missing permission to list ");
        assertThat(ProbeResponse.get(roller, "/livez").status()).as(roller.output()).isEqualTo(200);
        assertThat(ProbeResponse.get(roller, "/readyz").status()).isEqualTo(503);
        harness.grantPermissions();

        awaitLeaderReady(harness, roller);
      }
    }
  }

  @ParameterizedTest
  @MethodSource
  void shouldHaltWithOneNodeDownWhenPodFailsToStart(String podSpec, String expectedMessage)
      throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(3), dir)) {
      harness.kubernetes().registerImage("shell", Image.ofEntryPoint(Path.of("/bin/sh")));
      harness.pods().patchTemplate("{ spec: " + podSpec + " }");
      try (var roll = harness.startRoller("run", "-o", "json")) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(3);
        assertThat(RollTestHarness.result(roll).path("result").path("message").asText())
            .contains(expectedMessage);
      }
      assertThat(harness.kafka().statuses().stream().filter(status -> !status.alive())).hasSize(1);
    }
  }

  static Stream<Arguments> shouldHaltWithOneNodeDownWhenPodFailsToStart() {
    return Stream.of(
        Arguments.of(
            "{ containers: [ { name: kafka, resources: { requests: { memory: 1Pi } } } ] }",
            "0/3 nodes are available: 3 Insufficient memory."),
        Arguments.of(
            "{ containers: [ { name: kafka, image: missing } ] }",
            "(ImagePullBackOff): Back-off pulling image"),
        Arguments.of(
            """
            { containers: [ { name: kafka, image: shell, terminationMessagePolicy: FallbackToLogsOnError,
                args: [ -c, "echo log.dirs is not writable; exit 1" ] } ] }""",
            "log.dirs is not writable"));
  }

  private static void rollUnderLoad(PodRollTestHarness harness) throws Exception {
    var plan = AuditConfig.of(harness.kafka().bootstrapServers());
    var clients = ClientSelection.parse("java-idempotent,java-consumer");
    try (var audit =
        Audit.start(
            plan.withClients(clients).withLoad(new LoadProfile(50, 200)), new LogbackSource())) {
      assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
      audit.enterPhase(AuditPhase.EVENT);
      try (var isrMonitor = new MinIsrMonitor(harness.kafka())) {
        harness.pods().updateRevision("two");
        try (var roll = harness.startRoller("run", "-o", "json")) {
          assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        }
        assertThat(isrMonitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
      }
      var report = audit.finish();
      var verdict = AuditThresholds.DEFAULT.evaluate(report);
      assertThat(verdict.violations())
          .as(String.join("\n", ReportTable.format(report, verdict)))
          .filteredOn(violation -> !violation.startsWith(COMMIT_RETRY_VIOLATION))
          .isEmpty();
    }
    assertThat(harness.pods().names())
        .allSatisfy(pod -> assertThat(creationCount(harness, pod)).isEqualTo(2));
  }

  private static void awaitLeaderReady(PodRollTestHarness harness, SluiceProcess roller) {
    await("the roller is the leader and ready")
        .atMost(ROLL_TIMEOUT)
        .untilAsserted(
            () -> {
              assertThat(harness.leaseHolder()).as(roller.output()).isNotEmpty();
              assertThat(ProbeResponse.get(roller, "/readyz").status())
                  .as(roller.output())
                  .isEqualTo(200);
            });
  }

  /** A response from a health endpoint of {@code sluice roll serve}. */
  private record ProbeResponse(int status, String body) {

    private static final Pattern ADDRESS = Pattern.compile("Readiness probe: (http://\\S+)/readyz");

    static ProbeResponse get(SluiceProcess roller, String path) throws Exception {
      var address = ADDRESS.matcher(roller.output());
      assertThat(address.find()).as(roller.output()).isTrue();
      try (var http = HttpClient.newHttpClient()) {
        var response =
            http.send(
                HttpRequest.newBuilder(URI.create(address.group(1) + path)).build(),
                BodyHandlers.ofString());
        return new ProbeResponse(response.statusCode(), response.body());
      }
    }
  }

  private static int creationCount(PodRollTestHarness harness, String pod) {
    return harness.kubernetes().creationCount(pod);
  }

  private static void setDisruptionBudget(PodRollTestHarness harness, int maxUnavailable) {
    harness
        .kubernetes()
        .apply(
            """
            apiVersion: policy/v1
            kind: PodDisruptionBudget
            metadata: { name: kafka }
            spec: { maxUnavailable: %d, selector: { matchLabels: { app: kafka } } }
            """
                .formatted(maxUnavailable));
  }
}
