// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP proxy whose connections a test can close or stall. */
final class FaultInjectingProxy implements AutoCloseable {

  private static final int BUFFER_SIZE = 8_192;

  private final ServerSocket serverSocket;
  private final int targetPort;
  private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
  private final Set<Socket> servers = ConcurrentHashMap.newKeySet();
  private final AtomicInteger acceptedCount = new AtomicInteger();
  private final AtomicInteger epoch = new AtomicInteger();

  FaultInjectingProxy(int targetPort) throws IOException {
    this.targetPort = targetPort;
    this.serverSocket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::accept);
  }

  int port() {
    return serverSocket.getLocalPort();
  }

  int acceptedCount() {
    return acceptedCount.get();
  }

  /**
   * Closes the client side of all current connections without notifying the server. New connections
   * still work.
   */
  void disconnectClients() throws IOException {
    for (Socket client : clients) {
      client.close();
    }
  }

  /** Silently drops all further traffic on current connections. New connections still work. */
  void blackholeConnections() {
    epoch.incrementAndGet();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = serverSocket.accept();
        int connectionEpoch = epoch.get();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), targetPort);
        acceptedCount.incrementAndGet();
        clients.add(client);
        servers.add(server);
        Thread.ofVirtual().start(() -> copy(client, server, connectionEpoch));
        Thread.ofVirtual().start(() -> copy(server, client, connectionEpoch));
      }
    } catch (IOException _) {
      // The proxy was closed.
    }
  }

  private void copy(Socket from, Socket to, int connectionEpoch) {
    byte[] bytes = new byte[BUFFER_SIZE];
    try {
      int read;
      while ((read = from.getInputStream().read(bytes)) >= 0) {
        if (epoch.get() == connectionEpoch) {
          to.getOutputStream().write(bytes, 0, read);
        }
      }
      if (epoch.get() == connectionEpoch) {
        to.shutdownOutput();
      }
    } catch (IOException _) {
      // One of the sockets was closed.
    }
  }

  @Override
  public void close() throws IOException {
    serverSocket.close();
    disconnectClients();
    for (Socket server : servers) {
      server.close();
    }
  }
}
