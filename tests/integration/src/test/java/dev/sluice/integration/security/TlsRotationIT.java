// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.AuditPair;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Replaces the certificate and trust store of a running {@code sluice proxy} under load. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
@Tag("tls")
class TlsRotationIT {

  private static final ClientSelection CLIENTS = ClientSelection.parse("java-plain,java-classic");
  private static final int RECORDS_BETWEEN_RELOADS = 15;

  private static final AuditThresholds NO_DISRUPTION =
      AuditThresholds.DEFAULT
          .withMaxCount(AuditMetric.REBOOTSTRAPS, 0)
          .withMaxCount(AuditMetric.CANCELLED, 0)
          .withMaxCount(AuditMetric.DISCONNECTS, 0)
          .withMaxCount(AuditMetric.ERRORS, 0)
          .withMaxCount(AuditMetric.WARNINGS, 0);

  @TempDir private Path dir;
  private final int port = FreePorts.allocateRange(3);

  @Test
  void shouldRotateCertificateAndRejectBadTrustStoreWithoutAffectingClients(TlsTestBroker kafka)
      throws Exception {
    var first = issueCertificate(kafka, "first");
    var second = issueCertificate(kafka, "second");
    installCertificate(first);
    Files.writeString(dir.resolve("trust.pw"), TlsTestBroker.PASSWORD + "\n");
    Files.copy(kafka.trustStore(), dir.resolve("trust.p12"));
    var file = Files.writeString(dir.resolve("proxy.yaml"), yaml(kafka, "trust.p12"));
    try (var proxy = startProxy(file)) {
      var plan =
          AuditConfig.of("127.0.0.1:" + port)
              .withDirectBootstrapServers(kafka.cluster().bootstrapServers())
              .withClients(CLIENTS)
              .withLoad(new LoadProfile(50, 200))
              .withClientConfigs(kafka.tlsClientConfig());
      try (var audit = Audit.start(plan, new LogbackSource())) {
        assertThat(audit.warmUp(System.out::println)).isEmpty();
        audit.enterPhase(AuditPhase.EVENT);
        assertRotated(first, second);
        assertOnlyValidConfigIsApplied(kafka, audit);
        var report = audit.finish();
        var verdict = NO_DISRUPTION.evaluate(report);
        var table = String.join("\n", ReportTable.format(report, verdict));
        System.out.println(table);
        assertThat(verdict.violations()).as(table).isEmpty();
      }
      assertThat(proxy.output()).doesNotContain(TlsTestBroker.PASSWORD);
    }
  }

  private void assertRotated(IssuedCertificate first, IssuedCertificate second) throws Exception {
    assertThat(presentedCertificate()).isEqualTo(first.chain().getFirst());

    installCertificate(second);
    await("the proxy presents the new certificate")
        .atMost(JavaClients.TIMEOUT)
        .until(() -> presentedCertificate().equals(second.chain().getFirst()));
  }

  /**
   * Submits each invalid configuration twice, to check that a repeated request is evaluated again.
   */
  private void assertOnlyValidConfigIsApplied(TlsTestBroker kafka, Audit audit) throws Exception {
    var unrelatedCa = TestCertificateAuthority.create("stranger").root();
    unrelatedCa.writeTrustStore(dir.resolve("stranger.p12"), "PKCS12", TlsTestBroker.PASSWORD);
    unrelatedCa.writeTrustStore(dir.resolve("closed.p12"), "PKCS12", "another-password");
    var validYaml = yaml(kafka, "good.p12");
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(reloadWith(yaml(kafka, "nowhere.p12")))
          .contains("\"outcome\":\"failed\"", "tls.trust.storeFile", "nowhere.p12");
      assertThat(reloadWith(yaml(kafka, "closed.p12")))
          .contains("\"outcome\":\"failed\"", "tls.trust.storePassword", "closed.p12");
      assertThat(reloadWith(yaml(kafka, "stranger.p12")))
          .contains("\"outcome\":\"failed\"", "TLS handshake failed");
      assertThat(reloadWith(validYaml.replace("gateways:", "gatways:")))
          .contains("\"outcome\":\"invalid\"", "virtualClusters[0].gatways", "unknown key");
      assertThat(reloadWith(validYaml + "  - {")).contains("\"outcome\":\"invalid\"", "\"line\"");
      AuditPair.awaitLoad(audit, RECORDS_BETWEEN_RELOADS);
    }
    Files.copy(dir.resolve("trust.p12"), dir.resolve("good.p12"));
    assertThat(reloadWith(validYaml))
        .contains("\"outcome\":\"applied\"")
        .doesNotContain("must reconnect");
    AuditPair.awaitLoad(audit, RECORDS_BETWEEN_RELOADS);
  }

  private static IssuedCertificate issueCertificate(TlsTestBroker kafka, String name) {
    return kafka.authority().issue(name + "-" + System.nanoTime(), "ip:127.0.0.1");
  }

  private void installCertificate(IssuedCertificate certificate) {
    certificate.writeCertificateChain(dir.resolve("tls.crt"));
    certificate.writePrivateKey(dir.resolve("tls.key"));
  }

  /**
   * Returns the certificate that the gateway presents on a new connection, without verifying it.
   */
  private Certificate presentedCertificate() throws Exception {
    var context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {new TrustAllManager()}, null);
    try (var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.startHandshake();
      return socket.getSession().getPeerCertificates()[0];
    }
  }

  private static final class TrustAllManager implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  private String yaml(TlsTestBroker kafka, String trustStore) {
    return """
        management: { port: %d, tokenFile: token }
        virtualClusters:
          - name: orders
            targetCluster:
              bootstrapServers: "%s"
              tls: { trust: { storeFile: %s, storePassword: { passwordFile: trust.pw } } }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  bindAddress: 127.0.0.1
                  nodeIdRanges: [ { name: all, start: 1, end: 1 } ]
                tls: { key: { certificateFile: tls.crt, privateKeyFile: tls.key } }
        """
        .formatted(
            port + 2,
            kafka.cluster().bootstrapServers(TlsTestBroker.TLS_LISTENER),
            trustStore,
            port);
  }

  private SluiceProcess startProxy(Path file) throws IOException {
    Files.writeString(dir.resolve("token"), "test-token");
    return SluiceProcess.start("proxy", "-c", file.toString()).awaitReady(port + 2);
  }

  private String managementUrl() {
    return "http://127.0.0.1:" + (port + 2);
  }

  private String reloadWith(String yaml) throws IOException, InterruptedException {
    Files.writeString(dir.resolve("proxy.yaml"), "reload: { watch: false }\n" + yaml);
    return send(
        HttpRequest.newBuilder(URI.create(managementUrl() + "/api/v1/reload"))
            .header("Authorization", "Bearer test-token")
            .POST(BodyPublishers.noBody())
            .build());
  }

  private static String send(HttpRequest request) throws InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request, BodyHandlers.ofString()).body();
    } catch (IOException e) {
      return "Request failed: " + e;
    }
  }
}
