package dev.sluice.proxy;

import dev.sluice.protocol.ApiVersionsRewriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.socket.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * Writes broker responses and local responses to a client in request order. Takes ownership of all
 * buffers passed to it.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ResponseWriter {

  private final ClientConnection connection;
  private final SocketChannel client;
  private final InFlightRequests inFlight;

  /** Created lazily, because most connections never get a local response. */
  private @Nullable AnswersInPlace inPlace;

  private volatile boolean served;

  ResponseWriter(ClientConnection connection) {
    this.connection = connection;
    this.client = connection.client();
    this.inFlight = connection.inFlight();
  }

  /** Records that a response was sent or an {@code acks=0} request was forwarded. */
  void served() {
    if (!served) {
      served = true;
      connection.generation().connections().answeredFirst(connection);
    }
  }

  /** Returns whether any request has completed. Thread-safe. */
  boolean wasServed() {
    return served;
  }

  /**
   * Writes bytes to the client channel without flushing.
   *
   * @param answers the number of responses that end in these bytes
   */
  void answer(ByteBuf bytes, int answers) {
    if (answers == 0) {
      client.write(bytes, client.voidPromise());
    } else {
      served();
      long position = inFlight.answeredPosition();
      client
          .write(bytes)
          .addListener((ChannelFuture written) -> written(written, position, answers));
    }
    if (!client.isWritable()) {
      connection.brokerSide().read(false);
    }
  }

  private void written(ChannelFuture written, long position, int answers) {
    if (written.cause() instanceof OutOfMemoryError failure) {
      connection.parting().clientFailed(failure);
    }
    if (!written.isSuccess() || connection.parting().hasLeft()) {
      return;
    }
    inFlight.writtenUpTo(position);
    connection.generation().meters().finished(answers);
    connection.quiet().written(position);
    if (inFlight.size() < connection.generation().limits().maxInFlight()) {
      connection.resume(ClientConnection.Pause.IN_FLIGHT_FULL);
    }
    connection.parting().endIfQuiet();
  }

  void flush() {
    client.flush();
  }

  void writable(boolean writable) {
    connection.moved(System.nanoTime());
    connection.brokerSide().read(writable || connection.isEnding());
  }

  /** Enqueues a local response to the latest request. */
  void answerItself(ByteBuf answer) {
    answerItself(inFlight.nextPosition() - 1, answer);
  }

  /** Enqueues a local response, which is written after all earlier responses. */
  void answerItself(long position, ByteBuf answer) {
    if (connection.isEnding()) {
      answer.release();
      return;
    }
    inPlace().answers().add(position, answer);
    giveOwnAnswers();
    client.flush();
  }

  /** Writes the local responses that are next in request order. */
  void giveOwnAnswers() {
    if (inPlace == null) {
      return;
    }
    var own = inPlace.answers();
    for (var answer = own.next(); answer != null; answer = own.next()) {
      long position = inFlight.answeredPosition();
      connection.quiet().responseCame(position, ApiVersionsRewriter.API_KEY, (short) 0);
      inFlight.answer();
      answer(answer, 1);
      connection.quiet().answered(position);
    }
  }

  /** Returns whether a local response may have to follow the response that just completed. */
  boolean hasOwnSay() {
    return connection.quiet().isHosted() || inFlight.ownAnswerIsNext();
  }

  /** Keeps the complete frame of the latest request in order to respond to it locally. */
  void held(ByteBuf frame) {
    if (connection.isEnding() || inFlight.isAnswered(inFlight.nextPosition() - 1)) {
      frame.release();
    } else {
      inPlace().answers().hold(frame);
    }
  }

  /** Keeps a filter's response to a held request until the quiescer schedules it. */
  void heldAnswer(long position, ByteBuf answer) {
    inPlace().answers().holdAnswer(position, answer);
  }

  /** Enqueues a filter's response to a request that would otherwise have been forwarded. */
  void answerInstead(long position, ByteBuf answer) {
    inFlight.answerHere(position);
    if (inPlace().isDue(position)) {
      connection.quiet().responseCame(position, inFlight.apiKey(position), (short) 0);
      inPlace().answers().holdAnswer(position, answer);
    } else {
      answerItself(position, answer);
    }
  }

  /** Responds to the next request on behalf of the broker. */
  void answerInPlace(long position, int throttleMillis) {
    inPlace().answer(position, throttleMillis);
  }

  void answerDue() {
    if (inPlace != null) {
      inPlace.goOn();
    }
  }

  void release() {
    if (inPlace != null) {
      inPlace.release();
    }
  }

  private AnswersInPlace inPlace() {
    if (inPlace == null) {
      inPlace = new AnswersInPlace(connection, new OwnAnswers(inFlight, client.alloc()));
    }
    return inPlace;
  }
}
