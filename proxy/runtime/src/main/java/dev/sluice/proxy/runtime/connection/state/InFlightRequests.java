// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

/**
 * Tracks the requests of one client connection whose responses have not been written yet.
 *
 * <p>A request is <i>added</i> when it is read, <i>responded</i> when its response is passed to the
 * client channel, and <i>written</i> when the last byte reaches the socket. It stays in flight
 * until then, so that a drain does not disconnect slow readers. Broker responses are tracked
 * separately, because the proxy may respond before the broker does.
 *
 * <p>Entries are kept in ring buffers of primitives to avoid allocation. Not thread-safe; use only
 * on the connection's event loop.
 */
public final class InFlightRequests {

  /** Small, because most connections are idle. Must be a power of two. */
  private static final int INITIAL_CAPACITY = 2;

  /** Encodes a maximum wait of -1. */
  private static final long NOT_A_FETCH = -1L << 32;

  private long[] requests = new long[INITIAL_CAPACITY];
  private long[] receivedNanos = new long[INITIAL_CAPACITY];
  private long[] fetches = new long[INITIAL_CAPACITY];
  private boolean[] localResponse = new boolean[INITIAL_CAPACITY];

  /** Positions only increase. An entry's slot is its position modulo the capacity. */
  private long nextPosition;

  private long respondedPosition;
  private long writtenPosition;

  /** The first position that awaits a broker response. Local responses are skipped. */
  private long brokerPosition;

  /** Creates an empty queue. */
  public InFlightRequests() {}

  /**
   * Adds a request.
   *
   * @param localResponse whether the proxy responds instead of the broker
   * @param nowNanos the current {@link System#nanoTime}
   */
  public void add(
      short apiKey, short version, int correlationId, boolean localResponse, long nowNanos) {
    if (nextPosition - oldestPosition() == requests.length
        && (!awaitsBrokerResponse() || nextPosition - oldestPosition() == requests.length)) {
      grow();
    }
    int slot = slot(nextPosition++);
    requests[slot] =
        ((long) (apiKey & 0xFFFF) << 48)
            | ((long) (version & 0xFFFF) << 32)
            | (correlationId & 0xFFFF_FFFFL);
    receivedNanos[slot] = nowNanos;
    fetches[slot] = NOT_A_FETCH;
    this.localResponse[slot] = localResponse;
  }

  /** Marks the latest request as a fetch, which the broker may delay. */
  public void recordFetch(int maxWaitMs, int sessionId) {
    fetches[slot(nextPosition - 1)] = ((long) maxWaitMs << 32) | (sessionId & 0xFFFF_FFFFL);
  }

  /** Marks a request that a filter short-circuited, so that no broker response is expected. */
  public void markLocalResponse(long position) {
    localResponse[slot(position)] = true;
  }

  /** Returns the position that the next request will have. */
  public long nextPosition() {
    return nextPosition;
  }

  /** Skips local responses and returns whether a broker response is expected. */
  public boolean awaitsBrokerResponse() {
    while (brokerPosition < nextPosition && localResponse[slot(brokerPosition)]) {
      brokerPosition++;
    }
    return brokerPosition < nextPosition;
  }

  /** Returns the position of the request that the broker responds to next. */
  public long brokerPosition() {
    return brokerPosition;
  }

  /** Records that the header of the expected broker response has arrived. */
  public void onBrokerResponse() {
    brokerPosition++;
  }

  /** Stops expecting responses from a replaced upstream connection. Nothing may be in flight. */
  public void abandonBrokerResponses() {
    if (!isEmpty()) {
      throw new IllegalStateException(size() + " requests are still in flight");
    }
    brokerPosition = nextPosition;
  }

  /** Returns whether the response has already been passed to the client channel. */
  public boolean isResponded(long position) {
    return position < respondedPosition;
  }

  public short apiKey(long position) {
    return (short) (requests[slot(position)] >>> 48);
  }

  public short version(long position) {
    return (short) (requests[slot(position)] >>> 32);
  }

  public int correlationId(long position) {
    return (int) requests[slot(position)];
  }

  public long receivedNanos(long position) {
    return receivedNanos[slot(position)];
  }

  /** Returns the maximum wait of a fetch, or a negative value for other requests. */
  public int maxWaitMs(long position) {
    return (int) (fetches[slot(position)] >> 32);
  }

  /** Returns whether a request is a Fetch that does not continue a session (KIP-227). */
  public boolean isFullFetch(long position) {
    return maxWaitMs(position) >= 0 && sessionId(position) == 0;
  }

  /** Returns the session ID of an incremental fetch, or 0 for other requests. */
  public int sessionId(long position) {
    return (int) fetches[slot(position)];
  }

  /** Returns the first position whose response has not been written. */
  public long writtenPosition() {
    return writtenPosition;
  }

  /** An entry is kept until its response is written and the broker's response has arrived. */
  private long oldestPosition() {
    return Math.min(writtenPosition, brokerPosition);
  }

  /** Returns whether any response has yet to be passed to the client channel. */
  public boolean hasPendingResponse() {
    return respondedPosition < nextPosition;
  }

  /** Returns whether a request was never sent to the broker, because the proxy responds to it. */
  public boolean isLocalResponse(long position) {
    return localResponse[slot(position)];
  }

  /** Returns whether the next response comes from the proxy. */
  public boolean isNextResponseLocal() {
    return hasPendingResponse() && localResponse[slot(respondedPosition)];
  }

  /** Records that the next response has been passed to the client channel. */
  public void markResponded() {
    if (!hasPendingResponse()) {
      throw new IllegalStateException("No request is in flight");
    }
    respondedPosition++;
  }

  /**
   * Returns the first position without a response, for a later call to {@link #markWrittenUpTo}.
   */
  public long respondedPosition() {
    return respondedPosition;
  }

  /** Records that all responses before the given position have been written to the socket. */
  public void markWrittenUpTo(long position) {
    if (position > respondedPosition) {
      throw new IllegalStateException(
          "Position " + position + " is beyond the responded position " + respondedPosition);
    }
    writtenPosition = Math.max(writtenPosition, position);
  }

  /** Returns the number of requests whose responses have not been written. */
  public int size() {
    return (int) (nextPosition - writtenPosition);
  }

  /** Returns whether no request is in flight. */
  public boolean isEmpty() {
    return nextPosition == writtenPosition;
  }

  private int slot(long position) {
    return (int) (position & (requests.length - 1));
  }

  private void grow() {
    int capacity = requests.length * 2;
    var newRequests = new long[capacity];
    var newReceivedNanos = new long[capacity];
    var newFetches = new long[capacity];
    var newLocalResponse = new boolean[capacity];
    for (long position = oldestPosition(); position < nextPosition; position++) {
      int oldSlot = slot(position);
      int newSlot = (int) (position & (capacity - 1));
      newRequests[newSlot] = requests[oldSlot];
      newReceivedNanos[newSlot] = receivedNanos[oldSlot];
      newFetches[newSlot] = fetches[oldSlot];
      newLocalResponse[newSlot] = localResponse[oldSlot];
    }
    requests = newRequests;
    receivedNanos = newReceivedNanos;
    fetches = newFetches;
    localResponse = newLocalResponse;
  }
}
