// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.internal.tcnative.SSL;
import io.netty.util.ReferenceCountUtil;

/**
 * Ends the output of a TLS connection and leaves its input open.
 *
 * <p>After {@link SslHandler#closeOutbound}, Netty's BoringSSL engine reports every read as the end
 * of the input, can hold back decrypted bytes, and reads although the channel is paused. This class
 * therefore has BoringSSL send close_notify without telling the engine.
 */
final class CloseNotifyWriter {

  private CloseNotifyWriter() {}

  /**
   * Sends close_notify. Call on the event loop after all writes have completed; later writes fail.
   *
   * @param context the context of an {@link SslHandler}
   */
  static ChannelFuture write(ChannelHandlerContext context) {
    var handler = (SslHandler) context.handler();
    if (!(handler.engine() instanceof ReferenceCountedOpenSslEngine engine)
        || !handler.handshakeFuture().isSuccess()
        || !queueCloseNotify(engine)) {
      return handler.closeOutbound();
    }
    var written = context.channel().writeAndFlush(Unpooled.EMPTY_BUFFER);
    if (!context.isRemoved()) {
      context.pipeline().addAfter(context.name(), null, new RejectWritesHandler());
    }
    return written;
  }

  private static boolean queueCloseNotify(ReferenceCountedOpenSslEngine engine) {
    synchronized (engine) { // The engine frees the pointer only with this lock.
      boolean queued = !engine.isOutboundDone() && SSL.shutdownSSL(engine.sslPointer()) >= 0;
      SSL.clearError();
      return queued;
    }
  }

  /** BoringSSL would treat a write as a fatal error and discard the remaining input. */
  private static final class RejectWritesHandler extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      ReferenceCountUtil.release(message);
      promise.tryFailure(new SslClosedEngineException("close_notify has been sent"));
    }
  }
}
