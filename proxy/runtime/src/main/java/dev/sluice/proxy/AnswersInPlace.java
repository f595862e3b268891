package dev.sluice.proxy;

import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.ThrottleTimeWriter;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Writes the local responses of a quiescing connection in the order they were scheduled. A response
 * waits while filters process its request or the preceding response.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class AnswersInPlace {

  private record Due(long position, int throttleMillis) {}

  private final ClientConnection connection;
  private final InFlightRequests inFlight;
  private final OwnAnswers ownAnswers;

  /** Bounded by the number of in-flight requests. */
  private final Queue<Due> due = new ArrayDeque<>(2);

  AnswersInPlace(ClientConnection connection, OwnAnswers ownAnswers) {
    this.connection = connection;
    this.inFlight = connection.inFlight();
    this.ownAnswers = ownAnswers;
  }

  OwnAnswers answers() {
    return ownAnswers;
  }

  boolean isDue(long position) {
    return due.stream().anyMatch(each -> each.position() == position);
  }

  void answer(long position, int throttleMillis) {
    due.add(new Due(position, throttleMillis));
    goOn();
  }

  /** Writes scheduled responses until one has to wait for a filter. */
  void goOn() {
    for (var next = due.peek(); next != null && mayAnswer(next); next = due.peek()) {
      due.remove();
      answer(next);
    }
  }

  private boolean mayAnswer(Due next) {
    var filtering = connection.filtering();
    return !filtering.isAnswering() && !filtering.isUndecided(next.position());
  }

  private void answer(Due turn) {
    long position = turn.position();
    if (position != inFlight.answeredPosition()) {
      throw new IllegalStateException(
          "expected to answer " + inFlight.answeredPosition() + " next, found " + position);
    }
    var said = ownAnswers.heldAnswer(position);
    if (said != null) {
      give(stamped(said, turn));
      return;
    }
    var answer = ownAnswers.inPlaceOfTheBroker(position, turn.throttleMillis());
    if (answer == null) {
      connection.end(DisconnectCause.DRAINED, null);
    } else if (isFiltered(position)) {
      connection.filtering().response(position, answer, this::giveFiltered);
    } else {
      give(answer);
    }
  }

  /** Sets the drain's throttle time in a response that a filter created. */
  private ByteBuf stamped(ByteBuf answer, Due turn) {
    if (turn.throttleMillis() > 0) {
      var stamp = new ThrottleTimeWriter();
      int body = answer.readerIndex() + Integer.BYTES;
      short key = inFlight.apiKey(turn.position());
      short version = inFlight.version(turn.position());
      stamp.begin(key, version, answer.writerIndex() - body, turn.throttleMillis());
      try {
        stamp.feed(answer, body, answer.writerIndex());
      } catch (MalformedFrameException e) {
        throw new IllegalStateException("expected what was just written to be readable", e);
      }
    }
    return answer;
  }

  private boolean isFiltered(long position) {
    return connection
        .filtering()
        .wantsResponse(inFlight.apiKey(position), inFlight.version(position));
  }

  private void giveFiltered(ByteBuf answer) {
    give(answer);
    connection.brokerSide().readOn();
    goOn();
  }

  private void give(ByteBuf answer) {
    var clientSide = connection.clientSide();
    inFlight.answer();
    clientSide.answer(answer, 1);
    clientSide.giveOwnAnswers();
    clientSide.flush();
  }

  void release() {
    due.clear();
    ownAnswers.release();
  }
}
