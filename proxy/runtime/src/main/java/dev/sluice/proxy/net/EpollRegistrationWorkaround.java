package dev.sluice.proxy.net;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.util.concurrent.ThreadAwareExecutor;

/**
 * An epoll transport that keeps a socket registered while its interest set is empty.
 *
 * <p>Netty 4.2.13 to 4.2.21 remove such a socket from the epoll set and fail with ENOENT when
 * interest is restored. This breaks any connection whose peer half-closes while reads are paused.
 *
 * <p>The empty set is replaced with EPOLLET alone. Epoll reports a hang-up or an error regardless
 * of the interest set, and Netty ignores both after the end of the input. In level-triggered mode,
 * the event loop would therefore spin until the channel is closed.
 */
final class EpollRegistrationWorkaround implements IoHandlerFactory {

  private final IoHandlerFactory delegate = EpollIoHandler.newFactory();

  @Override
  public IoHandler newHandler(ThreadAwareExecutor executor) {
    return new IoHandlerWrapper(delegate.newHandler(executor));
  }

  @Override
  public boolean isChangingThreadSupported() {
    return delegate.isChangingThreadSupported();
  }

  private record IoHandlerWrapper(IoHandler delegate) implements IoHandler {

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
      return new PersistentRegistration(delegate.register(handle));
    }

    @Override
    public void initialize() {
      delegate.initialize();
    }

    @Override
    public int run(IoHandlerContext context) {
      return delegate.run(context);
    }

    @Override
    public void prepareToDestroy() {
      delegate.prepareToDestroy();
    }

    @Override
    public void destroy() {
      delegate.destroy();
    }

    @Override
    public void wakeup() {
      delegate.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> handleType) {
      return delegate.isCompatible(handleType);
    }
  }

  private record PersistentRegistration(IoRegistration delegate) implements IoRegistration {

    @Override
    public long submit(IoOps ops) {
      return delegate.submit(
          ops instanceof EpollIoOps epollOps && epollOps.value() == 0 ? EpollIoOps.EPOLLET : ops);
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals") // Netty's signature.
    public <T> T attachment() {
      return delegate.attachment();
    }

    @Override
    public boolean isValid() {
      return delegate.isValid();
    }

    @Override
    public boolean cancel() {
      return delegate.cancel();
    }
  }
}
