// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.runtime.net.ProxyContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and tracks the server sockets of all virtual clusters, so that they can pass from one
 * process to the next in a take-over.
 *
 * <p>Both processes then refer to the same socket, so it must never be shut down or made blocking.
 * Closing it affects only this process. Netty removes it from the epoll set first, which is
 * necessary because a registration lasts as long as any process has the socket open.
 *
 * <p>Use only on the control thread.
 */
public final class ListeningSockets {

  private static final Logger LOG = LoggerFactory.getLogger(ListeningSockets.class);

  private final Set<Channel> open = ConcurrentHashMap.newKeySet();
  private final Map<InetSocketAddress, FileDescriptor> inherited = new HashMap<>();

  /** Takes ownership of another process's listening sockets, to use them instead of binding. */
  public void inherit(List<FileDescriptor> sockets) {
    for (var socket : sockets) {
      var duplicate = inherited.put(key(new Socket(socket.intValue()).localAddress()), socket);
      if (duplicate != null) {
        close(duplicate);
      }
    }
  }

  /** The kernel reports the IPv4 wildcard address of a dual-stack socket as the IPv6 one. */
  private static InetSocketAddress key(InetSocketAddress address) {
    return address.getAddress().isAnyLocalAddress()
        ? new InetSocketAddress(address.getPort())
        : address;
  }

  /**
   * Adopts the inherited socket for an address, or else binds a new one. It does not accept yet.
   * See {@link ServerBootstrapFactory#create} for the callbacks.
   *
   * @param overlapping the sockets with which the address would conflict, because one is the
   *     wildcard. All have SO_REUSEPORT only during the bind.
   */
  ListeningSocket open(
      ProxyContext proxy,
      InetSocketAddress address,
      List<ListeningSocket> overlapping,
      Consumer<Object> onAccepted,
      Consumer<SocketChannel> childInitializer) {
    var bootstrap = ServerBootstrapFactory.create(proxy, onAccepted, childInitializer);
    var descriptor = inherited.remove(key(address));
    if (descriptor != null) {
      bootstrap.channelFactory(() -> new EpollServerSocketChannel(descriptor.intValue()));
      return track(proxy, bootstrap.register());
    }
    bootstrap.channel(proxy.transport().serverChannelClass());
    if (overlapping.isEmpty()) {
      return track(proxy, bootstrap.bind(address));
    }
    overlapping.forEach(other -> other.countOverlappingBinds(1));
    bootstrap.option(proxy.transport().reusePortOption(), true);
    var socket = track(proxy, bootstrap.bind(address));
    socket.countOverlappingBinds(1);
    socket
        .bindFuture()
        .addListener(
            _ -> {
              socket.countOverlappingBinds(-1);
              overlapping.forEach(other -> other.countOverlappingBinds(-1));
            });
    return socket;
  }

  private ListeningSocket track(ProxyContext proxy, ChannelFuture bind) {
    var channel = bind.channel();
    bind.addListener(
        _ -> {
          if (bind.isSuccess()) {
            open.add(channel);
            channel.closeFuture().addListener(_ -> open.remove(channel));
          }
        });
    return new ListeningSocket(proxy, bind);
  }

  /** Closes the inherited sockets that no virtual cluster has adopted and returns their ports. */
  public List<Integer> closeUnusedInherited() {
    var ports = inherited.keySet().stream().map(InetSocketAddress::getPort).sorted().toList();
    inherited.values().forEach(ListeningSockets::close);
    inherited.clear();
    return ports;
  }

  private static void close(FileDescriptor socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.atDebug().setCause(e).log("Cannot close an inherited socket");
    }
  }

  /** Returns the open sockets, which their channels still own. Requires the epoll transport. */
  public List<FileDescriptor> descriptors() {
    return open.stream().map(channel -> ((EpollServerSocketChannel) channel).fd()).toList();
  }

  /**
   * Closes all sockets. Their listeners stay in place, so a connection that has been accepted but
   * has not sent its SNI host name yet is still served.
   */
  public CompletableFuture<Void> closeAll() {
    return CompletableFuture.allOf(
        open.stream()
            .map(
                channel -> {
                  var closed = new CompletableFuture<Boolean>();
                  channel.close().addListener(_ -> closed.complete(true));
                  return closed;
                })
            .toArray(CompletableFuture<?>[]::new));
  }
}
