package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.http.EventStream.Event;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EventStreamTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Blocks on the first event until the writer is interrupted. */
  private static final class BlockingClient implements EventStream.Client {
    private final List<Event> received = new CopyOnWriteArrayList<>();
    private final CountDownLatch firstEventReceived = new CountDownLatch(1);
    private final CountDownLatch neverReleased = new CountDownLatch(1);

    @Override
    public boolean isDisconnected() {
      return false;
    }

    @Override
    public void send(Event event) {
      received.add(event);
      firstEventReceived.countDown();
      try {
        neverReleased.await();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void sendHeartbeat() {}
  }

  @Test
  void shouldDropSlowClientWithoutBlockingPublisher() throws InterruptedException {
    var client = new BlockingClient();
    var stream = new EventStream(client);
    var writer = Thread.ofVirtual().start(stream::writeUntilClosed);
    stream.offer(new Event(0, "update", ""));
    assertThat(client.firstEventReceived.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    for (int i = 1; i <= EventStream.QUEUE_CAPACITY; i++) {
      stream.offer(new Event(i, "update", ""));
    }
    assertThat(writer.isAlive())
        .as("the client stays connected until the queue overflows")
        .isTrue();
    stream.offer(new Event(EventStream.QUEUE_CAPACITY + 1, "update", ""));

    assertThat(writer.join(TIMEOUT)).isTrue();
    assertThat(client.received).hasSize(1);
  }

  @Test
  void shouldStopIdleWriterOnClose() throws InterruptedException {
    var stream = new EventStream(new BlockingClient());
    var writer = Thread.ofVirtual().start(stream::writeUntilClosed);

    stream.close();

    assertThat(writer.join(TIMEOUT)).isTrue();
  }
}
