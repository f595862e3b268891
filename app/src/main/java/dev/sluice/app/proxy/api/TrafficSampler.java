package dev.sluice.app.proxy.api;

import dev.sluice.proxy.Proxy;

/**
 * Reads the proxy's traffic meters into a {@link TrafficHistory} periodically, on its own thread.
 */
final class TrafficSampler implements AutoCloseable {
  private final Proxy proxy;
  private final TrafficHistory history = new TrafficHistory();
  private final Thread thread;

  TrafficSampler(Proxy proxy) {
    this.proxy = proxy;
    thread = Thread.ofVirtual().name("traffic-sampler").unstarted(this::sampleLoop);
  }

  TrafficHistory history() {
    return history;
  }

  void start() {
    sample();
    thread.start();
  }

  private void sampleLoop() {
    try {
      while (true) {
        Thread.sleep(TrafficHistory.INTERVAL);
        sample();
      }
    } catch (InterruptedException _) {
      // Interrupted by close().
    }
  }

  synchronized void sample() {
    history.record(proxy.traffic(), System.currentTimeMillis(), System.nanoTime());
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
