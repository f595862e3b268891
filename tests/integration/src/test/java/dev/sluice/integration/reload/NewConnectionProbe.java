// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.proxy.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.message.ApiVersionsRequestData;

/** Repeatedly connects to an endpoint, completes an ApiVersions request and disconnects. */
final class NewConnectionProbe implements AutoCloseable {

  private static final long PERIOD_NANOS = Duration.ofMillis(50).toNanos();

  private final Endpoint endpoint;
  private final Thread thread;
  private final AtomicBoolean stopped = new AtomicBoolean();
  private final AtomicInteger successes = new AtomicInteger();
  private final List<String> failures = new CopyOnWriteArrayList<>();

  NewConnectionProbe(Endpoint endpoint) {
    this.endpoint = endpoint;
    this.thread = Thread.ofPlatform().name("arrivals").start(this::run);
  }

  private void run() {
    while (!stopped.get()) {
      probe();
      LockSupport.parkNanos(PERIOD_NANOS);
    }
  }

  private void probe() {
    long startNanos = System.nanoTime();
    try (var client = new RawKafkaClient(endpoint)) {
      var _ = client.sendAndReceive(new ApiVersionsRequestData(), (short) 0);
      successes.incrementAndGet();
    } catch (EOFException e) {
      // A drain closes a new connection that stays silent, as that of a stalled probe does.
      if (System.nanoTime() - startNanos < QuiesceLimits.HANDSHAKE_IDLE_TIMEOUT.toNanos()) {
        failures.add(e.toString());
      }
    } catch (IOException e) {
      failures.add(e.toString());
    }
  }

  /** Stops probing and asserts that every attempt received a response. */
  void stopAndVerify() throws InterruptedException {
    stopped.set(true);
    thread.join();
    assertThat(failures).as("new connections to %s", endpoint).isEmpty();
    assertThat(successes.get()).isPositive();
  }

  /** Stops probing without waiting for the current attempt. */
  @Override
  public void close() {
    stopped.set(true);
  }
}
