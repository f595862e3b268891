package dev.sluice.audit;

import java.time.Duration;

/** A daemon thread that runs one client until it is stopped. */
final class ClientThread {

  /** The thread is interrupted and abandoned after this time. */
  private static final Duration LEAVE_LIMIT = Duration.ofSeconds(40);

  private final Thread thread;
  private volatile boolean ending;

  ClientThread(String name, Runnable work) {
    thread = Thread.ofPlatform().daemon().name(name).unstarted(work);
  }

  void start() {
    thread.start();
  }

  boolean goesOn() {
    return !ending;
  }

  /** Signals the task to stop and waits for it, with a timeout. */
  void end() throws InterruptedException {
    ending = true;
    thread.join(LEAVE_LIMIT);
    if (thread.isAlive()) {
      thread.interrupt();
    }
  }
}
