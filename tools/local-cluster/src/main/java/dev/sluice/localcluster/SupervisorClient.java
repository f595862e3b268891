// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/** Sends commands to a supervisor. Thread-safe; each request uses its own connection. */
final class SupervisorClient {

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /** Added to the timeout of the request itself. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(20);

  private static final long NO_TIMEOUT_MS = 0;
  private static final int NO_NODE_ID = -1;

  private final SupervisorAddress address;

  SupervisorClient(SupervisorAddress address) {
    this.address = address;
  }

  long pid() {
    return address.pid();
  }

  List<ProcessStatus> statuses() {
    return send(new SupervisorRequest(SupervisorCommand.FACTS, NO_NODE_ID, NO_TIMEOUT_MS)).stream()
        .map(ProcessStatus::parse)
        .toList();
  }

  ProcessStatus send(SupervisorCommand command, int nodeId, Duration timeout) {
    return ProcessStatus.parse(
        send(new SupervisorRequest(command, nodeId, timeout.toMillis())).getFirst());
  }

  void shutdown() {
    send(new SupervisorRequest(SupervisorCommand.END, NO_NODE_ID, NO_TIMEOUT_MS));
  }

  private List<String> send(SupervisorRequest request) {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), address.port()),
          (int) CONNECT_TIMEOUT.toMillis());
      socket.setSoTimeout(
          (int) Math.min(Integer.MAX_VALUE, request.timeoutMs() + RESPONSE_TIMEOUT.toMillis()));
      String payload = address.token() + "\n" + request.serialize() + "\n";
      socket.getOutputStream().write(payload.getBytes(StandardCharsets.US_ASCII));
      String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return parseResponse(request, response.lines().toList());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Request '%s' to the local cluster's supervisor (process %d, port %d) failed. Check that the cluster is still running."
              .formatted(request.serialize(), address.pid(), address.port()),
          e);
    }
  }

  private static List<String> parseResponse(SupervisorRequest request, List<String> response)
      throws IOException {
    if (response.isEmpty() || !response.getFirst().equals(SupervisorServer.OK)) {
      throw new IOException(
          "Unexpected response to '%s': %s"
              .formatted(
                  request.serialize(), response.isEmpty() ? "(empty)" : response.getFirst()));
    }
    return response.subList(1, response.size());
  }
}
