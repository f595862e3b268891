// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.connection.forward.ReadController.PauseReason;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.ConnectionTimeouts;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.filterchain.FilterException;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.SocketChannels;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Reads responses from a broker. Each chunk is scanned from header to header and forwarded as one
 * slice. {@link ResponseFrameReader} decides which responses are buffered or rewritten.
 */
final class ResponseHandler extends ChannelInboundHandlerAdapter {

  private final ConnectionState state;
  private final ConnectionTimeouts timeouts;
  private final ReadController reads;
  private final BrokerConnection broker;
  private final InFlightRequests inFlight;
  private final ResponseWriter responseWriter;
  private final ResponseFrameReader frameReader;

  /** The end of a chunk that stops within a response header, or within fields that are patched. */
  private @Nullable ByteBuf partialFields;

  private boolean consuming;

  /** Chunks stay here while a response waits for a filter or for memory. */
  private final Deque<ByteBuf> bufferedChunks = new ArrayDeque<>(0);

  private final StreamedBytes bufferedBytes;

  /** Whether EOF arrived while a response was waiting for a filter or for memory. */
  private boolean eofPending;

  ResponseHandler(
      ConnectionState state,
      ConnectionTimeouts timeouts,
      ReadController reads,
      BrokerConnection broker,
      InFlightRequests inFlight,
      ResponseWriter responseWriter,
      ResponseFrameReader frameReader) {
    this.state = state;
    this.timeouts = timeouts;
    this.reads = reads;
    this.broker = broker;
    this.inFlight = inFlight;
    this.responseWriter = responseWriter;
    this.frameReader = frameReader;
    this.bufferedBytes = new StreamedBytes(state);
  }

  void onContextSwitched() {
    frameReader.onContextSwitched();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    var chunk = (ByteBuf) message;
    bufferedChunks.add(chunk);
    if (isBlocked()) {
      bufferedBytes.add(chunk);
      if (bufferedBytes.isOverrun()) {
        state.close(DisconnectCause.OUT_OF_MEMORY, StreamedBytes.OVERRUN);
      }
      return;
    }
    timeouts.recordActivity();
    consumeChunks();
  }

  private boolean isBlocked() {
    return reads.areResponsesBlocked() && !state.isClosing();
  }

  /** Processes the input that was waiting for a filter or for memory. */
  void consumeBuffered() {
    consumeChunks();
    frameReader.onReadComplete();
    responseWriter.flush();
    if (eofPending && !isBlocked() && bufferedChunks.isEmpty()) {
      eofPending = false;
      state.closer().onUpstreamInputClosed();
    }
    reads.updateBrokerReads();
  }

  /** Releases the waiting input, because the connection is closing. */
  void discardBuffered() {
    releaseBufferedChunks();
    if (eofPending) {
      eofPending = false;
      broker.onInputClosed();
    }
  }

  private void consumeChunks() {
    while (!consuming && !bufferedChunks.isEmpty() && !isBlocked()) {
      consumeAndRelease(bufferedChunks.remove());
    }
    bufferedBytes.set(bufferedChunks, null);
  }

  private void consumeAndRelease(ByteBuf chunk) {
    consuming = true;
    try {
      if (!state.isClosing()) {
        if (partialFields != null) {
          completeFields(partialFields, chunk);
        } else {
          consume(chunk);
        }
      }
    } catch (MalformedFrameException e) {
      state.close(DisconnectCause.BAD_RESPONSE, e.getMessage());
    } catch (FilterException e) {
      state.closer().close(DisconnectCause.FILTERED, e.getMessage(), e.getCause());
    } finally {
      consuming = false;
      chunk.release();
    }
    boolean withinBody = frameReader.remainingBytes() > 0;
    timeouts.onResponseBytes(partialFields != null && !withinBody, withinBody);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    frameReader.onReadComplete();
    responseWriter.flush();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (ctx.channel().isWritable()) {
      reads.resume(PauseReason.UPSTREAM_UNWRITABLE);
    } else {
      reads.pause(PauseReason.UPSTREAM_UNWRITABLE);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (SocketChannels.isEndOfInput(event)) {
      eofPending = isBlocked();
      if (!eofPending) {
        state.closer().onUpstreamInputClosed();
      }
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    state.closer().onUpstreamInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {

    if (partialFields != null) {
      partialFields.release();
      partialFields = null;
    }
    releaseBufferedChunks();
    frameReader.release();
  }

  private void releaseBufferedChunks() {
    bufferedChunks.forEach(ByteBuf::release);
    bufferedChunks.clear();
    bufferedBytes.set(0);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
    state.closer().onUpstreamError(SocketChannels.unwrap(failure));
  }

  private void consume(ByteBuf chunk) throws MalformedFrameException {
    int index = chunk.readerIndex();
    int end = chunk.writerIndex();
    int sliceStart = index;
    try {
      while (true) {
        int available = (int) Math.min(frameReader.remainingBytes(), end - index);
        int length = frameReader.patch(chunk, index, available);
        if (length > 0) {
          int unchangedBytes = frameReader.consume(chunk, index, length);
          if (unchangedBytes < length) {
            forward(chunk, sliceStart, index + unchangedBytes);
            sliceStart = index + length;
          }
          index += length;
          if (frameReader.remainingBytes() == 0) {
            frameReader.completeFrame();
          } else {
            frameReader.maybeStartStreaming();
          }
        }
        if (frameReader.remainingBytes() == 0 && inFlight.isNextResponseLocal()) {
          forward(chunk, sliceStart, index);
          sliceStart = index;
          responseWriter.writeLocalResponses();
        }
        if (isBlocked()
            || frameReader.remainingBytes() > 0
            || end - index < ResponseFrameReader.HEADER_BYTES
            || !frameReader.tryReserveMemory(chunk, index)) {
          break;
        }
        if (!frameReader.startFrame(chunk, index)) {
          forward(chunk, sliceStart, index);
          state.close(
              DisconnectCause.BAD_RESPONSE, frameReader.diagnoseInvalidHeader(chunk, index));
          return;
        }
      }
    } catch (MalformedFrameException | FilterException e) {
      forward(chunk, sliceStart, index); // The responses that precede the malformed one are valid.
      throw e;
    }
    forward(chunk, sliceStart, index);
    chunk.readerIndex(index);
    if (isBlocked()) {
      reads.updateBrokerReads();
      requeue(chunk);
    } else if (chunk.isReadable() && !state.isClosing()) {
      partialFields = chunk.alloc().buffer(frameReader.neededBytes()).writeBytes(chunk);
    }
  }

  /** Puts the rest of a chunk ahead of any chunks that were read after it. */
  private void requeue(ByteBuf chunk) {
    if (chunk.isReadable()) {
      bufferedChunks.addFirst(chunk.retain());
    }
  }

  /** Appends the missing bytes to the partial fields, which then become a chunk like any other. */
  private void completeFields(ByteBuf fields, ByteBuf chunk) {
    int missingBytes = frameReader.neededBytes() - fields.readableBytes();
    fields.writeBytes(chunk, Math.min(missingBytes, chunk.readableBytes()));
    if (fields.readableBytes() == frameReader.neededBytes()) {
      partialFields = null;
      requeue(chunk);
      bufferedChunks.addFirst(fields);
    }
  }

  private void forward(ByteBuf chunk, int sliceStart, int sliceEnd) {
    if (sliceEnd > sliceStart) {
      frameReader.forward(chunk.retainedSlice(sliceStart, sliceEnd - sliceStart));
    }
  }
}
