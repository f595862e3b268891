package dev.sluice.proxy;

import dev.sluice.protocol.EmptyFetchResponses;
import dev.sluice.protocol.NotCoordinatorResponses;
import dev.sluice.protocol.RejectionResponses;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores a connection's unwritten local responses and the requests needed to create them. Owns the
 * buffers, whose number is bounded by the in-flight requests.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class OwnAnswers {

  private final InFlightRequests inFlight;
  private final ByteBufAllocator allocator;
  private final Map<Long, ByteBuf> ready = new TreeMap<>();
  private final Map<Long, ByteBuf> held = new TreeMap<>();

  /** Short-circuit responses that wait to be scheduled by the quiescer. */
  private final Map<Long, ByteBuf> heldAnswers = new TreeMap<>();

  OwnAnswers(InFlightRequests inFlight, ByteBufAllocator allocator) {
    this.inFlight = inFlight;
    this.allocator = allocator;
  }

  void add(long position, ByteBuf answer) {
    ready.put(position, answer);
  }

  /** Removes and returns the response that is next in request order, or null. */
  @Nullable ByteBuf next() {
    return ready.isEmpty() ? null : ready.remove(inFlight.answeredPosition());
  }

  void holdAnswer(long position, ByteBuf answer) {
    heldAnswers.put(position, answer);
  }

  /** Removes and returns a short-circuit response that has already been filtered, or null. */
  @Nullable ByteBuf heldAnswer(long position) {
    return heldAnswers.remove(position);
  }

  /** Stores the complete frame of the latest request. */
  void hold(ByteBuf frame) {
    held.put(inFlight.nextPosition() - 1, frame);
  }

  /**
   * Creates a response on behalf of the broker.
   *
   * @param position a held request, or a forwarded Fetch, JoinGroup or SyncGroup request
   * @return the response, or null if there is none that clients handle transparently
   */
  @Nullable ByteBuf inPlaceOfTheBroker(long position, int throttleMillis) {
    var frame = held.remove(position);
    if (frame != null) {
      try {
        return RejectionResponses.answer(frame, throttleMillis, allocator);
      } finally {
        frame.release();
      }
    }
    short key = inFlight.apiKey(position);
    short version = inFlight.version(position);
    int correlationId = inFlight.correlationId(position);
    return key == RequestClassifier.FETCH
        ? EmptyFetchResponses.answer(
            version, correlationId, throttleMillis, inFlight.sessionId(position), allocator)
        : NotCoordinatorResponses.answer(key, version, correlationId, throttleMillis, allocator);
  }

  void release() {
    ready.values().forEach(ByteBuf::release);
    ready.clear();
    held.values().forEach(ByteBuf::release);
    held.clear();
    heldAnswers.values().forEach(ByteBuf::release);
    heldAnswers.clear();
  }
}
