// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the virtual cluster commands against a management API with scripted responses. */
class ClusterCommandsTest {

  /** Shorter than the JDK client's 30-second keep-alive timeout. */
  private static final int SOCKET_TIMEOUT_MS = 60_000;

  private static final String FAILED = cluster("failed", "port 9192 is in use");

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final Queue<String> responses = new ConcurrentLinkedQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();

  /** The statuses that the command sees before the operation ends. The last one is repeated. */
  private final Queue<String> progress = new ConcurrentLinkedQueue<>();

  private final CountDownLatch progressShown = new CountDownLatch(1);
  private HttpServer server;

  @BeforeEach
  void setUp() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/api/v1/virtual-clusters/orders", this::respond);
    server.createContext("/api/v1/unapplied-files", this::respond);
    server.setExecutor(Thread::startVirtualThread);
    server.start();
  }

  private void respond(HttpExchange exchange) throws IOException {
    var request = exchange.getRequestMethod() + " " + exchange.getRequestURI();
    String text;
    if (request.startsWith("GET") && !progress.isEmpty()) {
      if (progress.size() == 1) {
        progressShown.countDown();
      }
      text = progress.size() == 1 ? progress.element() : progress.remove();
    } else {
      if (progress.size() > 1) {
        await().atMost(Duration.ofSeconds(60)).until(() -> progressShown.getCount() == 0);
      }
      requests.add(request);
      text = responses.remove();
    }
    var body = text.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(text.equals(FAILED) ? 409 : 200, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  @AfterEach
  void tearDown() {
    server.stop(0);
  }

  @Test
  void shouldWaitUntilServingAfterStart() {
    responses.add(cluster("serving", "Accepting connections."));

    assertThat(run("start")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("orders is serving: Accepting connections.");
    assertThat(responses).isEmpty();
  }

  @Test
  void shouldFailWithReasonWhenStartFails() {
    responses.add(FAILED);

    assertThat(run("start")).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("orders has failed: port 9192 is in use");
  }

  @Test
  void shouldPrintDrainProgressAndReport() {
    progress.addAll(List.of(withDrainProgress("draining", 3), withDrainProgress("draining", 1)));
    responses.add(withDrainReport("stopped"));

    assertThat(run("drain")).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString())
        .contains(
            "Drain of orders timed out; force-closed 1 connection, and 2 requests may have been lost.")
        .contains("orders: 3 of 3 connections remaining");
    assertThat(out.toString().lines())
        .containsExactly(
            "orders is stopped: Completed.",
            "  3 connections in 0.3s: 0 kept, 2 closed, 1 force-closed",
            "  2 requests may have been lost. If Kafka did process one, the client's retry can write a duplicate.");
    assertThat(responses).isEmpty();
  }

  @Test
  void shouldListBothIdentitiesOfConnection() {
    responses.add(
        """
        {"total": 1, "matched": 1, "connections": [
          {"id": 7, "address": "10.0.0.7:5000", "clientId": "c", "principal": "alice", "brokerLogin": "shop"}]}
        """);

    assertThat(run("connections")).isEqualTo(ExitStatus.SUCCESS);

    assertThat(out.toString())
        .contains("PRINCIPAL  BROKER LOGIN  CLIENT ID", "alice      shop          c");
  }

  @Test
  void shouldListConnectionsWithoutLettingClientsControlTerminal() {
    var hostile = "\\u001b[2J\\nFORGED\\u202e\\u009b";
    var page =
        """
        {"total": 9, "matched": 3, "offset": 0, "limit": 2, "usingRemovedApiVersions": 1, "connections": [
          {"id": 7, "address": "10.0.0.7:5000", "clientId": "old", "nodeId": 2, "ageMs": 61500,
           "requestsInFlight": 1, "requestBytes": 1536, "responseBytes": 3145728, "closing": true,
           "removedApiVersions": [{"api": "Fetch", "version": 3, "minVersion": 4}]},
          {"id": 8, "address": "10.0.0.8:5000", "clientId": "%s", "principal": "%s", "softwareName": "%s"}]}
        """
            .formatted(hostile + "x".repeat(32_000), hostile, hostile);
    responses.addAll(List.of(page, page));

    assertThat(run("connections", "--search", "a&b c", "--desc", "--limit", "2"))
        .isEqualTo(ExitStatus.SUCCESS);

    assertThat(requests)
        .singleElement()
        .asString()
        .endsWith("?search=a%26b%20c&order=desc&limit=2");
    var lines = out.toString().lines().toList();
    assertThat(lines).hasSize(5).allMatch(line -> line.length() < 250);
    assertThat(lines.get(1).replaceAll(" +", " "))
        .isEqualTo(
            "7 10.0.0.7:5000 - old - 2 1m1s 1 1.54 kB 3.15 MB closing; removed in Kafka 4.0: Fetch v3");
    assertThat(lines.get(2)).contains(hostile + "xxx", "x...", "bootstrap");
    assertThat(lines.get(3))
        .isEqualTo("3 of 9 connections matched. Showing 1 to 2; use --offset 2 for more.");
    assertThat(lines.get(4)).startsWith("1 connection used API versions that Kafka 4.0 removed");

    assertThat(run("connections", "-o", "json")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).doesNotContain("\033", "\u202e", "\u009b", "\nFORGED");
  }

  @Test
  void shouldCountConnections() {
    responses.add(
        """
        {"by": "clientId", "total": 99, "matched": 98, "values": 3,
         "counts": [{"value": "leak\\u001b[2J", "connections": 90}, {"value": "", "connections": 7}]}
        """);

    assertThat(run("connections", "--count-by", "clientId", "--address", "10.0.0.7"))
        .isEqualTo(ExitStatus.SUCCESS);

    assertThat(requests)
        .singleElement()
        .asString()
        .endsWith("/counts?address=10.0.0.7&by=clientId");
    assertThat(out.toString().lines())
        .containsExactly(
            "CONNECTIONS  CLIENT ID",
            "90           leak\\u001b[2J",
            "7            -",
            "98 of 99 connections matched. Showing the largest 2 of 3 counts.");
  }

  @Test
  void shouldCloseOnlyConnectionsThatAreSelectedUnambiguously() {
    for (var options :
        List.of(
            "--close-matching",
            "--close-matching --address ::1 --client-id=",
            "--close-matching --close 1",
            "--close 1 --client-id b",
            "--close-matching --client-id b --limit 1",
            "--close-matching --client-id b --count-by address")) {
      assertThat(run("connections", options.split(" ", -1)))
          .as(options)
          .isEqualTo(ExitStatus.USAGE_ERROR);
    }
    responses.addAll(List.of("{\"connections\": 1}", "{\"connections\": 0}"));

    assertThat(run("connections", "--close", "7", "--yes")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(run("connections", "--principal", "CN=a", "--close-matching", "--yes"))
        .isEqualTo(ExitStatus.FAILURE);

    assertThat(requests)
        .containsExactly(
            "POST /api/v1/virtual-clusters/orders/connections/7/close?wait=true",
            "POST /api/v1/virtual-clusters/orders/connections/close?principal=CN%3Da&wait=true");
    assertThat(out.toString()).startsWith("Closed 1 connection of orders.");
    assertThat(err.toString()).contains("No connection of virtual cluster orders matches.");
  }

  @Test
  void shouldCloseHttpConnectionWhenCommandCompletes() throws Exception {
    var sockets = new ArrayBlockingQueue<Socket>(1);
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var serverThread = Thread.ofVirtual().start(() -> sockets.add(acceptAndRespond(listener)));

      assertThat(run(listener.getLocalPort(), "status")).isEqualTo(ExitStatus.SUCCESS);

      serverThread.join();
      try (var socket = sockets.remove()) {
        assertThat(socket.getInputStream().readAllBytes())
            .as("a keep-alive connection would delay JVM exit")
            .isEmpty();
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          invalid | "issues":[{"severity":"error","path":"a","message":"unknown key"}] | unknown key
          restart_required | "sections":["network"] | Changing network requires a process restart.
          failed | "virtualClusters":[{"name":"a","outcome":"failed","message":"No port."}] | a: No port.
          """)
  void shouldShowFailedReloadInStatus(String outcome, String fields, String cause) {
    var failure =
        "{\"number\":7,\"trigger\":\"SIGHUP\",\"outcome\":\"%s\",\"source\":\"proxy.yaml\",\"at\":\"2026-01-02T00:00:00Z\",%s}"
            .formatted(outcome, fields);

    assertThat(status("{\"files\":[\"proxy.yaml\"],\"failures\":[" + failure + "]}"))
        .isEqualTo(ExitStatus.WARNING);
    assertThat(out.toString())
        .contains(
            "does not run the current content of proxy.yaml",
            "Reload 7 (SIGHUP) failed at 2026-01-02T00:00:00Z:",
            cause);
  }

  @Test
  void shouldShowDisconnectsAsInformationWithoutLettingClientsControlTerminal() {
    var fields =
        """
        "since": "2026-01-01T00:00:00Z",
        "recentDisconnects": [{"cause": "tls_failed", "summary": "failed TLS handshake", "remedy": "Renew it.",
          "count": 3, "lastAt": "2026-01-01T00:00:01.5Z",
          "addresses": [{"address": "10.0.0.7", "count": 2, "clientId": "a\\nb", "detail": "CN=\\u001b[2J", "earlierDetail": "expired"}]}]
        """;
    responses.addAll(List.of(withFields(cluster("serving", "Up."), fields), "{\"files\":[]}"));

    assertThat(run("status")).isEqualTo(ExitStatus.SUCCESS);

    assertThat(out.toString().lines())
        .containsSequence(
            "orders: failed TLS handshake (tls_failed): 3 connections in the last 5 minutes, most recently at 2026-01-01T00:00:01Z.",
            "  2 from 10.0.0.7, the latest with client ID a\\nb: CN=\\u001b[2J (earlier: expired)",
            "  Renew it.");
  }

  @Test
  void shouldWarnInStatusAtConnectionLimit() {
    var fields = "\"since\":\"2026-01-01T00:00:00Z\",\"limitProblem\":\"It is full.\"";
    responses.addAll(List.of(withFields(cluster("serving", "Up."), fields), "{\"files\":[]}"));

    assertThat(run("status")).isEqualTo(ExitStatus.WARNING);
    assertThat(out.toString()).contains("orders: It is full.");
  }

  @Test
  void shouldNotWarnInStatusAfterSuccessfulReload() {
    assertThat(status("{\"files\":[]}")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).doesNotContain("reload");
  }

  private int status(String unappliedFiles) {
    responses.add(withFields(cluster("serving", "Up."), "\"since\":\"2026-01-01T00:00:00Z\""));
    responses.add(unappliedFiles);
    return run("status");
  }

  @Test
  void shouldUseSingularInDrainProgress() {
    var draining =
        withFields(
            cluster("draining", "Draining."),
            "\"requestsInFlight\":1,\"drain\":{\"remainingConnections\":1}");
    progress.addAll(List.of(draining, draining));
    responses.add(withCleanDrainReport());

    assertThat(run("drain")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(err.toString()).contains("1 of 1 connection remaining, 1 request in flight");
  }

  @Test
  void shouldPrintJsonAndFailWhenDrainTimesOut() {
    responses.add(withDrainReport("stopped"));

    assertThat(run("drain", "-o", "json")).isEqualTo(ExitStatus.FAILURE);
    assertThat(out.toString()).startsWith("{").contains("\"forceClosed\" : 1");
  }

  @Test
  void shouldPrintFinalStatusAsJson() {
    responses.add(withCleanDrainReport());

    assertThat(run("drain", "-o", "json")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).startsWith("{").contains("\"durationMs\" : 310");
  }

  /** Responds to the requests of the status command and returns the connection, still open. */
  private static Socket acceptAndRespond(ServerSocket listener) {
    try {
      var socket = listener.accept();
      socket.setSoTimeout(SOCKET_TIMEOUT_MS);
      var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
      skipRequest(lines);
      var body =
          withFields(
              cluster("serving", "Accepting connections."), "\"since\":\"2026-01-01T00:00:00Z\"");
      var head = "HTTP/1.1 200 OK\r\nContent-Length: " + body.length() + "\r\n\r\n";
      socket.getOutputStream().write((head + body).getBytes(US_ASCII));
      skipRequest(lines);
      socket
          .getOutputStream()
          .write("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n".getBytes(US_ASCII));
      return socket;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void skipRequest(BufferedReader lines) throws IOException {
    while (!lines.readLine().isEmpty()) {
      // A GET request ends after its headers.
    }
  }

  private int run(String command, String... extraArguments) {
    return run(server.getAddress().getPort(), command, extraArguments);
  }

  private int run(int port, String command, String... extraArguments) {
    var terminal = new Terminal(new PrintWriter(out, true), new PrintWriter(err, true), false);
    var url = "http://127.0.0.1:" + port;
    if (progress.isEmpty() && !List.of("status", "connections").contains(command)) {
      progress.add(cluster("initializing", "Started."));
    }
    var arguments = new ArrayList<>(List.of(command, "orders", "--management-url", url));
    arguments.addAll(List.of(extraArguments));
    return CommandLineFactory.create(terminal).execute(arguments.toArray(String[]::new));
  }

  private static String withDrainProgress(String state, int remaining) {
    return withFields(
        cluster(state, "Draining."),
        "\"drain\":{\"closed\":%d,\"remainingConnections\":%d}"
            .formatted(3 - remaining, remaining));
  }

  private static String withDrainReport(String state) {
    return withFields(
        cluster(state, "Completed."),
        """
        "lastDrain":{"durationMs":310,"kept":0,"closed":2,"forceClosed":1,"lostRequests":2}""");
  }

  private static String withCleanDrainReport() {
    return withDrainReport("stopped").replace("1,\"lostRequests\":2", "0,\"lostRequests\":0");
  }

  private static String withFields(String cluster, String fields) {
    return cluster.substring(0, cluster.length() - 1) + "," + fields + "}";
  }

  private static String cluster(String state, String reason) {
    return "{\"name\":\"orders\",\"state\":\"%s\",\"reason\":{\"message\":\"%s\"}}"
        .formatted(state, reason);
  }
}
