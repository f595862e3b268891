// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import dev.sluice.proxy.runtime.memory.SetupPool;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.SocketChannel;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Charges a client connection to the {@link SetupPool} from its accept until it has authenticated,
 * and then removes itself.
 *
 * <p>Each read is charged before any other handler sees it, and stays charged. That covers whatever
 * is kept of it, such as a PROXY header, a TLS handshake or a SASL exchange, without knowing the
 * state that the connection is in. Use only on the channel's event loop.
 */
public final class SetupMemoryHandler extends ChannelDuplexHandler {

  /** The reason to log for an eviction. */
  public static final String EVICTED =
      "connections that have not authenticated have used up their memory. If they are legitimate, raise -Xmx";

  /** The objects of a client and a broker channel, rounded up. */
  private static final int CONNECTION_BYTES = 8 * 1024;

  /** A TLS engine during its handshake, or the buffer in which a ClientHello is put together. */
  public static final int TLS_BYTES = 32 * 1024;

  /** Buffers grow by doubling. */
  private static final int BYTES_PER_INPUT_BYTE = 2;

  /**
   * Input up to this fraction of the fixed cost is free, so that ordinary logins weigh the same.
   */
  private static final int FREE_INPUT_DIVISOR = 8;

  private final SocketChannel channel;
  private final SetupPool.Claim claim;
  private Object owner;
  private InetAddress address;
  private long fixedBytes = CONNECTION_BYTES;
  private long inputBytes;
  private Runnable onEvicted = () -> {};
  private boolean releasedByOwner;

  private SetupMemoryHandler(SocketChannel channel, SetupPool pool) {
    this.channel = channel;
    this.owner = channel.parent();
    this.address = AcceptedConnection.remoteAddressOf(channel).getAddress();
    this.claim = pool.newClaim(owner, address, () -> channel.eventLoop().execute(this::evict));
  }

  /** Starts charging an accepted channel that has no other handlers. */
  public static void install(SocketChannel channel, SetupPool pool) {
    var handler = new SetupMemoryHandler(channel, pool);
    channel.pipeline().addFirst(handler);
    handler.claim.resize(handler.bytes());
  }

  /** Returns the handler of a channel, or null if the channel has closed or completed its setup. */
  public static @Nullable SetupMemoryHandler of(SocketChannel channel) {
    return channel.pipeline().get(SetupMemoryHandler.class);
  }

  /**
   * Updates the cost for a new stage of the setup.
   *
   * @param onEvicted reports an eviction, after which the channel is force-closed
   */
  public void onStage(int tlsEngines, Runnable onEvicted) {
    this.onEvicted = onEvicted;
    fixedBytes = CONNECTION_BYTES + (long) tlsEngines * TLS_BYTES;
    claim.resize(bytes());
  }

  /**
   * Charges a virtual cluster, which must call {@link #release}, because input can outlive the
   * channel.
   */
  public void transferTo(Object virtualCluster) {
    owner = virtualCluster;
    releasedByOwner = true;
    claim.renew(owner, address);
  }

  public void setAddress(InetAddress clientAddress) {
    address = clientAddress;
    claim.renew(owner, address);
  }

  /** Ends the setup, and returns false if the connection was evicted first. */
  public boolean tryComplete() {
    boolean completed = claim.tryComplete();
    if (completed && of(channel) != null) {
      channel.pipeline().remove(this);
    }
    return completed;
  }

  public void release() {
    claim.release();
  }

  private long bytes() {
    return fixedBytes
        + BYTES_PER_INPUT_BYTE * Math.max(0, inputBytes - fixedBytes / FREE_INPUT_DIVISOR);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    var read = (ByteBuf) message;
    ByteBuf copy;
    try {
      inputBytes += read.readableBytes();
      claim.grow(bytes());
      if (claim.isEvicted()) {
        return;
      }
      // Otherwise, a single byte could keep the whole read buffer allocated.
      copy = ctx.alloc().ioBuffer(read.readableBytes()).writeBytes(read);
    } finally {
      read.release();
    }
    ctx.fireChannelRead(copy);
  }

  /** A client that has just got an answer is evicted last, so that logins finish in a storm. */
  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes && bytes.isReadable()) {
      claim.renew(owner, address);
    }
    ctx.write(message, promise);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (!releasedByOwner) {
      release();
    }
  }

  private void evict() {
    try {
      onEvicted.run();
    } finally {
      SocketChannels.forceClose(channel);
    }
  }
}
