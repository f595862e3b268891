// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.net.LimitedRecvByteBufAllocator;
import dev.sluice.proxy.runtime.net.SocketChannels;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the streamed bytes that a client or broker channel holds, and counts them against the
 * memory budget. It is the first handler of the pipeline, so it sees encrypted bytes.
 *
 * <p>As soon as the socket does not accept a flush completely, the channel becomes unwritable,
 * which stops reads from the other side. A peer that stops reading therefore leaves one read in the
 * proxy. While the budget is used up, reads are small, so every connection still makes progress.
 */
final class BackpressureHandler extends ChannelDuplexHandler {

  /** The size of a read while the budget is used up. */
  private static final int SMALL_READ_BYTES = 8 * 1024;

  /** The TLS decoder's buffer holds a read and a partial record, and grows in powers of two. */
  private static final int MAX_TLS_READ_BYTES = 192 * 1024;

  /** Enough for an ordinary request header that spans two reads. */
  private static final int ALWAYS_ALLOWED_BYTES = 1024;

  private static final int WRITABILITY_INDEX = 1;

  private final ConnectionState state;
  private final LongSupplier reservedBytes;
  private final StreamedBytes unwritten;
  private final StreamedBytes undecrypted;

  private boolean awaitingFlush;
  private long unsentBytesLimit;

  /** The TLS decoder's buffer during a read. Not retained. */
  private @Nullable ByteBuf tlsInput;

  private int tlsInputCapacity;

  private BackpressureHandler(ConnectionState state, LongSupplier reservedBytes) {
    this.state = state;
    this.reservedBytes = reservedBytes;
    this.unwritten = new StreamedBytes(state);
    this.undecrypted = new StreamedBytes(state);
  }

  /**
   * Adds the handler to a channel that already has its TLS handler, if any.
   *
   * @param reservedBytes returns the unwritten bytes that reservations already account for
   */
  static void install(SocketChannel channel, ConnectionState state, LongSupplier reservedBytes) {
    var handler = new BackpressureHandler(state, reservedBytes);
    channel.pipeline().addFirst(handler);
    var tls = SocketChannels.sslHandler(channel);
    if (tls != null) {
      tls.setCumulator(
          (allocator, previous, in) ->
              handler.onTlsInput(
                  ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, previous, in)));
    }
    int maxRead = tls == null ? LimitedRecvByteBufAllocator.MAX_READ_BYTES : MAX_TLS_READ_BYTES;
    var budget = state.context().memory();
    LimitedRecvByteBufAllocator allocator = channel.config().getRecvByteBufAllocator();
    allocator.setLimit(() -> budget.isStreamingExhausted() ? SMALL_READ_BYTES : maxRead);
  }

  private ByteBuf onTlsInput(ByteBuf cumulation) {
    tlsInput = cumulation;
    tlsInputCapacity = cumulation.capacity();
    return cumulation;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ctx.fireChannelRead(message);
    if (tlsInput != null) {
      // The decoder keeps its whole buffer if the input ends in a partial record.
      undecrypted.set(tlsInput.refCnt() > 0 && !ctx.isRemoved() ? tlsInputCapacity : 0);
      tlsInput = null;
    }
    checkProcessLimit();
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    ctx.fireChannelReadComplete();
    checkProcessLimit();
  }

  /**
   * Small reads do not bound the sum over many connections, and an unfinished header or TLS record
   * has to be read to its end. Before the JVM fails an allocation of any connection, this fails one
   * that is responsible.
   */
  private void checkProcessLimit() {
    if (state.streamedBytes() > ALWAYS_ALLOWED_BYTES
        && state.context().memory().isEndangeringProcess()) {
      throw new OutOfMemoryError(
          "the virtual cluster's connections hold too many bytes that cannot be forwarded yet");
    }
  }

  @Override
  public void flush(ChannelHandlerContext ctx) throws Exception {
    long limit = state.context().memory().unsentBytesLimit();
    if (limit != unsentBytesLimit && ctx.channel().isActive()) {
      unsentBytesLimit = limit;
      // Only the epoll transport has this option; others ignore it.
      ctx.channel().config().setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, limit);
    }
    ctx.flush();
    var outbound = ctx.channel().unsafe().outboundBuffer();
    if (outbound != null && !outbound.isEmpty() && ctx.channel().isActive()) {
      awaitFlush(ctx, outbound);
    }
  }

  private void awaitFlush(ChannelHandlerContext ctx, ChannelOutboundBuffer outbound)
      throws Exception {
    var counter = new PinnedBytesCounter();
    outbound.forEachFlushedMessage(counter);
    unwritten.set(Math.max(0, counter.total - reservedBytes.getAsLong()));
    if (awaitingFlush) {
      return;
    }
    awaitingFlush = true;
    if (state.context().memory().isStreamingExhausted()) {
      state.metrics().recordLimitReached(LimitType.MAX_MEMORY);
    }
    outbound.setUserDefinedWritability(WRITABILITY_INDEX, false);
    ctx.fireChannelWritabilityChanged(); // Netty's own event could come after another read.
    ctx.writeAndFlush(Unpooled.EMPTY_BUFFER)
        .addListener(
            write -> {
              awaitingFlush = false;
              if (!write.isSuccess()) {
                unwritten.set(0);
              } else if (outbound.isEmpty()) {
                unwritten.set(0);
                outbound.setUserDefinedWritability(WRITABILITY_INDEX, true);
              } else {
                awaitFlush(ctx, outbound);
              }
            });
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    state.context().memory().addSockets(1);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    state.context().memory().addSockets(-1);
    undecrypted.set(0);
  }

  /** Adds up the capacities of queued buffers. Slices of one read count once. */
  private static final class PinnedBytesCounter implements ChannelOutboundBuffer.MessageProcessor {
    private final Set<ByteBuf> counted = Collections.newSetFromMap(new IdentityHashMap<>(4));
    private long total;

    @Override
    public boolean processMessage(Object message) {
      if (message instanceof CompositeByteBuf composite) {
        composite.forEach(this::count);
      } else if (message instanceof ByteBuf buffer) {
        count(buffer);
      }
      return true;
    }

    private void count(ByteBuf buffer) {
      var root = StreamedBytes.root(buffer);
      if (counted.add(root)) {
        total += root.capacity();
      }
    }
  }
}
