// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.ports;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;

/**
 * The addresses 127.0.0.2 to 127.0.0.4, which tests use in place of other hosts.
 *
 * <p>Linux treats all of 127.0.0.0/8 as local, but macOS only 127.0.0.1. A test that binds an
 * alias, or connects to one, therefore starts with {@code assumeTrue(LoopbackAliases.exist(),
 * LoopbackAliases.SKIP_REASON)}.
 */
public final class LoopbackAliases {

  public static final String SKIP_REASON =
      "127.0.0.2 to 127.0.0.4 are not local addresses."
          + " On macOS, add each with: sudo ifconfig lo0 alias ADDRESS";

  private static final List<String> ADDRESSES = List.of("127.0.0.2", "127.0.0.3", "127.0.0.4");

  private LoopbackAliases() {}

  public static boolean exist() {
    return ADDRESSES.stream().allMatch(LoopbackAliases::canBind);
  }

  private static boolean canBind(String address) {
    try (var socket = new Socket()) {
      socket.bind(new InetSocketAddress(InetAddress.ofLiteral(address), 0));
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
