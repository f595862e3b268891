// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Forwards the connections to a free loopback port, as a tunnel or a load balancer does. */
public final class TcpRelay implements AutoCloseable {
  private final ServerSocket serverSocket;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final Thread acceptor;
  private volatile Endpoint target;

  public TcpRelay(Endpoint target) throws IOException {
    this.target = target;
    this.serverSocket =
        new ServerSocket(FreePorts.allocate(), 100, InetAddress.getLoopbackAddress());
    this.acceptor = Thread.ofPlatform().daemon().name("tcp-relay").start(this::accept);
  }

  public Endpoint endpoint() {
    return new Endpoint("127.0.0.1", serverSocket.getLocalPort());
  }

  /** Sends later connections to another address. */
  public void setTarget(Endpoint target) {
    this.target = target;
  }

  public boolean hasConnections() {
    return !sockets.isEmpty();
  }

  private void accept() {
    while (true) {
      try {
        var client = serverSocket.accept();
        sockets.add(client);
        Thread.ofVirtual().start(() -> relay(client));
      } catch (IOException _) {
        return; // The server socket was closed.
      }
    }
  }

  private void relay(Socket client) {
    var address = target;
    try (client;
        var server = new Socket(address.host(), address.port())) {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      var responses = Thread.ofVirtual().start(() -> copy(server, client));
      copy(client, server);
      responses.join();
    } catch (IOException | InterruptedException _) {
      // The client sees its connection close.
    } finally {
      sockets.remove(client);
    }
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException _) {
      closeQuietly(from);
      closeQuietly(to);
    }
  }

  private static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException _) {
      // Nothing else can be done with the socket.
    }
  }

  @Override
  public void close() throws IOException {
    serverSocket.close();
    try {
      acceptor.join();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    sockets.forEach(TcpRelay::closeQuietly);
  }
}
