// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.Executor;

/**
 * Runs the cryptography of clients' logins on a fraction of the CPUs. Virtual clusters take turns,
 * and so do the addresses within each, so a flood delays mainly its own logins.
 *
 * <p>A connection has at most one task, which is dropped when it closes. The limits on connections
 * therefore bound the queue. Thread-safe.
 */
public final class LoginScheduler {

  /** The place of one connection in the queue. */
  public final class Ticket implements Executor {
    private final String virtualCluster;
    private final InetAddress address;
    private boolean cancelled;

    private Ticket(String virtualCluster, InetAddress address) {
      this.virtualCluster = virtualCluster;
      this.address = address;
    }

    /** Queues a task. The previous one must have started. */
    @Override
    public void execute(Runnable task) {
      synchronized (LoginScheduler.this) {
        if (!cancelled) {
          waiting
              .computeIfAbsent(virtualCluster, _ -> new LinkedHashMap<>())
              .computeIfAbsent(address, _ -> new LinkedHashMap<>())
              .put(this, task);
          startNext();
        }
      }
    }

    /** Drops the waiting task, and any later one. */
    public void cancel() {
      synchronized (LoginScheduler.this) {
        cancelled = true;
        remove(this);
      }
    }
  }

  private final SequencedMap<String, SequencedMap<InetAddress, SequencedMap<Ticket, Runnable>>>
      waiting = new LinkedHashMap<>();
  private final Executor threads;
  private int freeThreads;

  /** Creates a scheduler for a quarter of the CPUs, and at least one. */
  public LoginScheduler() {
    // A new thread for each task lets TLS handshakes and broker logins use the carrier in between.
    this(
        Math.max(1, Runtime.getRuntime().availableProcessors() / 4),
        task -> Thread.ofVirtual().name("client-login").start(task));
  }

  LoginScheduler(int maxThreads, Executor threads) {
    this.freeThreads = maxThreads;
    this.threads = threads;
  }

  public Ticket newTicket(String virtualCluster, InetAddress address) {
    return new Ticket(virtualCluster, address);
  }

  private void startNext() {
    if (freeThreads == 0 || waiting.isEmpty()) {
      return;
    }
    var next = rotate(rotate(waiting)).firstEntry();
    remove(next.getKey());
    freeThreads--;
    threads.execute(
        () -> {
          try {
            next.getValue().run();
          } finally {
            onTaskEnded();
          }
        });
  }

  private synchronized void onTaskEnded() {
    freeThreads++;
    startNext();
  }

  /** Returns the first value, and moves it to the end. */
  private static <K, V> V rotate(SequencedMap<K, V> map) {
    var first = map.firstEntry();
    map.putLast(first.getKey(), first.getValue());
    return first.getValue();
  }

  private void remove(Ticket ticket) {
    waiting.computeIfPresent(
        ticket.virtualCluster,
        (_, addresses) -> {
          addresses.computeIfPresent(
              ticket.address,
              (_, tasks) -> {
                tasks.remove(ticket);
                return tasks.isEmpty() ? null : tasks;
              });
          return addresses.isEmpty() ? null : addresses;
        });
  }
}
