// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.apache.kafka.common.utils.Utils;

/** Detects a closed port, which Kafka's clients retry until their timeout without saying so. */
final class ClosedPortProbe {
  /** Shorter than the kernel's own timeout, which Java also reports as a ConnectException. */
  private static final int TIMEOUT_MS = 1_000;

  private ClosedPortProbe() {}

  /** Returns whether every IP address of {@code host:port} refuses a connection. */
  static boolean isClosed(String address) {
    try {
      for (InetAddress host : InetAddress.getAllByName(Utils.getHost(address))) {
        if (!refuses(new InetSocketAddress(host, Utils.getPort(address)))) {
          return false;
        }
      }
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean refuses(InetSocketAddress address) throws IOException {
    try (var socket = new Socket()) {
      socket.connect(address, TIMEOUT_MS);
      return false;
    } catch (ConnectException _) {
      return true;
    }
  }
}
