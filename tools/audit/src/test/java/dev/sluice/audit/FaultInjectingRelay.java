// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.localcluster.ports.FreePorts;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A relay that injects faults between clients and a single broker. */
final class FaultInjectingRelay implements AutoCloseable {

  private final ServerSocket serverSocket;
  private final InetSocketAddress broker;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicInteger faultCount = new AtomicInteger();
  private volatile Supplier<RelayFault> faultFactory = RelayFault.None::new;

  private FaultInjectingRelay(ServerSocket serverSocket, InetSocketAddress broker) {
    this.serverSocket = serverSocket;
    this.broker = broker;
    Thread.ofVirtual().start(this::accept);
  }

  static FaultInjectingRelay start(String bootstrapServers) {
    String[] parts = bootstrapServers.split(":", 2);
    try {
      return new FaultInjectingRelay(
          new ServerSocket(FreePorts.allocate(), 50, InetAddress.getLoopbackAddress()),
          new InetSocketAddress(parts[0], Integer.parseInt(parts[1])));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String bootstrapServers() {
    return "127.0.0.1:" + serverSocket.getLocalPort();
  }

  /** Sets the fault for new connections. */
  FaultInjectingRelay withFault(Supplier<RelayFault> factory) {
    faultFactory = factory;
    return this;
  }

  /** Returns the number of completed fault injections. */
  int faultCount() {
    return faultCount.get();
  }

  void closeConnections() {
    sockets.forEach(FaultInjectingRelay::close);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = serverSocket.accept();
        Thread.ofVirtual().start(() -> relay(client));
      }
    } catch (IOException e) {
      closeConnections(); // The relay is closed.
    }
  }

  private void relay(Socket client) {
    try (client;
        var upstream = new Socket()) {
      upstream.connect(broker);
      client.setTcpNoDelay(true);
      upstream.setTcpNoDelay(true);
      sockets.add(client);
      sockets.add(upstream);
      var connection = new FaultRelayConnection(client, upstream, serverSocket.getLocalPort());
      Thread responseThread = Thread.ofVirtual().start(() -> relayResponses(connection));
      relayRequests(connection, faultFactory.get());
      upstream.shutdownOutput();
      responseThread.join();
    } catch (IOException | InterruptedException e) {
      // One side disconnected, and both sockets are now closed.
    } finally {
      sockets.remove(client);
    }
  }

  private void relayRequests(FaultRelayConnection connection, RelayFault fault)
      throws IOException, InterruptedException {
    for (byte[] frame = connection.readRequest();
        frame.length > 0;
        frame = connection.readRequest()) {
      if (fault.onRequest(frame, connection)) {
        faultCount.incrementAndGet();
      }
    }
  }

  private static void relayResponses(FaultRelayConnection connection) {
    try {
      connection.relayResponses();
    } catch (IOException e) {
      // The broker disconnected.
    }
    connection.close();
  }

  @Override
  public void close() {
    close(serverSocket);
    closeConnections();
  }

  static void close(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads one frame, or returns an empty array at EOF. */
  static byte[] readFrame(DataInputStream in) throws IOException {
    try {
      byte[] frame = new byte[in.readInt()];
      in.readFully(frame);
      return frame;
    } catch (java.io.EOFException e) {
      return new byte[0];
    }
  }

  static void writeFrame(DataOutputStream out, byte[] frame) throws IOException {
    synchronized (out) {
      out.writeInt(frame.length);
      out.write(frame);
      out.flush();
    }
  }
}
