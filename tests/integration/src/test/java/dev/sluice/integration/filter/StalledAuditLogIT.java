// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.http.GeneratedTokens;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs a proxy process whose standard error is a pipe that the test reads only later. */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class StalledAuditLogIT {
  /** Longer than the filter's default timeout, which the wait for the log must not use up. */
  private static final int CLIENT_TIMEOUT_MS = 6_000;

  private final int managementPort = FreePorts.allocateRange(5);
  private final String bootstrapServers = "127.0.0.1:" + (managementPort + 1);
  @TempDir private Path dir;

  @Test
  void shouldHoldOnlyAuditedRequestsUntilTheirRecordsAreWritten(LocalCluster kafka)
      throws Exception {
    var direct = new JavaClients(kafka.bootstrapServers());
    var clients = new JavaClients(bootstrapServers);
    var existing = direct.createTopic();
    var patient = "patient-" + UUID.randomUUID();
    var impatient = "impatient-" + UUID.randomUUID();
    var proxy = startProxy(kafka);
    try (var observer = direct.admin();
        var patientAdmin =
            Admin.create(
                clients.config(
                    Map.of(
                        "retries",
                        0,
                        "request.timeout.ms",
                        300_000,
                        "default.api.timeout.ms",
                        300_000)));
        var impatientAdmin = clients.admin();
        var producer = clients.producer(Map.of())) {
      fillLog();

      var held = patientAdmin.createTopics(List.of(new NewTopic(patient, 1, (short) 3))).all();
      var abandoned =
          impatientAdmin.createTopics(
              List.of(new NewTopic(impatient, 1, (short) 3)),
              new CreateTopicsOptions().timeoutMs(CLIENT_TIMEOUT_MS));
      assertThatThrownBy(abandoned.all()::get).hasCauseInstanceOf(TimeoutException.class);
      JavaClients.produce(producer, existing, 10);
      assertThat(held.isDone()).isFalse();
      await()
          .untilAsserted(
              () -> assertThat(metrics()).containsPattern("sluice_audit_log_wait_seconds [1-9]"));
      try (var status =
          SluiceProcess.start("status", "--management-url", "http://127.0.0.1:" + managementPort)) {
        assertThat(status.awaitExit()).isEqualTo(5);
        assertThat(status.output()).startsWith("orders: The audit log is stalled");
      }
      assertThat(JavaClients.getResult(observer.listTopics().names()))
          .doesNotContain(patient, impatient);

      var log = new ConcurrentLinkedQueue<String>();
      Thread.ofVirtual()
          .start(
              () ->
                  proxy
                      .errorReader()
                      .lines()
                      .filter(line -> line.contains("AuditLog"))
                      .forEach(log::add));
      JavaClients.getResult(held);
      JavaClients.awaitTopicOnAllBrokers(observer, patient);

      var created = new HashSet<>(JavaClients.getResult(observer.listTopics().names()));
      created.retainAll(Set.of(patient, impatient));
      for (var topic : created) {
        await()
            .atMost(SluiceProcess.TIMEOUT)
            .until(
                () ->
                    log.stream()
                        .anyMatch(line -> line.contains("- Request") && line.contains(topic)));
      }
      await()
          .atMost(SluiceProcess.TIMEOUT)
          .until(
              () ->
                  log.stream()
                      .anyMatch(line -> line.contains("- Response") && line.contains(patient)));
    } finally {
      proxy.destroyForcibly().waitFor();
    }
  }

  private Process startProxy(LocalCluster kafka) throws IOException {
    var config =
        """
        management: { port: %d }
        filterDefinitions: [{ name: audit, type: AuditLog }]
        defaultFilters: [audit]
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "%s" }
            gateways: [{ name: local, portIdentifiesNode: { bootstrapAddress: "%s", nodePortCount: 3 } }]
        """
            .formatted(managementPort, kafka.bootstrapServers(), bootstrapServers);
    var file = Files.writeString(dir.resolve("proxy.yaml"), config);
    var launcher = SluiceProcess.home().resolve("bin").resolve("sluice");
    var builder = new ProcessBuilder(launcher.toString(), "proxy", "-c", file.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    return builder.start();
  }

  /** Fills the pipe and the proxy's queue. The path of every change is logged, even a wrong one. */
  private void fillLog() throws Exception {
    var base = URI.create("http://127.0.0.1:" + managementPort + "/");
    await()
        .atMost(SluiceProcess.TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> !GeneratedTokens.read(base).isEmpty());
    var token = "Bearer " + GeneratedTokens.read(base);
    try (var http = HttpClient.newHttpClient()) {
      for (int i = 0; i < 800; i++) {
        // The last lines are short, to leave no room for an audit record.
        var path = "x".repeat(i < 700 ? 7_000 : 1);
        var change = HttpRequest.newBuilder(base.resolve(path)).header("Authorization", token);
        http.send(change.POST(BodyPublishers.noBody()).build(), BodyHandlers.discarding());
      }
    }
    assertThat(metrics()).containsPattern("sluice_log_dropped_lines_total [1-9]");
  }

  private String metrics() throws IOException, InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + managementPort + "/metrics"));
      return http.send(request.build(), BodyHandlers.ofString()).body();
    }
  }
}
