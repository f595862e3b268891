// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

/**
 * Accepts supervisor requests on loopback.
 *
 * <p>Each connection carries a token line and a request line. The response is {@code ok} or {@code
 * failed REASON}, followed by the result lines and EOF. A connection with an invalid token is
 * closed without a response.
 */
final class SupervisorServer implements AutoCloseable {

  static final String OK = "ok";
  static final String FAILED = "failed ";

  private static final int MAX_CONNECTIONS = 64;
  private static final int MAX_LINE_BYTES = 256;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /** Executes a request and returns the result lines. */
  @FunctionalInterface
  interface RequestProcessor {
    List<String> process(SupervisorRequest request) throws IOException, InterruptedException;
  }

  private final ServerSocket socket;
  private final String token;
  private final RequestProcessor processor;
  private final Semaphore connectionPermits = new Semaphore(MAX_CONNECTIONS);

  SupervisorServer(String token, RequestProcessor processor) throws IOException {
    this.socket = new ServerSocket(0, MAX_CONNECTIONS, InetAddress.getLoopbackAddress());
    this.token = token;
    this.processor = processor;
  }

  SupervisorAddress address() {
    return new SupervisorAddress(socket.getLocalPort(), token, ProcessHandle.current().pid());
  }

  /** Serves until closed. */
  void serve() throws IOException {
    while (!socket.isClosed()) {
      try {
        Socket connection = socket.accept();
        if (connectionPermits.tryAcquire()) {
          Thread.ofPlatform().daemon().name("request").start(() -> handleConnection(connection));
        } else {
          connection.close();
        }
      } catch (SocketException e) {
        if (!socket.isClosed()) {
          throw e;
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  private void handleConnection(Socket connection) {
    try (connection) {
      connection.setSoTimeout((int) REQUEST_TIMEOUT.toMillis());
      InputStream in = new BufferedInputStream(connection.getInputStream());
      if (isValidToken(readLine(in))) {
        String response = String.join("\n", handleRequest(readLine(in))) + "\n";
        connection.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      System.err.println("Failed to handle a request: " + e.getMessage());
    } finally {
      connectionPermits.release();
    }
  }

  private List<String> handleRequest(String line) {
    try {
      List<String> lines = processor.process(SupervisorRequest.parse(line));
      return Stream.concat(Stream.of(OK), lines.stream()).toList();
    } catch (IOException | RuntimeException e) {
      return List.of(FAILED + String.valueOf(e.getMessage()).replace('\n', ' '));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return List.of(FAILED + "interrupted");
    }
  }

  private boolean isValidToken(String candidate) {
    return MessageDigest.isEqual(
        candidate.getBytes(StandardCharsets.UTF_8), token.getBytes(StandardCharsets.UTF_8));
  }

  private static String readLine(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int b = in.read(); b >= 0 && b != '\n'; b = in.read()) {
      if (line.length() == MAX_LINE_BYTES) {
        throw new IOException("Request line exceeds %d bytes".formatted(MAX_LINE_BYTES));
      }
      line.append((char) b);
    }
    return line.toString();
  }
}
