// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import static dev.sluice.app.ConfigChecksums.withChecksum;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.reload.FileWatcher;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that the Helm chart runs before and after an upgrade. */
@Tag("integration")
class UpgradeCommandsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String KNOWN_HOST = "127.0.0.1:1";

  private final int port = LoopbackPorts.consecutive(5);
  private final StringWriter output = new StringWriter();
  private final TestCertificateAuthority ca = TestCertificateAuthority.create("test");
  private final ExecutorService executor = Executors.newSingleThreadExecutor();

  @TempDir private Path dir;
  private @Nullable ProxyServer server;

  @BeforeEach
  void writeSecrets() throws IOException {
    for (String name : List.of("proxy", "hook")) {
      Files.createDirectory(dir.resolve(name));
      Files.writeString(dir.resolve(name).resolve("token"), "a-token-of-the-operator");
    }
    installCertificate("proxy", "hook");
  }

  @AfterEach
  void stop() throws InterruptedException {
    executor.shutdownNow();
    if (server != null) {
      var _ = server.proxy().stop("test finished");
      assertThat(server.awaitShutdown()).isPresent();
      server.close();
    }
  }

  @Test
  void shouldFindUnknownHostOnlyByStarting() throws IOException {
    String file = write("hook", config("kafak.invalid:9092"));

    assertThat(run("validate", "-c", file)).isZero();
    assertThat(run("validate", "--start", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(output.toString())
        .contains(
            "virtual cluster orders: ",
            "Cannot resolve bootstrap server kafak.invalid",
            "not valid, 1 error");
  }

  @Test
  void shouldFindWrongPortThatNewProcessWouldTolerate() throws IOException {
    assertThat(run("validate", "--start", "-c", write("hook", config(KNOWN_HOST))))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(output.toString()).contains("Cannot reach any broker (" + KNOWN_HOST);
  }

  @Test
  void shouldFindLoginThatNewProcessWouldOnlyWarnAbout() throws IOException {
    Files.writeString(
        dir.resolve("hook/login.properties"),
        """
        sasl.mechanism=PLAIN
        sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";
        """);
    String logins = "logins: [ { anonymous: true, propertiesFile: login.properties } ], ";
    String file =
        write(
            "hook", config(KNOWN_HOST).replace("bootstrapServers:", logins + "bootstrapServers:"));

    assertThat(run("validate", "-c", file)).as(output::toString).isZero();
    assertThat(run("validate", "--start", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(output.toString()).contains("Cannot use the logins", "login.properties");
  }

  @Test
  void shouldReportRejectionOnceProxyHasReadFileAndAcceptRollback() throws Exception {
    startProxy();
    assertThat(exitStatus(awaitReload(config(KNOWN_HOST)))).isZero();

    var upgrade = awaitReload(config("kafak.invalid:9092"));
    awaitOutput("It has not read the file yet");
    write("proxy", config("kafak.invalid:9092"));
    assertThat(exitStatus(upgrade)).isEqualTo(ExitStatus.FAILURE);
    assertThat(output.toString())
        .contains("rejected the configuration", "Cannot resolve bootstrap server kafak.invalid");

    // The proxy still runs the first configuration, but could not start again with its file.
    var rollback = awaitReload(config(KNOWN_HOST));
    awaitOutput("It has not read the file yet");
    write("proxy", config(KNOWN_HOST));
    assertThat(exitStatus(rollback)).as(output::toString).isZero();
  }

  @Test
  void shouldWaitUntilProxyPresentsCertificateOfFile() throws Exception {
    startProxy();
    var renewed = installCertificate("hook");

    var upgrade = awaitReload(config(KNOWN_HOST));
    awaitOutput("presents a different certificate");
    install(renewed, "proxy");

    assertThat(exitStatus(upgrade)).as(output::toString).isZero();
  }

  private IssuedCertificate installCertificate(String... directories) throws IOException {
    var certificate = ca.issue("proxy", "dns:proxy.example");
    for (String directory : directories) {
      install(certificate, directory);
    }
    return certificate;
  }

  private void install(IssuedCertificate certificate, String directory) throws IOException {
    Files.writeString(
        dir.resolve(directory).resolve("tls.pem"),
        certificate.privateKeyToPem() + certificate.toPem());
  }

  private String config(String bootstrapServers) {
    return """
        management: { port: %d, tokenFile: token, tls: { key: { certificateFile: tls.pem, privateKeyFile: tls.pem } } }
        virtualClusters:
        """
            .formatted(port)
        + cluster("orders", bootstrapServers, port + 1);
  }

  private static String cluster(String name, String bootstrapServers, int port) {
    return """
          - name: %s
            targetCluster: { bootstrapServers: "%s" }
            gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodePortCount: 1 } } ]
        """
        .formatted(name, bootstrapServers, port);
  }

  private String write(String directory, String config) throws IOException {
    return Files.writeString(dir.resolve(directory).resolve("proxy.yaml"), withChecksum(config))
        .toString();
  }

  private void startProxy() throws IOException {
    var file = Path.of(write("proxy", config(KNOWN_HOST)));
    var source =
        new ReloadableConfigFile(
            CommandLineFactory.loaderFactory().create(), file, FileWatcher.digests(List.of(file)));
    server = ProxyServer.start(((Accepted) source.load()).config(), source);
  }

  private Future<Integer> awaitReload(String config) throws IOException {
    output.getBuffer().setLength(0);
    String file = write("hook", config);
    return executor.submit(() -> run("await-reload", "-c", file, "127.0.0.1"));
  }

  private static int exitStatus(Future<Integer> command) throws Exception {
    return command.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private void awaitOutput(String text) {
    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(output.toString()).contains(text));
  }

  private int run(String... arguments) {
    var writer = new PrintWriter(output, true);
    return CommandLineFactory.create(new Terminal(writer, writer, false)).execute(arguments);
  }
}
