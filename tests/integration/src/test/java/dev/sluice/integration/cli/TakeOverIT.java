// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.cli;

import static dev.sluice.app.ConfigChecksums.withChecksum;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.net.Transport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code sluice proxy --take-over} with real processes and continuous new connections. */
@Tag("integration")
@Tag("tls")
class TakeOverIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Leaves CPU time and ephemeral ports for the processes under test. */
  private static final Duration ATTEMPT_INTERVAL = Duration.ofMillis(5);

  private final int managementPort = FreePorts.allocateRange(5);
  private final Endpoint management = new Endpoint("127.0.0.1", managementPort);
  private final Endpoint sni = new Endpoint("127.0.0.1", managementPort + 1);
  private final Endpoint bootstrap = new Endpoint("127.0.0.1", managementPort + 2);
  private final Endpoint node = new Endpoint("127.0.0.1", managementPort + 3);
  private final StubBroker broker = StubBroker.echo();
  private final List<SluiceProcess> processes = new ArrayList<>();
  private final List<AtomicInteger> successes = new ArrayList<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private volatile boolean finished;

  @TempDir private Path dir;
  private ProxyTlsFixture tls;
  private String config;

  @BeforeEach
  void writeConfig() throws IOException {
    assumeTrue(Transport.canPassSockets(), "a take-over needs the epoll transport");
    tls = new ProxyTlsFixture(dir);
    var certificate = tls.issue("proxy", "orders.example");
    certificate.writeCertificateChain(dir.resolve("proxy.crt"));
    certificate.writePrivateKey(dir.resolve("proxy.key"));
    var yaml =
        """
        management: { port: %d }
        shutdown: { delay: 1h }
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "%s" }
            gateways:
              - name: local
                portIdentifiesNode: { bootstrapAddress: "%s", nodePortCount: 2 }
              - name: shared
                sniHostIdentifiesNode:
                  bootstrapAddress: "orders.example:%d"
                  advertisedBrokerAddressPattern: "broker-$(nodeId).orders.example"
                tls: { key: { certificateFile: proxy.crt, privateKeyFile: proxy.key } }
        """
            .formatted(managementPort, broker.endpoint(), bootstrap, sni.port());
    config = Files.writeString(dir.resolve("proxy.yaml"), yaml).toString();
  }

  @AfterEach
  void tearDown() throws IOException {
    finished = true;
    for (var process : processes) {
      process.close();
    }
    broker.close();
  }

  @Test
  void shouldServeEveryConnectionDuringTakeOver() throws Exception {
    takeOver(startUnderLoad());

    assertNoFailures();
  }

  @Test
  @Tag("acceptance")
  void shouldServeEveryConnectionDuringFailedAndRepeatedTakeOvers() throws Exception {
    var old = startUnderLoad();
    try (var client = TestSocket.connect(bootstrap)) {
      echo(client);

      var unresolvable = Files.readString(Path.of(config)).replace("Servers: \"", "Servers: \"x");
      var file = Files.writeString(dir.resolve("unresolvable.yaml"), withChecksum(unresolvable));
      var failing = start("proxy", "-c", file.toString(), "--take-over");
      assertThat(failing.awaitExit()).isEqualTo(1);
      assertThat(failing.output()).contains("Cannot take over. Virtual cluster orders has failed");

      var withoutEpoll =
          SluiceProcess.start(
              Map.of("JAVA_OPTS", "-Dio.netty.transport.noNative=true"),
              "proxy",
              "-c",
              config,
              "--take-over");
      processes.add(withoutEpoll);
      assertThat(withoutEpoll.awaitExit()).isEqualTo(1);
      assertThat(withoutEpoll.output()).contains("--take-over requires Linux");

      // While the broker hangs, the new process waits for discovery and does not serve yet.
      try (var hungBroker = StubBroker.echo()) {
        hungBroker.setHung(true);
        var slow =
            Files.writeString(
                dir.resolve("slow.yaml"),
                withChecksum(
                    Files.readString(Path.of(config))
                        .replace(broker.endpoint().toString(), hungBroker.endpoint().toString())));
        var killed = start("proxy", "-c", slow.toString(), "--take-over");
        old.awaitOutput("Process " + killed.pid() + " is taking over");
        killed.signal("KILL");
        old.awaitOutput("The take-over by process " + killed.pid() + " failed");
      }

      echo(client);
    }
    takeOver(takeOver(old));

    var withoutOption = start("proxy", "-c", config);
    assertThat(withoutOption.awaitExit()).isNotZero();
    assertThat(withoutOption.output()).contains("Ports already in use");
    assertNoFailures();
  }

  @Test
  @Tag("acceptance")
  void shouldServeWhenOldProcessIsKilledDuringTakeOver() throws Exception {
    var old = start("proxy", "-c", config);
    await().atMost(TIMEOUT).ignoreExceptions().until(this::checkReady);
    var next = start("proxy", "-c", config, "--take-over");
    next.awaitOutput("Initialized."); // It has the sockets, but has not reported that yet.

    old.signal("KILL");

    next.awaitAnyOutput("Took over from process", "Cannot take over");
    assertThat(next.output()).doesNotContain("Cannot take over");
    try (var client = TestSocket.connect(bootstrap)) {
      echo(client);
    }
  }

  private SluiceProcess start(String... arguments) throws IOException {
    processes.add(SluiceProcess.start(arguments));
    return processes.getLast();
  }

  private SluiceProcess startUnderLoad() throws IOException {
    var process = start("proxy", "-c", config);
    process.awaitOutput("Management API is listening");
    await().atMost(TIMEOUT).ignoreExceptions().until(this::checkReady);
    repeat(this::checkReady);
    repeat(() -> echoOnce(TestSocket.connect(bootstrap)));
    repeat(() -> echoOnce(TestSocket.connect(node)));
    repeat(() -> echoOnce(new TestSocket(tls.connect(sni, "orders.example"))));
    assertNoFailures();
    return process;
  }

  private SluiceProcess takeOver(SluiceProcess old) throws Exception {
    var next = start("proxy", "-c", config, "--take-over");
    next.awaitAnyOutput("Took over from process " + old.pid(), "Cannot take over");
    assertThat(next.output()).doesNotContain("Cannot take over", "ERROR");
    assertThat(old.awaitExit()).as(old.output()).isZero();
    assertThat(old.output())
        .contains("process " + next.pid() + " has taken over")
        .doesNotContain("ERROR", "Exception");
    return next;
  }

  private void repeat(Callable<Boolean> attempt) {
    var count = new AtomicInteger();
    successes.add(count);
    Thread.ofPlatform()
        .daemon()
        .start(
            () -> {
              try {
                while (!finished) {
                  attempt.call();
                  count.incrementAndGet();
                  LockSupport.parkNanos(ATTEMPT_INTERVAL.toNanos());
                }
              } catch (Exception | AssertionError e) {
                failures.add(e);
              }
            });
  }

  /** Waits until every kind of connection has succeeded again. */
  private void assertNoFailures() {
    for (var count : successes) {
      int before = count.get();
      await().atMost(TIMEOUT).until(() -> count.get() > before || !failures.isEmpty());
    }
    assertThat(failures).isEmpty();
  }

  /** Uses a plain socket, because an HTTP client would hide a reset by retrying. */
  private boolean checkReady() throws IOException {
    try (var client = TestSocket.connect(management)) {
      client.write("GET /readyz HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      var response = new String(client.readToEnd(), StandardCharsets.US_ASCII);
      if (!response.startsWith("HTTP/1.1 200")) {
        throw new IOException("Not ready: " + response);
      }
    }
    return true;
  }

  private static boolean echoOnce(TestSocket client) throws IOException {
    try (client) {
      echo(client);
    }
    return true;
  }

  private static void echo(TestSocket client) throws IOException {
    var request = KafkaFrames.heartbeat(1);
    assertThat(client.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
  }
}
