package dev.sluice.bench.stub;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Reads each request header, discards the body and sends a cached response. Heartbeat responses are
 * delayed by {@link #HEARTBEAT_DELAY_MS}.
 */
final class StubBrokerHandler extends ChannelInboundHandlerAdapter {

  static final int HEARTBEAT_DELAY_MS = 2_000;

  /** The length prefix, API key, version and correlation ID. */
  private static final int HEADER_BYTES = 12;

  private static final int API_KEY_OFFSET = 4;
  private static final int VERSION_OFFSET = 6;
  private static final int CORRELATION_ID_OFFSET = 8;

  private record ApiAndVersion(short key, short version) {}

  private final int port;
  private final Map<ApiAndVersion, ByteBuf> responseCache = new HashMap<>();
  private final ByteBuf header = Unpooled.buffer(HEADER_BYTES, HEADER_BYTES);

  private long remainingBytes;

  StubBrokerHandler(int port) {
    this.port = port;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    var chunk = (ByteBuf) message;
    while (chunk.isReadable()) {
      if (remainingBytes > 0) {
        int skipped = (int) Math.min(remainingBytes, chunk.readableBytes());
        chunk.skipBytes(skipped);
        remainingBytes -= skipped;
        if (remainingBytes == 0) {
          respond(ctx);
        }
      } else {
        header.writeBytes(chunk, Math.min(header.writableBytes(), chunk.readableBytes()));
        if (!header.isWritable()) {
          remainingBytes = (long) header.getInt(0) + StubFrames.LENGTH_BYTES - HEADER_BYTES;
        }
      }
    }
    chunk.release();
  }

  private void respond(ChannelHandlerContext ctx) {
    var api = new ApiAndVersion(header.getShort(API_KEY_OFFSET), header.getShort(VERSION_OFFSET));
    var response =
        responseCache
            .computeIfAbsent(
                api,
                _ ->
                    Unpooled.wrappedBuffer(
                        StubFrames.responseFor(ApiKeys.forId(api.key()), api.version(), port)))
            .copy()
            .setInt(StubFrames.LENGTH_BYTES, header.getInt(CORRELATION_ID_OFFSET));
    header.clear();
    if (api.key() == ApiKeys.HEARTBEAT.id) {
      ctx.executor()
          .schedule(() -> ctx.writeAndFlush(response), HEARTBEAT_DELAY_MS, TimeUnit.MILLISECONDS);
    } else {
      ctx.write(response);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    ctx.flush();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ctx.close();
  }
}
