package dev.sluice.app.management;

import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded queue of server-sent events for one client, written by that client's request thread.
 */
final class EventStream {

  /** A client that falls further behind is disconnected. */
  static final int MAX_WAITING = 256;

  /** Idle time after which a comment is sent to detect a dead client. */
  private static final Duration HEARTBEAT = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(EventStream.class);

  /**
   * A server-sent event.
   *
   * @param id increases with each event of this server
   */
  record Event(long id, String kind, String data) {}

  /** The receiver of the events. Writes may block for as long as the peer does not read. */
  interface Client {

    boolean isGone();

    void send(Event event);

    void remark();
  }

  private static final Event LAST = new Event(0, "", "");

  private final Client client;
  private final BlockingQueue<Event> waiting = new ArrayBlockingQueue<>(MAX_WAITING);
  private volatile boolean over;
  private volatile @Nullable Thread writer;

  EventStream(Client client) {
    this.client = client;
  }

  /** Queues an event without blocking. Closes the stream if the queue is full. */
  void offer(Event event) {
    if (!over && !waiting.offer(event)) {
      LOG.atWarn()
          .addKeyValue("waiting", MAX_WAITING)
          .log("A client of events is too slow: dropped");
      end();
    }
  }

  /** Closes the stream, interrupting a blocked write. */
  void end() {
    over = true;
    var writing = writer;
    if (writing != null) {
      writing.interrupt();
    }
  }

  /** Closes the stream after all queued events are written. */
  void endWhenWritten() {
    offer(LAST);
  }

  /** Writes events on the calling thread until the client disconnects or the stream is closed. */
  void write() {
    writer = Thread.currentThread();
    try {
      while (!over && !client.isGone()) {
        var event = waiting.poll(HEARTBEAT.toMillis(), TimeUnit.MILLISECONDS);
        if (event == null) {
          client.remark();
        } else if (event.equals(LAST)) {
          return;
        } else {
          client.send(event);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      over = true;
      writer = null;
    }
  }
}
