// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import io.netty.channel.socket.DefaultServerSocketChannelConfig;
import io.netty.channel.socket.ServerSocketChannelConfig;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An unbound server channel that runs a task on another thread while auto-read is being disabled.
 */
final class RacingServerChannel extends NioServerSocketChannel {

  private final Config config = new Config(this);
  private @Nullable Runnable racingTask;
  private @Nullable Thread racingThread;

  void onAutoReadDisabled(Runnable task) {
    racingTask = task;
  }

  void awaitRacingTask() throws InterruptedException {
    Objects.requireNonNull(racingThread).join();
  }

  void closeUnregistered() throws IOException {
    javaChannel().close();
  }

  @Override
  public ServerSocketChannelConfig config() {
    return config;
  }

  private java.net.ServerSocket serverSocket() {
    return javaChannel().socket();
  }

  /** Starts the task and waits until it finishes or blocks on a monitor. */
  private void startRacingTask() {
    var thread = Thread.ofPlatform().daemon().start(Objects.requireNonNull(racingTask));
    racingThread = thread;
    while (thread.isAlive() && thread.getState() != Thread.State.BLOCKED) {
      Thread.onSpinWait();
    }
  }

  private static final class Config extends DefaultServerSocketChannelConfig {
    private final RacingServerChannel racingChannel;
    private volatile boolean accepting = true;

    private Config(RacingServerChannel racingChannel) {
      super(racingChannel, racingChannel.serverSocket());
      this.racingChannel = racingChannel;
    }

    @Override
    public boolean isAutoRead() {
      return accepting;
    }

    @Override
    public ServerSocketChannelConfig setAutoRead(boolean autoRead) {
      if (!autoRead) {
        racingChannel.startRacingTask();
      }
      accepting = autoRead;
      return this;
    }
  }
}
