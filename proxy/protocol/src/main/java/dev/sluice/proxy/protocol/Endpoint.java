// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import java.util.Objects;

/**
 * A host and port.
 *
 * @param host a host name or IP address; IPv6 addresses have no brackets
 * @param port a port from 1 to 65535
 */
public record Endpoint(String host, int port) {

  public Endpoint {
    Objects.requireNonNull(host, "host");
    if (host.isBlank() || port < 1 || port > 65_535) {
      throw new IllegalArgumentException(
          "Invalid address '"
              + host
              + ":"
              + port
              + "': must be HOST:PORT with a port from 1 to 65535");
    }
  }

  @Override
  public String toString() {
    return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
  }
}
