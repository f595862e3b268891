// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/**
 * Names the Unix domain socket on which a proxy waits for a take-over.
 *
 * <p>The name is in Linux's abstract namespace, so it needs no directory and disappears with the
 * process. It starts with the management address, which identifies the proxy. Any user can bind any
 * abstract name, so it ends in a random part that nobody can occupy in advance, and a name proves
 * nothing about its owner.
 */
final class TakeOverAddress {

  private static final String LISTENING_FLAGS = " 00010000 ";

  private TakeOverAddress() {}

  static DomainSocketAddress create(InetSocketAddress management) {
    return new DomainSocketAddress("\0" + prefix(management) + UUID.randomUUID());
  }

  /** Returns the listening sockets that claim to belong to the proxy. */
  static List<DomainSocketAddress> find(InetSocketAddress management) throws IOException {
    var marker = " @" + prefix(management);
    try (var lines = Files.lines(Path.of("/proc/net/unix"), StandardCharsets.ISO_8859_1)) {
      return lines
          .filter(line -> line.contains(LISTENING_FLAGS) && line.contains(marker))
          .map(line -> new DomainSocketAddress("\0" + line.substring(line.indexOf(marker) + 2)))
          .toList();
    }
  }

  private static String prefix(InetSocketAddress management) {
    return "sluice/" + SocketDescriptors.host(management) + ":" + management.getPort() + "/";
  }
}
