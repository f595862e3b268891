package dev.sluice.integration.kubernetes;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.PodImages;
import dev.sluice.integration.fixture.PodRollTestHarness;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.kubernetes.cluster.Image;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rolls real Kafka nodes through the Kubernetes platform, with the real controllers. */
@RequiresKubernetes
@Tag("acceptance")
class PodRollIT {

  private static final String COMMIT_RETRY_VIOLATION = "java-consumer: exceptions";

  @TempDir private Path dir;

  @Test
  void shouldRecreateOutdatedPodsOneByOneWhenBudgetAllows() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.isolated(3, 3), dir);
        var audit =
            Audit.start(
                AuditConfig.of(harness.kafka().bootstrapServers())
                    .withClients(ClientSelection.parse("java-idempotent,java-consumer"))
                    .withLoad(new LoadProfile(20, 200)),
                new LogbackSource())) {
      assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
      audit.enterPhase(AuditPhase.EVENT);
      setDisruptionBudget(harness, 0);
      harness.pods().updateRevision("two");

      try (var monitor = new MinIsrMonitor(harness.kafka());
          var roll = harness.startRoller("run", "-o", "json")) {
        roll.awaitOutput("PodDisruptionBudget kafka allows no evictions");
        assertThat(creationCounts(harness)).containsOnly(1);
        setDisruptionBudget(harness, 1);

        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        assertThat(RollTestHarness.batches(RollTestHarness.result(roll)))
            .hasSize(6)
            .allMatch(batch -> batch.size() == 1);
        assertThat(monitor.pollCount()).isPositive();
        assertThat(monitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
      }

      var report = audit.finish();
      var verdict = AuditThresholds.DEFAULT.evaluate(report);
      assertThat(verdict.violations())
          .as(String.join("\n", ReportTable.format(report, verdict)))
          .filteredOn(violation -> !violation.startsWith(COMMIT_RETRY_VIOLATION))
          .isEmpty();
      assertThat(creationCounts(harness)).containsOnly(2);
      assertThat(harness.kubernetes().client().v1().events().list().getItems())
          .filteredOn(event -> event.getReason().startsWith("Roll"))
          .filteredOn(event -> !event.getReason().equals("RollNotVerified"))
          .as("an event for each pod and its owner")
          .hasSize(12)
          .allSatisfy(event -> assertThat(event.getMessage()).contains("revision changed from"));
    }
  }

  /** Also covers the client checks of {@code roll serve}, which need the same expensive setup. */
  @Test
  void shouldFailOverWithoutRestartingPodTwiceWhenLeaderIsKilled() throws Exception {
    var verifiedPods = dir.resolve("verified");
    String[] options = {
      "--port=0",
      "--poll-interval=2",
      "--soak=2s",
      "--canary=" + Files.writeString(dir.resolve("client.properties"), ""),
      "--verify-command=echo {pod} >> " + verifiedPods
    };
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(3), dir);
        var first = harness.startRoller("serve", options);
        var second = harness.startRoller("serve", options)) {
      var kubernetes = harness.kubernetes();
      // The first restart cannot finish while all nodes are cordoned.
      kubernetes.kubectl("cordon", "node-1", "node-2", "node-3");
      kubernetes.kubectl(
          "annotate", "pod", "combined-0", "combined-1", "sluice.dev/restart=new disk");
      await("a pod has been replaced")
          .atMost(ROLL_TIMEOUT)
          .until(() -> creationCounts(harness).contains(2));
      var leader = harness.leaseHolder().contains("/" + first.pid() + "/") ? first : second;
      var standby = leader == first ? second : first;

      leader.signal("KILL");
      kubernetes.kubectl("uncordon", "node-1", "node-2", "node-3");

      awaitStatus(standby, "idle");
      harness.pods().awaitReady();
      assertThat(creationCounts(harness)).containsExactly(2, 2, 1);
      assertThat(kubernetes.kubectl("get", "event", "--field-selector=source=sluice"))
          .contains("combined-0", "combined-1", "new disk");
      assertThat(Files.readAllLines(verifiedPods)).containsOnly("combined-0", "combined-1");
      var report =
          new ObjectMapper()
              .readTree(ProbeResponse.get(standby, "/api/v1/rolls/current").body())
              .path("report");
      assertThat(report.at("/batches/0/canary/roundTrips").asLong()).as("%s", report).isPositive();

      assertBadRevisionReachesOnePodUntilUndone(harness, standby);
    }
  }

  /** Replication does not reveal this change, and the pods stay ready. */
  private static void assertBadRevisionReachesOnePodUntilUndone(
      PodRollTestHarness harness, SluiceProcess roller) {
    int created = totalCreations(harness);
    setMaxMessageBytes(harness, 500);
    harness.pods().updateRevision("two");

    awaitStatus(roller, "halted: ");

    // The status changes before the event is published.
    var events =
        await("an event for the halt")
            .atMost(ROLL_TIMEOUT)
            .pollInterval(Duration.ofSeconds(1))
            .until(
                () ->
                    harness
                        .kubernetes()
                        .kubectl("get", "event", "--field-selector=reason=RollHalted"),
                output -> output.contains("RollHalted"));
    assertThat(events)
        .as(roller::output)
        .contains("does not serve the canary client.properties", "max message size");
    assertThat(totalCreations(harness)).isEqualTo(created + 1);

    setMaxMessageBytes(harness, 1_000_000);
    harness.kubernetes().kubectl("rollout", "undo", "statefulset/combined");

    awaitStatus(roller, "idle");

    assertThat(totalCreations(harness)).as(roller::output).isEqualTo(created + 2);
    assertThat(harness.pods().names())
        .allMatch(pod -> harness.pods().isReadyAtRevision(pod, "one"));
  }

  /** Stands in for the pod template, which the nodes of a local cluster do not read. */
  private static void setMaxMessageBytes(PodRollTestHarness harness, int bytes) {
    harness
        .kafka()
        .nodes()
        .forEach(
            node -> node.updateProperties(Map.of("message.max.bytes", Integer.toString(bytes))));
  }

  private static int totalCreations(PodRollTestHarness harness) {
    return creationCounts(harness).stream().mapToInt(Integer::intValue).sum();
  }

  private static void awaitStatus(SluiceProcess roller, String status) {
    await("the roller is " + status)
        .atMost(ROLL_TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () ->
                assertThat(ProbeResponse.get(roller, "/readyz").body())
                    .as(roller::output)
                    .contains(status));
  }

  @Test
  void shouldBeLiveButNotReadyWhileKafkaIsDown() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(1), dir)) {
      harness.kubernetes().kubectl("cordon", "node-1", "node-2", "node-3");
      harness.kubernetes().kubectl("delete", "pod", "combined-0");
      try (var roller = harness.startRoller("serve", "--port", "0")) {
        roller.awaitOutput("Waiting for the cluster: Cannot fetch the cluster ID from ");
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
  void shouldBeLiveButNotReadyWhenWebhookLosesKafka() throws Exception {
    var certificate = TestCertificateAuthority.create("webhook").issue("webhook");
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(1), dir);
        var roller =
            harness.startRoller(
                "serve",
                "--port=0",
                "--no-roll",
                "--webhook-port=0",
                "--webhook-cert-file=" + certificate.writeCertificateChain(dir.resolve("tls.crt")),
                "--webhook-key-file=" + certificate.writePrivateKey(dir.resolve("tls.key")))) {
      roller.awaitOutput("Readiness probe: ");
      await()
          .atMost(ROLL_TIMEOUT)
          .until(() -> ProbeResponse.get(roller, "/readyz").status() == 200);

      harness.kubernetes().kubectl("cordon", "node-1", "node-2", "node-3");
      harness.kubernetes().kubectl("delete", "pod", "combined-0");

      await()
          .atMost(ROLL_TIMEOUT)
          .until(
              () -> ProbeResponse.get(roller, "/readyz"),
              ready -> ready.status() == 503 && ready.body().contains("No broker responds"));
      assertThat(ProbeResponse.get(roller, "/livez").status()).isEqualTo(200);
    }
  }

  @Test
  void shouldBeLiveButNotReadyWhileApiServerDeniesAccess() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(1), dir)) {
      harness.kubernetes().kubectl("delete", "rolebindings", "--all");
      try (var roller = harness.startRoller("serve", "--port", "0")) {
        roller.awaitOutput("Waiting for the cluster: Missing permission to list ");
        assertThat(ProbeResponse.get(roller, "/livez").status()).as(roller.output()).isEqualTo(200);
        assertThat(ProbeResponse.get(roller, "/readyz").status()).isEqualTo(503);
        harness.grantPermissions();

        awaitLeaderReady(harness, roller);
      }
    }
  }

  /** Every broker has the only replica of one partition, so the restart order does not matter. */
  @Test
  void shouldHaltWhenPodComesBackWithEmptyVolume() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.isolated(1, 3), dir)) {
      var pods = harness.pods();
      var brokers = List.of("broker-0", "broker-1", "broker-2");
      var clients = new JavaClients(harness.kafka().bootstrapServers());
      try (var admin = clients.admin();
          var producer = clients.producer(Map.of())) {
        var topic =
            new NewTopic("ledger", Map.of(0, List.of(1), 1, List.of(2), 2, List.of(3)))
                .configs(Map.of("min.insync.replicas", "1"));
        JavaClients.getResult(admin.createTopics(List.of(topic)).all());
        JavaClients.awaitTopicOnAllBrokers(admin, "ledger");
        for (int i = 0; i < 30; i++) {
          producer.send(new ProducerRecord<>("ledger", i % 3, "key", "value")).get();
        }
      }
      var replaced = new AtomicBoolean();
      harness
          .kubernetes()
          .registerImage(
              "kafka",
              launch -> {
                if (!replaced.getAndSet(true)) {
                  pods.replaceVolume(launch.podName());
                }
                return PodImages.kafka(pods::nodeOf).start(launch);
              });
      harness.kubernetes().kubectl("annotate", "statefulset", "broker", "sluice.dev/restart=test");

      String message = rollUntilHalted(harness);

      var restarted =
          pods.names().stream().filter(pod -> harness.kubernetes().creationCount(pod) > 1).toList();
      assertThat(restarted).hasSize(1);
      assertThat(totalCreations(harness)).isEqualTo(pods.names().size() + 1);
      assertThat(message)
          .contains("lost its storage", "ledger-" + brokers.indexOf(restarted.getFirst()));
    }
  }

  /** Each revision replaces the pod that the previous one broke, so no other node stops. */
  @Test
  void shouldHaltWithOneNodeDownWhenPodFailsToStart() throws Exception {
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(3), dir)) {
      harness.addPolicy("restartProgressTimeout", "5s");
      harness.kubernetes().registerImage("shell", Image.ofEntryPoint(Path.of("/bin/sh")));

      assertHalts(
          harness,
          """
          image: shell, terminationMessagePolicy: FallbackToLogsOnError,
            args: [ -c, "echo log.dirs is not writable; exit 1" ]\
          """,
          "log.dirs is not writable");
      assertHalts(harness, "image: missing", "(ImagePullBackOff): Back-off pulling image");
      assertHalts(
          harness,
          "resources: { requests: { memory: 1Pi } }",
          "0/3 nodes are available: 3 Insufficient memory.");
    }
  }

  private static void assertHalts(PodRollTestHarness harness, String container, String reason) {
    harness
        .pods()
        .patchTemplate("{ spec: { containers: [ { name: kafka, " + container + " } ] } }");
    // On a slow machine, the roll times out before the new pod has failed. The next one says why.
    await()
        .atMost(ROLL_TIMEOUT)
        .until(() -> rollUntilHalted(harness), message -> message.contains(reason));
    assertThat(harness.kafka().statuses()).filteredOn(status -> !status.alive()).hasSize(1);
    assertThat(creationCounts(harness)).filteredOn(count -> count > 1).hasSize(1);
  }

  private static String rollUntilHalted(PodRollTestHarness harness) throws Exception {
    try (var roll = harness.startRoller("run", "-o", "json")) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(3);
      return RollTestHarness.result(roll).path("result").path("message").asText();
    }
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

  private static List<Integer> creationCounts(PodRollTestHarness harness) {
    return harness.pods().names().stream().map(harness.kubernetes()::creationCount).toList();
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
