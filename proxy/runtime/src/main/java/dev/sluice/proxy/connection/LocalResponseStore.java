package dev.sluice.proxy.connection;

import dev.sluice.protocol.reject.EmptyFetchResponses;
import dev.sluice.protocol.reject.NotCoordinatorResponses;
import dev.sluice.protocol.reject.RejectionResponses;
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
final class LocalResponseStore {

  private final InFlightRequests inFlight;
  private final ByteBufAllocator allocator;
  private final Map<Long, ByteBuf> readyResponses = new TreeMap<>();
  private final Map<Long, ByteBuf> heldRequests = new TreeMap<>();

  /** Short-circuit responses that wait to be scheduled by the quiescer. */
  private final Map<Long, ByteBuf> filterResponses = new TreeMap<>();

  LocalResponseStore(InFlightRequests inFlight, ByteBufAllocator allocator) {
    this.inFlight = inFlight;
    this.allocator = allocator;
  }

  void add(long position, ByteBuf response) {
    readyResponses.put(position, response);
  }

  /** Removes and returns the response that is next in request order, or null. */
  @Nullable ByteBuf pollNext() {
    return readyResponses.isEmpty() ? null : readyResponses.remove(inFlight.respondedPosition());
  }

  void putFilterResponse(long position, ByteBuf response) {
    filterResponses.put(position, response);
  }

  /** Removes and returns a short-circuit response that has already been filtered, or null. */
  @Nullable ByteBuf takeFilterResponse(long position) {
    return filterResponses.remove(position);
  }

  /** Stores the complete frame of the latest request. */
  void holdRequest(ByteBuf frame) {
    heldRequests.put(inFlight.nextPosition() - 1, frame);
  }

  /**
   * Creates a response on behalf of the broker.
   *
   * @param position a held request, or a forwarded Fetch, JoinGroup or SyncGroup request
   * @return the response, or null if there is none that clients handle transparently
   */
  @Nullable ByteBuf createResponse(long position, int throttleTimeMs) {
    var frame = heldRequests.remove(position);
    if (frame != null) {
      try {
        return RejectionResponses.create(frame, throttleTimeMs, allocator);
      } finally {
        frame.release();
      }
    }
    short apiKey = inFlight.apiKey(position);
    short version = inFlight.version(position);
    int correlationId = inFlight.correlationId(position);
    return apiKey == RequestClassifier.FETCH
        ? EmptyFetchResponses.forFetch(
            version, correlationId, throttleTimeMs, inFlight.sessionId(position), allocator)
        : NotCoordinatorResponses.create(apiKey, version, correlationId, throttleTimeMs, allocator);
  }

  void release() {
    readyResponses.values().forEach(ByteBuf::release);
    readyResponses.clear();
    heldRequests.values().forEach(ByteBuf::release);
    heldRequests.clear();
    filterResponses.values().forEach(ByteBuf::release);
    filterResponses.clear();
  }
}
