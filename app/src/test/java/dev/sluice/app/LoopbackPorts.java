// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/** Finds and occupies loopback ports for tests. */
public final class LoopbackPorts {

  private LoopbackPorts() {}

  /** Returns the first of {@code count} consecutive free ports. */
  public static int consecutive(int count) {
    return FreePorts.allocateRange(count);
  }

  /** Binds the port until the returned socket is closed. */
  public static ServerSocket occupy(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
