// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.cli.client.ManagementClientTls;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests TLS between the command line and the management API. */
@Tag("integration")
class ManagementTlsTest {

  private static final String TOKEN = "open sesame";
  private static final String PASSWORD = "a-secret-of-ours";

  private static IssuedCertificate rootCa;
  private static IssuedCertificate firstCert;
  private static IssuedCertificate secondCert;
  private static IssuedCertificate wrongHostCert;
  private static IssuedCertificate untrustedCa;

  @TempDir private Path dir;
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final int kafkaPort = FreePorts.allocateRange(2);
  private @Nullable ProxyServer server;

  @BeforeAll
  static void createCertificates() {
    var authority = TestCertificateAuthority.create("ours");
    rootCa = authority.root();
    firstCert = authority.issue("first", "ip:127.0.0.1", "dns:localhost");
    secondCert = authority.issue("second", "ip:127.0.0.1", "dns:localhost");
    wrongHostCert = authority.issue("elsewhere", "dns:elsewhere.example");
    untrustedCa = TestCertificateAuthority.create("stranger").root();
  }

  @AfterEach
  void tearDown() throws Exception {
    if (server != null) {
      server.proxy().stop("test finished").toCompletableFuture().get(60, TimeUnit.SECONDS);
      server.close();
    }
  }

  @Test
  void shouldWarnAboutExpiredCertificateOnReload() throws IOException {
    installCertificate(firstCert);
    start(Optional.of(tls("")));
    installCertificate(TestCertificateAuthority.create("old").issueExpired("expired"));

    assertThat(runCommand("reload", "--dry-run", "--ca", writeCaFile(rootCa)))
        .isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("warning: management.tls: the certificate expired at");
  }

  @Test
  void shouldTrustConfiguredCa() throws IOException {
    start(firstCert, "");

    assertThat(runCommand("status", "--ca", writeCaFile(rootCa)))
        .isIn(ExitStatus.SUCCESS, ExitStatus.WARNING);
    assertThat(out.toString()).contains("orders");
    assertThat(err.toString()).isEmpty();
  }

  @Test
  void shouldRejectUnknownCaByDefault() throws IOException {
    start(firstCert, "");

    assertThat(runCommand("status")).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("signed by an unknown CA", "--ca FILE");
  }

  @Test
  void shouldRejectCertificateFromDifferentCa() throws IOException {
    start(firstCert, "");

    assertThat(runCommand("status", "--ca", writeCaFile(untrustedCa)))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("not signed by any CA in --ca");
  }

  @Test
  void shouldRejectCertificateForDifferentHost() throws IOException {
    start(wrongHostCert, "");

    assertThat(runCommand("status", "--ca", writeCaFile(rootCa))).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString())
        .contains(
            "not valid for '127.0.0.1'", "Use a hostname from the certificate", "--management-url");
  }

  @Test
  void shouldExplainExpiredCertificate() {
    var failure = new SSLHandshakeException("no");
    failure.initCause(new CertificateExpiredException("since yesterday"));

    assertThat(
            ManagementClientTls.describeFailure(failure, URI.create("https://localhost:1"), true))
        .hasValueSatisfying(
            error -> {
              assertThat(error.problem()).endsWith("has expired.");
              assertThat(error).hasMessageContaining("has expired. Renew");
            });
  }

  @Test
  void shouldNameOptionWhenCaFileHasNoCertificates() throws IOException {
    var file = Files.writeString(dir.resolve("nothing.pem"), "nothing");

    assertThat(
            execute("status", "--management-url", "https://127.0.0.1:1", "--ca", file.toString()))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("--ca: No 'BEGIN CERTIFICATE' block", "nothing.pem");
  }

  @Test
  void shouldRequireClientCertificateWhenTrustIsConfigured() throws IOException {
    start(firstCert, "trust: { storeFile: ca.pem }");
    var key = secondCert.writePrivateKey(dir.resolve("caller.pem"));
    Files.write(
        key,
        List.of(
            Files.readString(key),
            Files.readString(secondCert.writeCertificateChain(dir.resolve("c.crt")))));

    assertThat(runCommand("status", "--ca", writeCaFile(rootCa), "--client-key", key.toString()))
        .as(err.toString())
        .isIn(ExitStatus.SUCCESS, ExitStatus.WARNING);
    assertThat(runCommand("status", "--ca", writeCaFile(rootCa))).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString())
        .contains("requires a trusted client certificate", "--client-key FILE");
  }

  @ParameterizedTest
  @ValueSource(strings = {"revoked", "clientAuth", "protocol"})
  void shouldCloseIdleConnectionThatIsNoLongerTrusted(String change) throws Exception {
    var authority = TestCertificateAuthority.create("operators");
    var alice = authority.issue("alice");
    Files.writeString(dir.resolve("operators.pem"), authority.root().toPem());
    var crl = Files.writeString(dir.resolve("operators.crl"), authority.crl());
    var trust =
        "trust: { storeFile: operators.pem, crlFile: operators.crl, trustOptions: { clientAuth: REQUESTED } }";
    start(firstCert, trust);
    var context = clientContext(change.equals("clientAuth") ? null : alice);
    try (var untrusted = connect(context, "TLSv1.2");
        var trusted = connect(clientContext(authority.issue("bob")), "TLSv1.3")) {
      // The trusted connection is idle for longer, so an idle timeout would close it first.
      trusted.startHandshake();
      assertThat(get(untrusted, "/api/v1/virtual-clusters")).contains("200");
      switch (change) {
        case "revoked" -> Files.writeString(crl, authority.crl(alice));
        case "clientAuth" -> writeConfig(tls(trust.replace("REQUESTED", "REQUIRED")));
        default -> writeConfig(tls(trust + ", protocols: { allowed: [ TLSv1.3 ] }"));
      }

      assertThat(
              runCommand(
                  "reload",
                  "--ca",
                  writeCaFile(rootCa),
                  "--client-key",
                  writeKeyFile(authority.issue("carol")).toString()))
          .as(err.toString())
          .isEqualTo(ExitStatus.SUCCESS);

      assertTimeoutPreemptively(
          Duration.ofSeconds(60), () -> untrusted.getInputStream().readAllBytes());
      assertThat(get(trusted, "/livez")).contains("200");
      try (var resumed = connect(context, "TLSv1.2")) {
        assertThatThrownBy(() -> get(resumed, "/livez")).isInstanceOf(IOException.class);
      }
    }
  }

  private Path writeKeyFile(IssuedCertificate certificate) throws IOException {
    var file = certificate.writePrivateKey(dir.resolve("client.pem"));
    return Files.writeString(file, Files.readString(file) + certificate.toPem());
  }

  private SSLContext clientContext(@Nullable IssuedCertificate certificate) throws IOException {
    return ManagementClientTls.createContext(
            Optional.of(Path.of(writeCaFile(rootCa))),
            certificate == null ? Optional.empty() : Optional.of(writeKeyFile(certificate)))
        .orElseThrow();
  }

  private SSLSocket connect(SSLContext context, String protocol) throws IOException {
    var socket =
        (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", server().managementPort());
    socket.setEnabledProtocols(new String[] {protocol});
    return socket;
  }

  /** Returns the start of the status line. */
  private static String get(SSLSocket socket, String path) throws IOException {
    var request =
        "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer %s\r\n\r\n"
            .formatted(path, TOKEN);
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
  }

  @Test
  void shouldRejectPlaintextRequestDespiteValidToken() throws Exception {
    start(firstCert, "");
    var port = server().managementPort();
    for (var target : List.of("/api/v1/stop", "https://127.0.0.1/api/v1/stop")) {
      try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
        socket
            .getOutputStream()
            .write(
                "POST %s HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer %s\r\nContent-Length: 0\r\n\r\n"
                    .formatted(target, TOKEN)
                    .getBytes(StandardCharsets.US_ASCII));
        var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(response)
            .as(target)
            .startsWith("HTTP/1.1 400")
            .contains("application/problem+json", "This port requires TLS")
            .doesNotContain(TOKEN);
      }
    }
    assertThat(server().proxy().isStopping()).isFalse();
  }

  @Test
  void shouldSuggestHttpsWhenServerUsesTls() throws IOException {
    start(firstCert, "");

    assertThat(
            execute("status", "--management-url", "http://127.0.0.1:" + server().managementPort()))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("use https://");
  }

  @Test
  void shouldSuggestHttpWhenServerUsesPlaintext() throws IOException {
    start(Optional.empty());

    assertThat(runCommand("status", "--ca", writeCaFile(rootCa))).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("does not use TLS", "http://");
  }

  @Test
  void shouldWarnWhenTokenIsSentInPlaintext() throws IOException {
    var token = Files.writeString(dir.resolve("t"), TOKEN).toString();

    execute("status", "--management-url", "http://sluice.invalid:1", "--token-file", token);
    assertThat(err.toString())
        .contains("warning: the token is sent unencrypted")
        .doesNotContain(TOKEN);
  }

  @Test
  void shouldNegotiateOnlyAllowedProtocols() throws Exception {
    start(firstCert, "protocols: { allowed: [ TLSv1.3 ] }");

    assertThat(handshake("TLSv1.3")).isEqualTo("TLSv1.3");
    assertThatThrownBy(() -> handshake("TLSv1.2")).isInstanceOf(SSLException.class);
  }

  @Test
  void shouldRequireTokenOverTls() throws Exception {
    start(firstCert, "");

    assertThat(postStop("Bearer another").statusCode()).isEqualTo(401);
    assertThat(server().proxy().isStopping()).isFalse();
    assertThat(postStop("Bearer " + TOKEN).statusCode()).isEqualTo(202);
  }

  @Test
  void shouldExposeTlsDetailsWithoutSecrets() throws Exception {
    start(firstCert, "");
    var sniGateway =
        """
              - name: tls
                sniHostIdentifiesNode:
                  bootstrapAddress: "orders.example:%d"
                  bindAddress: 127.0.0.1
                  advertisedBrokerAddressPattern: "broker-$(nodeId).orders.example"
                tls:
                  key:
                    certificateFile: tls.crt
                    privateKeyFile: secret.key
                    keyPassword: { password: "%s" }
                  trust: { storeFile: ca.pem }
        """
            .formatted(FreePorts.allocateRange(1), PASSWORD);
    firstCert.writePrivateKey(dir.resolve("secret.key"), PASSWORD);
    Files.writeString(file(), Files.readString(file()) + sniGateway);
    assertThat(runCommand("reload", "--ca", writeCaFile(rootCa)))
        .as(err + "" + out)
        .isEqualTo(ExitStatus.SUCCESS);
    var notAfter = ((X509Certificate) firstCert.chain().getFirst()).getNotAfter().toInstant();

    assertThat(runCommand("status", "orders", "--ca", writeCaFile(rootCa)))
        .as("the certificate expires soon")
        .isEqualTo(ExitStatus.WARNING);
    assertThat(out.toString())
        .contains(
            "orders, gateway tls: TLSv1.3, TLSv1.2; client certificate required; server certificate CN=first for localhost, 127.0.0.1, valid until "
                + notAfter);
    assertThat(runCommand("status", "orders", "--ca", writeCaFile(rootCa), "-o", "json"))
        .isEqualTo(ExitStatus.WARNING);
    try (var http = client()) {
      var scraped = http.send(request("/metrics").build(), BodyHandlers.ofString()).body();
      assertThat(certificateMetrics(scraped))
          .containsEntry(
              "sluice_gateway_certificate_expiration_timestamp_seconds{gateway=\"tls\",virtual_cluster=\"orders\"}",
              (double) notAfter.getEpochSecond())
          .containsEntry(
              "sluice_management_certificate_expiration_timestamp_seconds",
              (double) notAfter.getEpochSecond());
    }
    assertThat(out.toString()).contains("\"notAfter\"").doesNotContain(PASSWORD, "secret.key");
  }

  private static Map<String, Double> certificateMetrics(String scraped) {
    return scraped
        .lines()
        .filter(line -> line.contains("certificate") && !line.startsWith("#"))
        .collect(
            Collectors.toMap(
                line -> line.substring(0, line.lastIndexOf(' ')),
                line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1))));
  }

  @Test
  void shouldUseRotatedCertificateOnlyForNewConnections() throws Exception {
    start(firstCert, "");
    try (var http = client()) {
      assertThat(serverCertificate(http)).isEqualTo(firstCert.chain().getFirst());
      installCertificate(secondCert);

      assertThat(runCommand("reload", "--ca", writeCaFile(rootCa))).isEqualTo(ExitStatus.SUCCESS);
      assertThat(serverCertificate(http))
          .as("certificate of the existing connection")
          .isEqualTo(firstCert.chain().getFirst());
    }
    try (var http = client()) {
      assertThat(serverCertificate(http))
          .as("certificate of a new connection")
          .isEqualTo(secondCert.chain().getFirst());
    }
  }

  @Test
  void shouldRestoreDefaultCipherSuitesWhenAllowListIsRemoved() throws Exception {
    start(firstCert, "cipherSuites: { allowed: [ TLS_AES_128_GCM_SHA256 ] }");
    assertThat(negotiatedCipherSuite()).isEqualTo("TLS_AES_128_GCM_SHA256");
    writeConfig(tls(""));

    assertThat(runCommand("reload", "--ca", writeCaFile(rootCa))).isEqualTo(ExitStatus.SUCCESS);
    assertThat(negotiatedCipherSuite()).isNotEqualTo("TLS_AES_128_GCM_SHA256");
  }

  @Test
  void shouldRejectReloadWhenKeyIsUnusable() throws Exception {
    start(firstCert, "");
    secondCert.writePrivateKey(dir.resolve("tls.key"), PASSWORD);

    assertThat(runCommand("reload", "--ca", writeCaFile(rootCa))).isEqualTo(ExitStatus.FAILURE);
    assertThat(out.toString() + err)
        .contains("management.tls", "tls.key.keyPassword")
        .doesNotContain(PASSWORD);
    try (var http = client()) {
      assertThat(serverCertificate(http)).isEqualTo(firstCert.chain().getFirst());
    }
  }

  @Test
  void shouldFailStartupWhenKeyIsUnusable() throws IOException {
    installCertificate(firstCert);
    secondCert.writePrivateKey(dir.resolve("tls.key"));
    writeConfig(tls(""));
    var config = loadConfig();

    assertThatThrownBy(() -> ProxyServer.start(config, reloadableFile()))
        .isInstanceOf(ManagementTlsException.class)
        .hasMessageContaining("management: tls.key: The private key does not match the first");
    assertThat(execute("validate", "-c", file().toString())).isEqualTo(ExitStatus.FAILURE);
    assertThat(out.toString()).contains("management: tls.key");
  }

  private void start(IssuedCertificate certificate, String extraSettings) throws IOException {
    installCertificate(certificate);
    start(Optional.of(tls(extraSettings)));
  }

  private void start(Optional<String> tls) throws IOException {
    writeConfig(tls.orElse(""));
    server = ProxyServer.start(loadConfig(), reloadableFile());
  }

  private ProxyServer server() {
    return Optional.ofNullable(server).orElseThrow();
  }

  private void installCertificate(IssuedCertificate certificate) {
    certificate.writeCertificateChain(dir.resolve("tls.crt"));
    certificate.writePrivateKey(dir.resolve("tls.key"));
    rootCa.writeCertificateChain(dir.resolve("ca.pem"));
  }

  private static String tls(String extraSettings) {
    return "tls: { key: { certificateFile: tls.crt, privateKeyFile: tls.key }%s }"
        .formatted(extraSettings.isEmpty() ? "" : ", " + extraSettings);
  }

  private void writeConfig(String tls) throws IOException {
    Files.writeString(dir.resolve("token"), TOKEN + "\n");
    var management =
        List.of("port: 0", "tokenFile: token", tls).stream()
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining(", "));
    Files.writeString(
        file(),
        """
        management: { %s }
        reload: { watch: false }
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "127.0.0.1:1" }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  bindAddress: 127.0.0.1
                  nodeIdRanges: [ { name: all, start: 0, end: 0 } ]
        """
            .formatted(management, kafkaPort));
  }

  private Path file() {
    return dir.resolve("proxy.yaml");
  }

  private static ProxyConfigLoader loader() {
    return new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
  }

  private ProxyServerConfig loadConfig() {
    return ((Accepted) loader().load(file())).config();
  }

  private ReloadableConfigFile reloadableFile() {
    return new ReloadableConfigFile(loader(), Optional.of(file()));
  }

  private String writeCaFile(IssuedCertificate authority) {
    return authority.writeCertificateChain(dir.resolve("trusted.pem")).toString();
  }

  /** Runs a command against the test proxy over HTTPS. */
  private int runCommand(String... arguments) {
    var allArguments = new ArrayList<>(Arrays.asList(arguments));
    allArguments.addAll(
        List.of("--management-url", "https://127.0.0.1:" + server().managementPort()));
    allArguments.addAll(List.of("--token-file", dir.resolve("token").toString()));
    return execute(allArguments.toArray(String[]::new));
  }

  private int execute(String... arguments) {
    var terminal = new Terminal(new PrintWriter(out, true), new PrintWriter(err, true), false);
    return CommandLineFactory.create(terminal).execute(arguments);
  }

  private HttpClient client() {
    var tls =
        ManagementClientTls.createContext(
            Optional.of(Path.of(writeCaFile(rootCa))), Optional.empty());
    return HttpClient.newBuilder().sslContext(tls.orElseThrow()).build();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(
            URI.create("https://127.0.0.1:" + server().managementPort() + path))
        .header("Authorization", "Bearer " + TOKEN);
  }

  private Object serverCertificate(HttpClient http) throws Exception {
    var response = http.send(request("/livez").build(), BodyHandlers.discarding());
    return response.sslSession().orElseThrow().getPeerCertificates()[0];
  }

  private String negotiatedCipherSuite() throws Exception {
    try (var http = client()) {
      var response = http.send(request("/livez").build(), BodyHandlers.discarding());
      return response.sslSession().orElseThrow().getCipherSuite();
    }
  }

  private HttpResponse<String> postStop(String authorization) throws Exception {
    try (var http = client()) {
      return http.send(
          request("/api/v1/stop")
              .setHeader("Authorization", authorization)
              .header("Origin", "https://127.0.0.1:" + server().managementPort())
              .POST(BodyPublishers.noBody())
              .build(),
          BodyHandlers.ofString());
    }
  }

  /** Returns the negotiated protocol. */
  private String handshake(String protocol) throws IOException {
    var tls =
        ManagementClientTls.createContext(
                Optional.of(Path.of(writeCaFile(rootCa))), Optional.empty())
            .orElseThrow();
    try (var socket =
        (SSLSocket) tls.getSocketFactory().createSocket("127.0.0.1", server().managementPort())) {
      socket.setEnabledProtocols(new String[] {protocol});
      socket.startHandshake();
      return socket.getSession().getProtocol();
    }
  }
}
