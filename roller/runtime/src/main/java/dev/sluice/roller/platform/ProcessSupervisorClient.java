package dev.sluice.roller.platform;

import java.io.IOException;
import java.io.Reader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/**
 * A client for the supervisor of local nodes. Thread-safe.
 *
 * <p>Each request uses a new loopback connection and has two lines: a token that only the
 * directory's owner can read, then the command, node ID, timeout in milliseconds and start count.
 * The response is {@code ok} followed by result lines, or {@code failed} and a reason.
 */
final class ProcessSupervisorClient {

  private static final int CONNECT_TIMEOUT_MS = 2_000;
  private static final int RESPONSE_TIMEOUT_MS = 5_000;
  private static final String OK = "ok";

  private final Path clusterDir;

  /**
   * Creates a client.
   *
   * @param clusterDir the directory that contains {@code supervisor.properties}
   */
  ProcessSupervisorClient(Path clusterDir) {
    this.clusterDir = clusterDir;
  }

  List<SupervisedProcessStatus> fetchStatuses() throws IOException {
    List<SupervisedProcessStatus> statuses = new ArrayList<>();
    for (String line : send("facts -1 0 -1", Duration.ZERO)) {
      statuses.add(SupervisedProcessStatus.parse(line));
    }
    return statuses;
  }

  /**
   * Restarts a node unless its start count has changed. The supervisor completes the restart even
   * if this process exits.
   *
   * @param timeout the time after which the supervisor kills the node
   */
  void restart(int nodeId, Duration timeout, int expectedStartCount) throws IOException {
    send("restart " + nodeId + " " + timeout.toMillis() + " " + expectedStartCount, timeout);
  }

  private List<String> send(String request, Duration timeout) throws IOException {
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(clusterDir.resolve("supervisor.properties"))) {
      properties.load(reader);
    } catch (IOException e) {
      throw new IOException(
          "no supervisor of servers in " + clusterDir + ": has its cluster ended?", e);
    }
    try (Socket socket = new Socket()) {
      int port = Integer.parseInt(properties.getProperty("port", "0"));
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), port), CONNECT_TIMEOUT_MS);
      socket.setSoTimeout(
          (int) Math.min(Integer.MAX_VALUE, timeout.toMillis() + RESPONSE_TIMEOUT_MS));
      String payload = properties.getProperty("token") + "\n" + request + "\n";
      socket.getOutputStream().write(payload.getBytes(StandardCharsets.US_ASCII));
      String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      List<String> lines = response.lines().toList();
      if (lines.isEmpty() || !lines.getFirst().equals(OK)) {
        throw new IOException(
            "the supervisor answered '"
                + (lines.isEmpty() ? "nothing" : lines.getFirst())
                + "' to '"
                + request
                + "'");
      }
      return lines.subList(1, lines.size());
    }
  }
}
