// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.config.RollConfig.RecoveryConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.recovery.HttpAgentProbe;
import dev.sluice.roller.runtime.observe.recovery.JmxProbe;
import dev.sluice.roller.runtime.observe.recovery.LogRecoveryProbe;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.management.remote.JMXServiceURL;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.ContextHandler;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
@Tag("integration")
class SecuredRecoveryProbeTest {
  private static final RollNode NODE =
      new RollNode(1, Set.of(NodeRole.CONTROLLER), Optional.empty());
  private static final TestCertificateAuthority CA = TestCertificateAuthority.create("ca");
  private static final TestCertificateAuthority OTHER_CA = TestCertificateAuthority.create("other");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String LOGIN = "username: monitor, password: {passwordFile: secret}";
  private static final String PEM =
      "trust: {storeFile: ca.crt}, key: {certificateFile: client.crt, privateKeyFile: client.key}";
  private static final String STORES =
      "trust: {storeFile: trust.jks, storeType: JKS, storePassword: {password: changeit}}, key: {storeFile: node.p12, storePassword: {password: '${env:PASSWORD}'}}";

  @TempDir private Path dir;

  @BeforeEach
  void writeCredentials() throws IOException {
    CA.issue("localhost", "dns:localhost")
        .writeKeyStore(dir.resolve("node.p12"), "PKCS12", "changeit");
    CA.root().writeTrustStore(dir.resolve("trust.jks"), "JKS", "changeit");
    CA.root().writeCertificateChain(dir.resolve("ca.crt"));
    writeClientKey(CA);
    Files.writeString(dir.resolve("secret"), "changeit\n");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldQueryJmxAgentWithPasswordAndMutualTls(boolean registryTls) throws Exception {
    var defaultContext = SSLContext.getDefault();
    try (var agent = startJmxAgent(true, registryTls)) {
      var yaml = agent.yaml() + ", tls: {jmxRegistry: " + registryTls + ", " + PEM + "}";
      assertRotatedCredentialsAreUsed(probe(yaml), "Invalid username or password");
      if (registryTls) {
        assertRejected(probe(yaml.replace("localhost", "127.0.0.1")), "subject alternative name");
        assertRejected(probe(agent.yaml()), "jmxRegistry");
      }
    }
    assertThat(SSLContext.getDefault()).isSameAs(defaultContext);
  }

  @Test
  void shouldNotFallBackToPlaintextJmx() throws Exception {
    try (var agent = startJmxAgent(false, false)) {
      assertRejected(probe(agent.yaml() + ", tls: {}"), "does not use TLS");
      assertThat(probe(agent.yaml()).probe(NODE)).isEqualTo(LogRecoveryStatus.NOT_RECOVERING);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        LOGIN + "|Basic bW9uaXRvcjpjaGFuZ2VpdA==",
        "token: {passwordFile: secret}|Bearer changeit"
      })
  void shouldQueryHttpAgentWithMutualTls(String login, String header) throws Exception {
    var stores = (RecoveryConfig.Agent) parse("agent: 'https://unused', tls: {" + STORES + "}");
    var server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(
            new ProbeCredentialsLoader(stores.security()).load().sslContext().orElseThrow()) {
          @Override
          public void configure(HttpsParameters parameters) {
            var tls = getSSLContext().getDefaultSSLParameters();
            tls.setNeedClientAuth(true);
            parameters.setSSLParameters(tls);
          }
        });
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(
                header.equals(exchange.getRequestHeaders().getFirst("Authorization")) ? 200 : 401,
                0);
            exchange
                .getResponseBody()
                .write("{\"brokerState\":3}".getBytes(StandardCharsets.UTF_8));
          }
        });
    server.start();
    try {
      var yaml = "agent: 'https://localhost:" + server.getAddress().getPort() + "', " + login;
      assertRotatedCredentialsAreUsed(probe(yaml + ", tls: {" + PEM + "}"), "HTTP 401");
      assertThat(probe(yaml + ", tls: {" + STORES + "}").probe(NODE))
          .isEqualTo(LogRecoveryStatus.NOT_RECOVERING);
    } finally {
      server.stop(0);
    }
  }

  /** Strimzi's agent is a Jetty context, which redirects to its path with a trailing slash. */
  @Test
  void shouldQueryAgentThatRedirectsToTrailingSlash() throws Exception {
    var server = new Server(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    server.setHandler(
        new ContextHandler(
            new Handler.Abstract() {
              @Override
              public boolean handle(Request request, Response response, Callback callback) {
                Content.Sink.write(response, true, "{\"brokerState\":2}", callback);
                return true;
              }
            },
            "/v1/broker-state"));
    server.start();
    try {
      var probe = probe("agent: 'http://localhost:" + server.getURI().getPort() + "'");

      assertThat(probe.probe(NODE).recovering()).isTrue();
    } finally {
      server.stop();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        LOGIN,
        "agent: 'http://a', tls: {}",
        "agent: 'http://a', username: a",
        "jmx: 'service:jmx:a', token: {password: a}"
      })
  void shouldRejectSettingsThatWouldHaveNoEffect(String yaml) {
    assertThat(load(yaml)).isInstanceOf(RollConfigLoader.Result.Rejected.class);
  }

  private void assertRotatedCredentialsAreUsed(LogRecoveryProbe probe, String loginError)
      throws Exception {
    OTHER_CA.root().writeCertificateChain(dir.resolve("ca.crt"));
    assertRejected(probe, "TLS handshake");
    CA.root().writeCertificateChain(dir.resolve("ca.crt"));
    writeClientKey(OTHER_CA);
    // With TLS 1.3, a connection reset can overtake the server's alert.
    assertThatThrownBy(() -> probe.probe(NODE)).isInstanceOf(IOException.class);
    writeClientKey(CA);
    Files.writeString(dir.resolve("secret"), "hunter2");
    assertRejected(probe, loginError);
    Files.writeString(dir.resolve("secret"), "changeit");
    assertThat(probe.probe(NODE)).isEqualTo(LogRecoveryStatus.NOT_RECOVERING);
    for (var file : List.of(dir.resolve("client.key"), dir.resolve("secret"))) {
      var content = Files.readString(file);
      Files.writeString(file, "");
      assertThat(probe.probe(NODE)).as("empty " + file).isEqualTo(LogRecoveryStatus.NOT_RECOVERING);
      Files.writeString(file, content);
    }
  }

  private static void assertRejected(LogRecoveryProbe probe, String message) {
    assertThatThrownBy(() -> probe.checkCredentials(List.of(NODE)))
        .hasMessageContaining(message)
        .hasMessageNotContaining("hunter2")
        .rootCause()
        .extracting(cause -> cause.getClass().getName())
        .isEqualTo("org.apache.kafka.common.errors.AuthenticationException");
  }

  private void writeClientKey(TestCertificateAuthority authority) {
    var client = authority.issue("client");
    client.writeCertificateChain(dir.resolve("client.crt"));
    client.writePrivateKey(dir.resolve("client.key"));
  }

  private RollConfigLoader.Result load(String yaml) {
    return new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.of("changeit"))
        .load(
            "{platform: {command: { status: [a], restart: [b] }}, kafka: {bootstrapServers: 'a:1'}, recovery: {"
                + yaml
                + "}}",
            dir);
  }

  private RecoveryConfig parse(String yaml) {
    var result = load(yaml);
    assertThat(result.issues()).isEmpty();
    return ((RollConfigLoader.Result.Accepted) result).config().recovery();
  }

  private LogRecoveryProbe probe(String yaml) throws IOException {
    return switch (parse(yaml)) {
      case RecoveryConfig.Agent agent ->
          new HttpAgentProbe(
              _ -> URI.create(agent.address()),
              TIMEOUT,
              new ProbeCredentialsLoader(agent.security()));
      case RecoveryConfig.Jmx jmx ->
          new JmxProbe(
              _ -> new JMXServiceURL(jmx.address()),
              TIMEOUT,
              new ProbeCredentialsLoader(jmx.security()),
              jmx.registryTls());
      case RecoveryConfig.PlatformDefault _ -> throw new AssertionError(yaml);
    };
  }

  private JmxAgent startJmxAgent(boolean tls, boolean registryTls) throws Exception {
    int port;
    try (var socket = new ServerSocket(0)) {
      port = socket.getLocalPort();
    }
    Files.setPosixFilePermissions(
        Files.writeString(dir.resolve("users"), "monitor changeit"),
        PosixFilePermissions.fromString("rw-------"));
    Files.writeString(dir.resolve("access"), "monitor readonly");
    var command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.rmi.server.hostname=localhost"));
    List.of(
            "port=" + port,
            "ssl=" + tls,
            "ssl.need.client.auth=" + tls,
            "registry.ssl=" + registryTls,
            "password.file=users",
            "access.file=access")
        .forEach(option -> command.add("-Dcom.sun.management.jmxremote." + option));
    List.of("keyStore=node.p12", "keyStorePassword=changeit", "trustStore=trust.jks")
        .forEach(option -> command.add("-Djavax.net.ssl." + option));
    var classes =
        Path.of(JmxAgent.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    command.addAll(List.of("-cp", classes.toString(), JmxAgent.class.getName()));
    var process =
        new ProcessBuilder(command)
            .directory(dir.toFile())
            .redirectError(dir.resolve("agent.err").toFile())
            .start();
    assertThat(process.inputReader(StandardCharsets.UTF_8).readLine())
        .as(Files.readString(dir.resolve("agent.err")))
        .isEqualTo("ready");
    return new JmxAgent(process, port);
  }

  /** A JVM that runs only the JDK's management agent. */
  record JmxAgent(Process process, int port) implements AutoCloseable {
    public static void main(String[] args) throws IOException {
      System.out.println("ready");
      var _ = System.in.readAllBytes();
    }

    String yaml() {
      return "jmx: 'service:jmx:rmi:///jndi/rmi://localhost:" + port + "/jmxrmi', " + LOGIN;
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }
}
