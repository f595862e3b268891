// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.external;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.AuditClients;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.ExternalClientType;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ProducerLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link ExternalClient} with shell scripts in place of real clients. */
class ExternalClientTest {

  private static final ExternalClientProtocol.StartCommand START_COMMAND =
      new ExternalClientProtocol.StartCommand(
          "producer", "localhost:1", "t", "c", "p", 1, 1, Optional.empty());

  @TempDir Path dir;

  private final ProducerLedger producerTopic = ProducerLedger.of("t", "p");

  @Test
  void shouldRecordEventsInLedger() throws Exception {
    run(
        """
        read command
        echo '{"event":"sent","seq":0}'
        echo '{"event":"acked","seq":0}'
        echo '{"event":"log","level":"WARN","text":"slow"}'
        read stop
        echo '{"event":"done"}'
        """);

    var report = producerTopic.report();
    assertThat(report.total(AuditMetric.ACKNOWLEDGED)).isEqualTo(1);
    assertThat(report.total(AuditMetric.LOST)).isEqualTo(1);
    assertThat(report.total(AuditMetric.WARNINGS)).isEqualTo(1);
    assertThat(report.total(AuditMetric.EXCEPTIONS)).isZero();
  }

  @Test
  void shouldReportStderrWhenProcessFails() throws Exception {
    run("read command; echo '{\"event\":\"sent\",\"seq\":0}'; echo 'fatal error' >&2; exit 7");

    assertThat(producerTopic.incidents().incidentsByMessage(AuditPhase.WARM_UP).toString())
        .contains("exited with status 7: fatal error");
  }

  @Test
  void shouldReadStderrBacklogBeforeReportingExit() throws Exception {
    run(
        """
        read command
        echo '{"event":"sent","seq":0}'
        yes warning | head -n 50000 >&2
        echo 'fatal error' >&2
        exit 7
        """);

    assertThat(producerTopic.incidents().incidentsByMessage(AuditPhase.WARM_UP).toString())
        .contains("exited with status 7: fatal error");
  }

  @Test
  void shouldCountInvalidOutputAsException() throws Exception {
    run("read command; echo '{\"event\":\"sent\",\"seq\":0}'; echo Traceback; read stop");

    assertThat(producerTopic.report().total(AuditMetric.EXCEPTIONS)).isEqualTo(1);
  }

  @Test
  void shouldSkipClientsThatAreNotInstalled() throws Exception {
    var auditClients =
        new AuditClients(
            AuditConfig.of("localhost:1")
                .withClients(ClientSelection.parse("others"))
                .withClientsDir(dir),
            AuditRunId.random());

    assertThat(auditClients.ledgers()).isEmpty();
    assertThat(auditClients.skipped())
        .hasSize(ExternalClientType.values().length)
        .allSatisfy(line -> assertThat(line).contains("run tools/audit/clients/setup"));
    auditClients.deleteTopicsAndGroups();
  }

  private void run(String script) throws IOException, InterruptedException {
    Path launcher =
        Files.createFile(
            dir.resolve("client"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Files.writeString(launcher, "#!/bin/sh\n" + script);
    var client = ExternalClient.launch(producerTopic, launcher, START_COMMAND);
    client.start();
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> producerTopic.produced().sentCount(), sent -> sent > 0);
    client.stopProducing();
    client.close();
  }
}
