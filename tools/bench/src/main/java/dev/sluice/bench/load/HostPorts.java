package dev.sluice.bench.load;

import java.net.InetSocketAddress;

/** Parses {@code host:port} addresses. */
final class HostPorts {

  private HostPorts() {}

  static InetSocketAddress parse(String text) {
    int colon = text.lastIndexOf(':');
    return new InetSocketAddress(
        text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
  }
}
