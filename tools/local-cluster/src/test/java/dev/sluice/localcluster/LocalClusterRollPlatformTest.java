package dev.sluice.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.roller.RollNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the platform against a stub supervisor. The roll integration tests use the real one. */
class LocalClusterRollPlatformTest {

  private static final RollNode NODE = new RollNode(3, Set.of(NodeRole.BROKER), Optional.empty());
  private static final String ALIVE =
      "3 99 true false - 2026-01-01T00:00:00Z 1970-01-01T00:00:00Z 2 a b";
  private static final String FAILED =
      "3 99 false false 1 2026-01-01T00:00:00Z 2026-01-01T00:00:05Z 2 a b";
  private static final Instant STARTED = Instant.parse("2026-01-01T00:00:00Z");

  private final List<String> requests = Collections.synchronizedList(new ArrayList<>());
  private volatile String statusLine = ALIVE;
  @TempDir private Path dir;
  private ServerSocket socket;

  LocalClusterRollPlatformTest() throws IOException {
    socket = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
  }

  @BeforeEach
  void setUp() throws IOException {
    Thread.ofVirtual().start(this::serve);
    Files.writeString(
        dir.resolve("supervisor.properties"),
        "port=" + socket.getLocalPort() + "\ntoken=secret\npid=1\n");
    write("java.args", "x");
    write("started.args", "x");
    write("server.properties", "log.dirs=a\nlog.retention.ms=1\n");
    write("started.properties", "log.dirs=a\nlog.retention.ms=1\n");
  }

  @AfterEach
  void tearDown() throws IOException {
    socket.close();
  }

  private void write(String name, String text) throws IOException {
    Path file = dir.resolve("server-3").resolve(name);
    Files.createDirectories(dir.resolve("server-3"));
    Files.writeString(file, text);
  }

  private void serve() {
    try {
      while (true) {
        try (var connection = socket.accept();
            var in =
                new BufferedReader(
                    new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8))) {
          String token = in.readLine();
          String request = in.readLine();
          requests.add(request);
          String response = "secret".equals(token) ? "ok\n" + statusLine + "\n" : "";
          connection.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
        }
      }
    } catch (IOException _) {
      // The socket was closed.
    }
  }

  private LocalClusterRollPlatform platform() {
    return new LocalClusterRollPlatform(dir, Duration.ofSeconds(7), "log.retention.ms"::equals);
  }

  @Test
  void shouldReportStartTimeOfRunningNode() throws IOException {
    var status = platform().status(NODE);

    assertThat(status.processState()).isEqualTo(ProcessState.RUNNING);
    assertThat(status.since()).isEqualTo(STARTED);
    assertThat(status.runningRevision()).isEqualTo(status.desiredRevision());
  }

  @Test
  void shouldExcludeDynamicKeysFromRevisionOfRunningNode() throws IOException {
    write("server.properties", "log.dirs=a\nlog.retention.ms=2\n");
    var status = platform().status(NODE);
    assertThat(status.runningRevision()).isEqualTo(status.desiredRevision());

    write("server.properties", "log.dirs=b\nlog.retention.ms=1\n");
    status = platform().status(NODE);
    assertThat(status.runningRevision()).isNotEqualTo(status.desiredRevision());
  }

  @Test
  void shouldIncludeAllKeysInRevisionOfStoppedNode() throws IOException {
    statusLine = FAILED;
    write("server.properties", "log.dirs=a\nlog.retention.ms=2\n");
    var status = platform().status(NODE);

    assertThat(status.runningRevision()).isNotEqualTo(status.desiredRevision());
  }

  @Test
  void shouldReportLastErrorOfCrashedNode() throws IOException {
    statusLine = FAILED;
    write("server.out", "Exception in main: no such thing\n\tat somewhere\n");
    write("server.log", "INFO started\n");
    var status = platform().status(NODE);

    assertThat(status.processState()).isEqualTo(ProcessState.CANNOT_START);
    assertThat(status.since()).isEqualTo(STARTED.plusSeconds(5));
    assertThat(status.reason())
        .isEqualTo("the process exited with status 1: Exception in main: no such thing");
  }

  @Test
  void shouldSendStartCountWithRestart() throws IOException {
    platform().restart(NODE, Optional.of(STARTED));
    assertThat(requests).containsExactly("facts -1 0 -1", "restart 3 7000 2");
  }

  @Test
  void shouldSkipRestartWhenAlreadyRestarted() throws IOException {
    platform().restart(NODE, Optional.of(STARTED.minusSeconds(60)));
    assertThat(requests).containsExactly("facts -1 0 -1");
  }

  @Test
  void shouldFailWhenSupervisorIsMissing() throws IOException {
    Files.delete(dir.resolve("supervisor.properties"));
    assertThatThrownBy(() -> platform().status(NODE))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("Check that the local cluster is running");
  }
}
