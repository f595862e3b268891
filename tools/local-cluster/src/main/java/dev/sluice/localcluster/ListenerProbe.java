package dev.sluice.localcluster;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;

/**
 * Checks that a listener processes requests by sending ApiVersions v0. Uses a plain socket, because
 * a Kafka client would log a warning for every failed attempt.
 *
 * @see <a href="https://kafka.apache.org/protocol">Kafka protocol guide</a>
 */
final class ListenerProbe {

  private static final int CONNECT_TIMEOUT_MS = (int) Duration.ofSeconds(1).toMillis();
  private static final int RESPONSE_TIMEOUT_MS = (int) Duration.ofMillis(500).toMillis();
  private static final short API_VERSIONS = 18;
  private static final short VERSION = 0;
  private static final short NO_CLIENT_ID = -1;
  private static final int CORRELATION_ID = 1;
  private static final int REQUEST_BYTES = 10;

  private ListenerProbe() {}

  /** Returns whether the listener at {@code host:port} responds. */
  static boolean isResponding(String address) {
    int colon = address.lastIndexOf(':');
    var socketAddress =
        new InetSocketAddress(
            address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    try (Socket socket = new Socket()) {
      socket.connect(socketAddress, CONNECT_TIMEOUT_MS);
      socket.setSoTimeout(RESPONSE_TIMEOUT_MS);
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(REQUEST_BYTES);
      out.writeShort(API_VERSIONS);
      out.writeShort(VERSION);
      out.writeInt(CORRELATION_ID);
      out.writeShort(NO_CLIENT_ID);
      out.flush();
      DataInputStream in = new DataInputStream(socket.getInputStream());
      return in.readInt() > 0 && in.readInt() == CORRELATION_ID;
    } catch (IOException _) {
      return false;
    }
  }
}
