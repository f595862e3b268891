package dev.sluice.bench.stub;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Reads each request header and sends a cached response. Only Metadata requests are decoded.
 * Heartbeat responses are delayed by {@link #HEARTBEAT_DELAY_MS}.
 */
final class StubBrokerHandler extends ChannelInboundHandlerAdapter {

  static final int HEARTBEAT_DELAY_MS = 2_000;

  /** The length prefix, API key, version and correlation ID. */
  private static final int HEADER_BYTES = 12;

  private static final int API_KEY_OFFSET = 4;
  private static final int VERSION_OFFSET = 6;
  private static final int CORRELATION_ID_OFFSET = 8;

  private static final int MAX_METADATA_REQUEST_BYTES = 64 << 10;

  private record ResponseKey(int port, short api, short version, boolean allTopics) {}

  /** Shared by all connections, which run on one event loop. */
  private static final Map<ResponseKey, ByteBuf> RESPONSES = new HashMap<>();

  private final int port;
  private final ByteBuf header = Unpooled.buffer(HEADER_BYTES, HEADER_BYTES);
  private final ByteBuf metadataBody = Unpooled.buffer(0, MAX_METADATA_REQUEST_BYTES);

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
        if (header.getShort(API_KEY_OFFSET) == ApiKeys.METADATA.id) {
          metadataBody.writeBytes(chunk, skipped);
        } else {
          chunk.skipBytes(skipped);
        }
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
    short api = header.getShort(API_KEY_OFFSET);
    boolean allTopics = api == ApiKeys.METADATA.id && requestsAllTopics();
    var cached =
        RESPONSES.computeIfAbsent(
            new ResponseKey(port, api, header.getShort(VERSION_OFFSET), allTopics),
            key ->
                Unpooled.wrappedBuffer(
                    StubFrames.responseFor(ApiKeys.forId(api), key.version(), port, allTopics)));
    var response =
        ctx.alloc()
            .buffer(cached.readableBytes())
            .writeBytes(cached.duplicate())
            .setInt(StubFrames.LENGTH_BYTES, header.getInt(CORRELATION_ID_OFFSET));
    header.clear();
    if (api == ApiKeys.HEARTBEAT.id) {
      ctx.executor()
          .schedule(() -> ctx.writeAndFlush(response), HEARTBEAT_DELAY_MS, TimeUnit.MILLISECONDS);
    } else {
      ctx.write(response);
    }
  }

  private boolean requestsAllTopics() {
    var frame =
        Unpooled.copiedBuffer(header, metadataBody).skipBytes(StubFrames.LENGTH_BYTES).nioBuffer();
    metadataBody.clear();
    short version = RequestHeader.parse(frame).apiVersion();
    return new MetadataRequestData(new ByteBufferAccessor(frame), version).topics() == null;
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
