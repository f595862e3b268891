// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client;

import java.time.Duration;

/** A daemon thread that runs one client until it is stopped. */
public final class ClientThread {

  /** The thread is interrupted and abandoned after this time. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(40);

  private final Thread thread;
  private volatile boolean stopping;

  public ClientThread(String name, Runnable task) {
    thread = Thread.ofPlatform().daemon().name(name).unstarted(task);
  }

  public void start() {
    thread.start();
  }

  public boolean isRunning() {
    return !stopping;
  }

  /** Signals the task to stop and waits for it, with a timeout. */
  public void stop() throws InterruptedException {
    stopping = true;
    thread.join(STOP_TIMEOUT);
    if (thread.isAlive()) {
      thread.interrupt();
    }
  }

  /** Like {@link #stop}, but first interrupts a task that may be waiting for acknowledgements. */
  public void abort() throws InterruptedException {
    stopping = true;
    thread.setUncaughtExceptionHandler((_, _) -> {});
    thread.interrupt();
    stop();
  }
}
