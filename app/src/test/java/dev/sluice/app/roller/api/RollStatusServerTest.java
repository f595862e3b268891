// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.ExposedMetrics;
import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.Terminal;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import dev.sluice.roller.kubernetes.RollControllerHealth;
import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollState;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.status.RollReport;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollStatusServerTest {

  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  private final RollStatusTracker tracker = new RollStatusTracker();
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final RollMetrics metrics = new RollMetrics(registry);

  /** Returns a cluster with one broker on an outdated revision. */
  private static ClusterSnapshot snapshot() {
    var node =
        new NodeStatus(
            3,
            Set.of(NodeRole.BROKER),
            Observed.known(
                new PlatformStatus(
                    ProcessState.RUNNING, NOW.minusSeconds(900), true, "", "a", "b", List.of()),
                NOW),
            Observed.known(LogRecoveryStatus.NOT_RECOVERING, NOW),
            Observed.known(true, NOW),
            Observed.known(false, NOW),
            Observed.known(ConfigDiff.NONE, NOW),
            new ServerInfo(Optional.of("4.4"), Observed.known(List.of(), NOW)),
            StartupConfig.UNCHANGED);
    var quorum = new QuorumStatus(OptionalInt.of(9), List.of(), List.of(), Duration.ofSeconds(2));
    return new ClusterSnapshot(
        NOW,
        new TreeMap<>(Map.of(3, node)),
        Observed.known(quorum, NOW),
        Observed.known(PartitionTable.EMPTY, NOW),
        Observed.known(Reassignments.of(Map.of()), NOW),
        Obstacles.NONE);
  }

  private void simulateFailedRestart() {
    var observation = new Observation(snapshot(), List.of());
    var act =
        (RollDecision.Execute)
            Planner.decide(observation.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    for (var listener : List.of(tracker, metrics)) {
      listener.onPlan(() -> Planner.plan(snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT));
      listener.onDecision(observation, act);
      listener.onBatchStarted(act);
      listener.onActionFailed(3, "refused");
    }
  }

  @Test
  void shouldReturnNotFoundBeforeFirstObservation() throws Exception {
    try (var server = RollStatusServer.start(0, Optional.empty(), tracker, registry::scrape)) {
      var response = get(server, "/api/v1/rolls/current");

      assertThat(response.statusCode()).isEqualTo(404);
      assertThat(response.headers().firstValue("Content-Type"))
          .hasValue("application/problem+json");
    }
  }

  @Test
  void shouldRequireConfiguredTokenExceptForProbes(@TempDir Path directory) throws Exception {
    simulateFailedRestart();
    var token = Files.writeString(directory.resolve("token"), "test-token");
    var health = new RollControllerHealth(Clock.systemUTC());
    health.reportLeading("waiting for payments-0");
    try (var server =
        RollStatusServer.start(
            "127.0.0.1", 0, Optional.of(token), tracker, registry::scrape, health)) {
      for (var path : List.of("/api/v1/rolls/current", "/metrics")) {
        assertThat(get(server, path).statusCode()).as(path).isEqualTo(401);
      }
      for (var path : List.of("/livez", "/readyz")) {
        assertThat(get(server, path).statusCode()).isEqualTo(200);
        assertThat(get(server, path).body()).doesNotContain("payments");
      }
      var text = new StringWriter();
      var output = new PrintWriter(text);
      int status =
          CommandLineFactory.create(new Terminal(output, output, false))
              .execute(
                  "roll",
                  "status",
                  "--management-url",
                  "http://127.0.0.1:" + server.port(),
                  "--token-file",
                  token.toString());
      assertThat(status).isZero();
      assertThat(text.toString())
          .contains("remaining: node", "estimated time left: no estimate yet");
    }
  }

  @Test
  void shouldRespondToProbesWithAnyMethodAndHost() throws Exception {
    var health = new RollControllerHealth(Clock.systemUTC());
    health.reportLeading("waiting for payments-0");
    try (var server =
        RollStatusServer.start(
            "127.0.0.1", 0, Optional.empty(), tracker, registry::scrape, health)) {
      for (var method : List.of("GET", "HEAD", "OPTIONS")) {
        for (var version : List.of("HTTP/1.0", "HTTP/1.0\r\nHost: evil.example")) {
          for (var path : List.of("/livez", "/readyz")) {
            assertThat(sendRaw(server, method + " " + path + " " + version))
                .contains(" 200 ")
                .doesNotContain("payments");
          }
          assertThat(sendRaw(server, method + " /metrics " + version)).contains(" 403 ");
        }
      }
      assertThat(get(server, "/readyz").body()).contains("payments");
    }
  }

  private static String sendRaw(RollStatusServer server, String request) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.getOutputStream().write((request + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void shouldReturnRollStateAndActions() throws Exception {
    simulateFailedRestart();
    try (var server = RollStatusServer.start(0, Optional.empty(), tracker, registry::scrape)) {
      assertThat(get(server, "/api/v1/rolls/current").body())
          .contains("\"state\":\"rolling\"")
          .contains("\"state\":\"ready\"")
          .contains("\"version\":\"4.4\"")
          .contains("revision changed from 'a' to 'b'")
          .contains("\"failure\":\"refused\"");
    }
  }

  @Test
  void shouldKeepBatchesWhileIdleAndForgetThemWhenNextRollStarts() {
    simulateFailedRestart();
    var observation = new Observation(snapshot(), List.of());
    var done = new RollDecision.Done(NOW, List.of(), List.of(), List.of());
    tracker.onDecision(observation, done);
    tracker.onDecision(observation, done);
    assertThat(tracker.status().orElseThrow().report().batches()).hasSize(1);

    simulateFailedRestart();
    assertThat(tracker.status().orElseThrow().report().batches()).hasSize(1);
  }

  @Test
  void shouldMeasureNewCanaryBaselineForEachRoll() {
    var stats = new CanaryStats(4, 1, Duration.ofMillis(20));
    var observation = new Observation(snapshot(), List.of());
    for (int roll = 0; roll < 2; roll++) {
      // The controller reports the decision that makes it start a roll, which starts the canary.
      tracker.onDecision(
          observation, Planner.decide(snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT));
      tracker.onCanaryStats(stats);
      simulateFailedRestart();
      tracker.onCanaryStats(stats);
      tracker.onCanaryStats(new CanaryStats(1, 0, Duration.ofSeconds(2)));
      tracker.onDecision(observation, new RollDecision.Done(NOW, List.of(), List.of(), List.of()));

      var report = tracker.status().orElseThrow().report();
      assertThat(report.canaryBaseline()).hasValue(stats);
      assertThat(report.batches())
          .extracting(RollReport.Batch::canary)
          .containsExactly(Optional.of(new CanaryStats(5, 1, Duration.ofSeconds(2))));
    }
  }

  @Test
  void shouldReportRollbackAndAlertOnItLikeHalt() {
    var outcome =
        endRoll(
            new HaltReason.RolledBack(new TreeMap<>(Map.of(3, "node 3 failed")), false, List.of()));

    try (var server = RollStatusServer.start(0, Optional.empty(), tracker, registry::scrape)) {
      var text = new StringWriter();
      var output = new PrintWriter(text);
      int status =
          CommandLineFactory.create(new Terminal(output, output, false))
              .execute("roll", "status", "--management-url", "http://127.0.0.1:" + server.port());

      assertThat(status).isEqualTo(3);
      assertThat(text.toString())
          .startsWith(outcome.message())
          .startsWith("rolled back: node 3 failed.");
      assertThat(registry.scrape()).contains("sluice_roll_outcome{outcome=\"halted\"} 1.0");
    }
  }

  @Test
  void shouldClearHaltedOutcomeWhenClusterIsUpToDateOrRollContinues() {
    endRoll(new HaltReason.CheckFailsBeforeChange("denied"));
    metrics.onDecision(
        new Observation(snapshot(), List.of()),
        new RollDecision.Done(NOW, List.of(), List.of(), List.of()));
    assertThat(registry.scrape()).contains("sluice_roll_outcome{outcome=\"halted\"} 0.0");

    endRoll(new HaltReason.CheckFailsBeforeChange("denied"));
    simulateFailedRestart();
    assertThat(registry.scrape()).contains("sluice_roll_outcome{outcome=\"halted\"} 0.0");
  }

  private RollOutcome endRoll(HaltReason reason) {
    var halt = new RollDecision.Halt(NOW, List.of(), reason);
    var outcome = new RollOutcome.Halted(halt, new TreeMap<>(), List.of(), "");
    for (var listener : List.of(tracker, metrics)) {
      listener.onDecision(new Observation(snapshot(), List.of()), halt);
      listener.onRollEnded(outcome);
    }
    return outcome;
  }

  @Test
  void shouldExposeRollMetrics() throws Exception {
    simulateFailedRestart();
    try (var server = RollStatusServer.start(0, Optional.empty(), tracker, registry::scrape)) {
      assertThat(get(server, "/metrics").body())
          .contains("sluice_roll_node_state{node_id=\"3\",state=\"ready\"} 1.0")
          .contains("sluice_roll_node_state{node_id=\"3\",state=\"unknown\"} 0.0")
          .contains("sluice_roll_actions_total{action=\"restart\",outcome=\"failed\"} 1.0")
          .contains("sluice_roll_blocked_partitions 0.0")
          .contains("sluice_roll_batch_size 1.0")
          .contains("sluice_roll_state{state=\"rolling\"} 1.0")
          .contains("sluice_roll_state{state=\"halted\"} 0.0");
    }
  }

  @Test
  void shouldWriteOutcomeToMetricsFile(@TempDir Path directory) throws Exception {
    var file = directory.resolve("roll.prom");
    var writer = new MetricsFileWriter(file, registry::scrape);
    var stopped = new RollOutcome.Stopped("reached the deadline");
    simulateFailedRestart();
    for (var listener : List.of(metrics, writer)) {
      listener.onRollEnded(stopped);
    }

    assertThat(Files.readString(file))
        .contains("sluice_roll_outcome{outcome=\"stopped\"} 1.0")
        .contains("sluice_roll_outcome{outcome=\"halted\"} 0.0")
        .contains("sluice_roll_state{state=\"rolling\"} 0.0");
    assertThat(directory).isDirectoryNotContaining(path -> !path.equals(file));
  }

  @Test
  void shouldRegisterExactlyTheDefinedMetrics() {
    simulateFailedRestart();
    metrics.onEvictionReviewed(true);

    assertThat(registry.getMeters())
        .extracting(meter -> meter.getId().getName())
        .containsAll(ExposedMetrics.ofRoll().stream().map(MetricDefinition::name).toList())
        .isSubsetOf(ExposedMetrics.ofRoll().stream().map(MetricDefinition::name).toList());
  }

  @Test
  void shouldDefineLabelForEveryNodeAndRollState() {
    assertThat(labelValues("state", ExposedMetrics.ofRoll().getFirst()))
        .containsExactlyInAnyOrderElementsOf(names(RollState.class));
    var nodeStates = new ArrayList<>(names(NodeState.class));
    nodeStates.add(new NodeState.Stopping(true, NOW).label());
    assertThat(labelValues("state", ExposedMetrics.ofRoll().get(2)))
        .containsExactlyInAnyOrderElementsOf(nodeStates);
  }

  private static List<String> labelValues(String name, MetricDefinition metric) {
    return metric.labels().stream()
        .filter(label -> label.name().equals(name))
        .findFirst()
        .orElseThrow()
        .values();
  }

  private static List<String> names(Class<?> sealed) {
    return Stream.of(sealed.getPermittedSubclasses())
        .map(
            type ->
                type.getSimpleName().replaceAll("(?<=.)(?=[A-Z])", "_").toLowerCase(Locale.ROOT))
        .toList();
  }

  private static HttpResponse<String> get(RollStatusServer server, String path) throws Exception {
    try (var http = HttpClient.newHttpClient()) {
      var uri = URI.create("http://127.0.0.1:" + server.port() + path);
      return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
    }
  }
}
