// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts between file descriptors and JDK channels, which do not expose theirs. */
final class SocketDescriptors {

  static final int SOL_SOCKET = 1;

  private static final int SO_ACCEPTCONN = 30;
  private static final int SO_DOMAIN = 39;
  private static final Set<Integer> IP_DOMAINS = Set.of(2, 10);
  private static final Logger LOG = LoggerFactory.getLogger(SocketDescriptors.class);

  private SocketDescriptors() {}

  /** Returns a descriptor of this process that listens on the address. Its owner closes it. */
  static FileDescriptor findListener(InetSocketAddress address) throws IOException {
    try (var entries = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (var entry : entries) {
        int fd = Integer.parseInt(entry.getFileName().toString());
        if (listensOn(fd, address)) {
          return new FileDescriptor(fd);
        }
      }
    }
    throw new IOException("Cannot find the socket that listens on " + address);
  }

  private static boolean listensOn(int fd, InetSocketAddress address) {
    try {
      var socket = new Socket(fd);
      if (socket.getIntOpt(SOL_SOCKET, SO_ACCEPTCONN) == 0
          || !IP_DOMAINS.contains(socket.getIntOpt(SOL_SOCKET, SO_DOMAIN))) {
        return false;
      }
      var local = socket.localAddress();
      return local.getPort() == address.getPort() && host(local).equals(host(address));
    } catch (IOException | RuntimeException _) {
      return false; // It is not a socket, or has just been closed.
    }
  }

  /** Returns the IP address, or {@code *} for the wildcard address of either family. */
  static String host(InetSocketAddress address) {
    var ip = address.getAddress();
    return ip.isAnyLocalAddress() ? "*" : ip.getHostAddress().replaceFirst("%.*", "");
  }

  /** Returns a copy that stays valid when the owner closes the original. */
  static FileDescriptor duplicate(FileDescriptor original) throws IOException {
    var copy = new FileDescriptor(Libc.dup(original.intValue()));
    if (!original.isOpen()) {
      close(copy); // The number may have been reused for a client's connection.
      throw new IOException("A listening socket was closed during the take-over");
    }
    return copy;
  }

  /**
   * Returns a non-blocking channel for a copy of a listening socket. The JDK cannot wrap a
   * descriptor, so this opens a channel and replaces its socket. The channel therefore reports a
   * wrong local address; accepted connections report the right one.
   */
  static ServerSocketChannel toChannel(FileDescriptor listener) throws IOException {
    var channel = ServerSocketChannel.open();
    try {
      channel.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      channel.configureBlocking(false);
      var placeholder = findListener((InetSocketAddress) channel.getLocalAddress());
      Libc.dup2(listener.intValue(), placeholder.intValue());
      return channel;
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  static void close(FileDescriptor descriptor) {
    try {
      descriptor.close();
    } catch (IOException e) {
      LOG.atDebug().setCause(e).log("Cannot close a socket");
    }
  }
}
