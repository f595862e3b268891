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
final class Supervisor {

  private static final int CONNECT_MILLIS = 2_000;
  private static final int ANSWER_MILLIS = 5_000;
  private static final String OK = "ok";

  private final Path folder;

  /**
   * Creates a client.
   *
   * @param folder the directory that contains {@code supervisor.properties}
   */
  Supervisor(Path folder) {
    this.folder = folder;
  }

  List<SupervisorAnswer> facts() throws IOException {
    List<SupervisorAnswer> answers = new ArrayList<>();
    for (String line : ask("facts -1 0 -1", Duration.ZERO)) {
      answers.add(SupervisorAnswer.parse(line));
    }
    return answers;
  }

  /**
   * Restarts a node unless its start count has changed. The supervisor completes the restart even
   * if this process exits.
   *
   * @param limit the time after which the supervisor kills the node
   */
  void restart(int server, Duration limit, int ifStarts) throws IOException {
    ask("restart " + server + " " + limit.toMillis() + " " + ifStarts, limit);
  }

  private List<String> ask(String request, Duration limit) throws IOException {
    Properties address = new Properties();
    try (Reader reader = Files.newBufferedReader(folder.resolve("supervisor.properties"))) {
      address.load(reader);
    } catch (IOException e) {
      throw new IOException(
          "no supervisor of servers in " + folder + ": has its cluster ended?", e);
    }
    try (Socket socket = new Socket()) {
      int port = Integer.parseInt(address.getProperty("port", "0"));
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), CONNECT_MILLIS);
      socket.setSoTimeout((int) Math.min(Integer.MAX_VALUE, limit.toMillis() + ANSWER_MILLIS));
      String asked = address.getProperty("token") + "\n" + request + "\n";
      socket.getOutputStream().write(asked.getBytes(StandardCharsets.US_ASCII));
      String said = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      List<String> lines = said.lines().toList();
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
