package dev.sluice.kubernetes;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP proxy whose connections a test can close or stall. */
final class Relay implements AutoCloseable {

  private static final int PIECE_BYTES = 8_192;

  private final ServerSocket listening;
  private final int port;
  private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
  private final Set<Socket> servers = ConcurrentHashMap.newKeySet();
  private final AtomicInteger accepted = new AtomicInteger();
  private final AtomicInteger silences = new AtomicInteger();

  Relay(int port) throws IOException {
    this.port = port;
    this.listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::accept);
  }

  int port() {
    return listening.getLocalPort();
  }

  int accepted() {
    return accepted.get();
  }

  /**
   * Closes the client side of all current connections without notifying the server. New connections
   * still work.
   */
  void sever() throws IOException {
    for (Socket client : clients) {
      client.close();
    }
  }

  /** Silently drops all further traffic on current connections. New connections still work. */
  void silence() {
    silences.incrementAndGet();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listening.accept();
        int born = silences.get();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
        accepted.incrementAndGet();
        clients.add(client);
        servers.add(server);
        Thread.ofVirtual().start(() -> copy(client, server, born));
        Thread.ofVirtual().start(() -> copy(server, client, born));
      }
    } catch (IOException _) {
      // The proxy was closed.
    }
  }

  private void copy(Socket from, Socket to, int born) {
    byte[] bytes = new byte[PIECE_BYTES];
    try {
      int read;
      while ((read = from.getInputStream().read(bytes)) >= 0) {
        if (silences.get() == born) {
          to.getOutputStream().write(bytes, 0, read);
        }
      }
      if (silences.get() == born) {
        to.shutdownOutput();
      }
    } catch (IOException _) {
      // One of the sockets was closed.
    }
  }

  @Override
  public void close() throws IOException {
    listening.close();
    sever();
    for (Socket server : servers) {
      server.close();
    }
  }
}
