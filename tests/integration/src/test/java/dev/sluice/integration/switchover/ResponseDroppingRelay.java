package dev.sluice.integration.switchover;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A TCP relay for a range of ports that can deliver requests and lose their responses. */
final class ResponseDroppingRelay implements AutoCloseable {

  /** Which connections lose their responses. */
  enum Victims {
    NONE,
    /** Those that send a Produce request in plaintext. */
    PRODUCERS,
    ALL
  }

  private final List<ServerSocket> listeners = new ArrayList<>();
  private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
  private final Set<Socket> muted = ConcurrentHashMap.newKeySet();
  private volatile String host;
  private volatile Victims victims = Victims.NONE;

  ResponseDroppingRelay(int firstPort, int ports, String host, int firstServerPort)
      throws IOException {
    this.host = host;
    for (int i = 0; i < ports; i++) {
      var listener = new ServerSocket(firstPort + i, 200, InetAddress.getLoopbackAddress());
      int serverPort = firstServerPort + i;
      listeners.add(listener);
      Thread.ofVirtual().start(() -> accept(listener, serverPort));
    }
  }

  void dropResponses(Victims selected) {
    victims = selected;
  }

  /** Closes the connections that have lost responses, and relays new ones to a host. */
  void heal(String nextHost) throws IOException {
    host = nextHost;
    victims = Victims.NONE;
    for (var client : muted) {
      client.close();
    }
  }

  private void accept(ServerSocket listener, int serverPort) {
    try {
      while (true) {
        var client = listener.accept();
        Thread.ofVirtual().start(() -> relay(client, serverPort));
      }
    } catch (IOException _) {
      // The relay is closed.
    }
  }

  private void relay(Socket client, int serverPort) {
    clients.add(client);
    try (client;
        var server = new Socket(host, serverPort)) {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      Thread.ofVirtual().start(() -> relayResponses(server, client));
      var buffer = new byte[64 << 10];
      for (int size = client.getInputStream().read(buffer);
          size >= 0;
          size = client.getInputStream().read(buffer)) {
        // A read that starts with a frame's length and API key 0 is as good as parsing here.
        boolean produce = size > 5 && buffer[0] == 0 && buffer[4] == 0 && buffer[5] == 0;
        if (victims == Victims.ALL || (victims == Victims.PRODUCERS && produce)) {
          muted.add(client);
        }
        server.getOutputStream().write(buffer, 0, size);
      }
    } catch (IOException _) {
      // Either side has disconnected.
    } finally {
      clients.remove(client);
      muted.remove(client);
    }
  }

  private void relayResponses(Socket server, Socket client) {
    try (client) {
      var buffer = new byte[64 << 10];
      for (int size = server.getInputStream().read(buffer);
          size >= 0;
          size = server.getInputStream().read(buffer)) {
        if (!muted.contains(client)) {
          client.getOutputStream().write(buffer, 0, size);
        }
      }
    } catch (IOException _) {
      // Either side has disconnected.
    }
  }

  @Override
  public void close() throws IOException {
    for (var listener : listeners) {
      listener.close();
    }
    for (var client : clients) {
      client.close();
    }
  }
}
