// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.condition.OS;

/**
 * A server on which connection attempts hang. Its backlog is full, so the kernel drops further SYN
 * packets.
 */
public final class BlackholeServer implements AutoCloseable {

  private static final int CONNECT_TIMEOUT_MS = 200;

  private final ServerSocket serverSocket;
  private final List<Socket> backlog = new ArrayList<>();

  public BlackholeServer() throws IOException {
    assumeTrue(OS.LINUX.isCurrentOs(), "other systems may reset connections to a full backlog");
    serverSocket = new ServerSocket(FreePorts.allocate(), 1, InetAddress.getLoopbackAddress());
    boolean hasRoom = true;
    while (hasRoom) {
      hasRoom = tryConnect();
    }
  }

  private boolean tryConnect() throws IOException {
    var socket = new Socket();
    backlog.add(socket);
    try {
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), serverSocket.getLocalPort()),
          CONNECT_TIMEOUT_MS);
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    }
  }

  public Endpoint endpoint() {
    return new Endpoint("127.0.0.1", serverSocket.getLocalPort());
  }

  @Override
  public void close() throws IOException {
    for (var socket : backlog) {
      socket.close();
    }
    serverSocket.close();
  }
}
