// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs commands against a proxy whose broker does not answer a client's request. */
@Tag("integration")
class MaintenanceCommandsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int CORRELATION_ID = 777;
  private static final String FILTERS = "    filters: [ validate ]\n";

  private final int port = LoopbackPorts.consecutive(3);
  private final CompletableFuture<Socket> requestArrived = new CompletableFuture<>();
  private final CompletableFuture<Integer> processStatus = new CompletableFuture<>();
  private final StringWriter output = new StringWriter();

  @TempDir private Path directory;
  private ServerSocket broker;

  @SuppressWarnings("NullAway.Init") // Each test starts it with its own configuration.
  private ProxyServer server;

  private Socket client;

  @BeforeEach
  void setUp() throws Exception {
    broker = LoopbackPorts.occupy(port + 2);
    Thread.ofVirtual().start(this::acceptAtBroker);
    client = new Socket();
  }

  @AfterEach
  void tearDown() throws Exception {
    client.close();
    broker.close();
    var _ = server.proxy().stop("test finished");
    processStatus.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "restart orders --close-connections",
        "drain orders",
        "connections orders --close 1 --yes",
        "reload",
        "stop"
      })
  void shouldFailWhenConnectionIsForceClosed(String command) throws Exception {
    start(config(false));
    sendRequest();
    Files.writeString(file(), config(false) + FILTERS);

    assertThat(run(command)).as("%s", output).isEqualTo(ExitStatus.FAILURE);

    assertThat(output.toString()).contains("force-closed 1 connection");
  }

  @ParameterizedTest
  @ValueSource(strings = {"drain orders", "stop"})
  void shouldFailWhenBrokerDisconnectsWithRequestInFlight(String command) throws Exception {
    start(config(false).replaceFirst("drainTimeout: \\w+", "drainTimeout: 20s"));
    sendRequest();

    var exitStatus = CompletableFuture.supplyAsync(() -> run(command), Thread::startVirtualThread);
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                status().lifecycle().state() instanceof VirtualClusterState.Draining
                    && status().drain().isPresent());
    requestArrived.join().close();

    assertThat(exitStatus.join()).as("%s", output).isEqualTo(ExitStatus.FAILURE);
    assertThat(output.toString()).contains("has completed, but 1 request may have been lost");
  }

  @Test
  void shouldFailProcessOnlyIfItsShutdownForceClosesConnection() throws Exception {
    start(config(false));
    sendRequest();

    var _ = server.proxy().stop("test");

    assertThat(processStatus.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isNotZero();
  }

  @Test
  void shouldKeepSlowConnectionOnRestart() throws Exception {
    start(config(false));
    sendRequest();

    assertThat(run("restart orders")).isEqualTo(ExitStatus.SUCCESS);

    assertThat(output.toString()).contains("1 kept, 0 closed, 0 force-closed");
    assertThat(status().connections()).isEqualTo(1);
  }

  @Test
  void shouldNotReportEarlierOperation() throws Exception {
    start(config(false));
    sendRequest();
    assertThat(run("drain orders")).isEqualTo(ExitStatus.FAILURE);

    for (var command : List.of("drain orders", "start orders -o json", "stop")) {
      assertThat(run(command)).as("%s", output).isEqualTo(ExitStatus.SUCCESS);
      assertThat(output.toString()).as(command).doesNotContain("force");
    }
    assertThat(processStatus.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isZero();
  }

  @Test
  void shouldRemoveFilterOnlyOnExplicitReload() throws Exception {
    start(config(true) + FILTERS);

    Files.move(
        Files.writeString(directory.resolve("next.yaml"), config(true)),
        file(),
        StandardCopyOption.ATOMIC_MOVE);
    assertThat(run("status")).isEqualTo(ExitStatus.WARNING);

    assertThat(status().config().filters()).hasSize(1);
    assertThat(output.toString()).contains("proxy.yaml", "sluice reload");
    assertThat(run("reload")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(status().config().filters()).isEmpty();
  }

  private String config(boolean watch) {
    return """
    management: { port: 0 }
    reload: { watch: %s }
    filterDefinitions: [ { name: validate, type: ProduceValidation } ]
    virtualClusters:
      - name: orders
        drainTimeout: 200ms
        targetCluster: { bootstrapServers: "127.0.0.1:%d" }
        gateways:
          - name: local
            portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodePortCount: 1 }
    """
        .formatted(watch, broker.getLocalPort(), port);
  }

  private Path file() {
    return directory.resolve("proxy.yaml");
  }

  private void start(String text) throws IOException {
    Files.writeString(file(), text);
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    var config = ((Accepted) loader.load(file())).config();
    server = ProxyServer.start(config, new ReloadableConfigFile(loader, Optional.of(file())));
    Thread.ofVirtual()
        .start(
            () -> {
              int status = -1;
              try (var running = server) {
                status = ProxyCommand.awaitExitStatus(running);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              } finally {
                processStatus.complete(status);
              }
            });
    await()
        .atMost(TIMEOUT)
        .until(() -> status().lifecycle().state() instanceof VirtualClusterState.Serving);
  }

  private VirtualClusterStatus status() {
    return server.proxy().virtualCluster("orders").orElseThrow();
  }

  /** Sends ApiVersions, and waits until the broker has it. */
  private void sendRequest() throws Exception {
    client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    var request = ByteBuffer.allocate(14).putInt(10).putShort(ApiKeys.API_VERSIONS.id);
    client.getOutputStream().write(request.putShort((short) 0).putInt(CORRELATION_ID).array());
    requestArrived.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private void acceptAtBroker() {
    try {
      while (true) {
        var socket = broker.accept();
        Thread.ofVirtual().start(() -> serve(socket));
      }
    } catch (IOException _) {
      // The test has finished.
    }
  }

  /** Answers the proxy's own requests, but not the client's. */
  private void serve(Socket socket) {
    try (socket) {
      var in = new DataInputStream(socket.getInputStream());
      while (true) {
        var header = RequestHeader.parse(ByteBuffer.wrap(in.readNBytes(in.readInt())));
        if (header.correlationId() == CORRELATION_ID) {
          requestArrived.complete(socket);
          continue;
        }
        var response =
            RequestUtils.serialize(
                header.toResponseHeader().data(),
                header.toResponseHeader().headerVersion(),
                header.apiKey().messageType.newResponse(),
                header.apiVersion());
        var frame = ByteBuffer.allocate(Integer.BYTES + response.remaining());
        socket.getOutputStream().write(frame.putInt(response.remaining()).put(response).array());
      }
    } catch (IOException _) {
      // The proxy has closed the connection.
    }
  }

  private int run(String command) {
    output.getBuffer().setLength(0);
    var writer = new PrintWriter(output, true);
    var url = "http://127.0.0.1:" + server.managementPort();
    return CommandLineFactory.create(new Terminal(writer, writer, false))
        .execute((command + " --management-url " + url).split(" ", -1));
  }
}
