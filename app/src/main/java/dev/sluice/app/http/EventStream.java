package dev.sluice.app.http;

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
  static final int QUEUE_CAPACITY = 256;

  /** Idle time after which a comment is sent to detect a dead client. */
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(EventStream.class);

  /**
   * A server-sent event.
   *
   * @param id increases with each event of this server
   */
  record Event(long id, String type, String data) {}

  /** The receiver of the events. Writes may block for as long as the peer does not read. */
  interface Client {

    boolean isDisconnected();

    void send(Event event);

    void sendHeartbeat();
  }

  private static final Event END_OF_STREAM = new Event(0, "", "");

  private final Client client;
  private final BlockingQueue<Event> queue = new ArrayBlockingQueue<>(QUEUE_CAPACITY);
  private volatile boolean closed;
  private volatile @Nullable Thread writer;

  EventStream(Client client) {
    this.client = client;
  }

  /** Queues an event without blocking. Closes the stream if the queue is full. */
  void offer(Event event) {
    if (!closed && !queue.offer(event)) {
      LOG.atWarn()
          .addKeyValue("queued", QUEUE_CAPACITY)
          .log("Disconnecting slow event stream client");
      close();
    }
  }

  /** Closes the stream, interrupting a blocked write. */
  void close() {
    closed = true;
    var thread = writer;
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** Closes the stream after all queued events are written. */
  void closeAfterFlush() {
    offer(END_OF_STREAM);
  }

  /** Writes events on the calling thread until the client disconnects or the stream is closed. */
  void writeUntilClosed() {
    writer = Thread.currentThread();
    try {
      while (!closed && !client.isDisconnected()) {
        var event = queue.poll(HEARTBEAT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        if (event == null) {
          client.sendHeartbeat();
        } else if (event.equals(END_OF_STREAM)) {
          return;
        } else {
          client.send(event);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      closed = true;
      writer = null;
    }
  }
}
