package dev.sluice.proxy;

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
  private static final long NO_POLL = -1L << 32;

  private long[] requests = new long[INITIAL_CAPACITY];
  private long[] askedAt = new long[INITIAL_CAPACITY];
  private long[] polls = new long[INITIAL_CAPACITY];
  private boolean[] ownAnswer = new boolean[INITIAL_CAPACITY];

  /** Positions only increase. An entry's slot is its position modulo the capacity. */
  private long asked;

  private long answered;
  private long written;

  /** The first position that awaits a broker response. Local responses are skipped. */
  private long due;

  /** Creates an empty queue. */
  public InFlightRequests() {}

  /**
   * Adds a request.
   *
   * @param ownAnswer whether the proxy responds instead of the broker
   * @param at the current {@link System#nanoTime}
   */
  public void ask(short apiKey, short version, int correlationId, boolean ownAnswer, long at) {
    if (asked - first() == requests.length
        && (!awaitsResponse() || asked - first() == requests.length)) {
      grow();
    }
    int slot = slot(asked++);
    requests[slot] =
        ((long) (apiKey & 0xFFFF) << 48)
            | ((long) (version & 0xFFFF) << 32)
            | (correlationId & 0xFFFF_FFFFL);
    askedAt[slot] = at;
    polls[slot] = NO_POLL;
    this.ownAnswer[slot] = ownAnswer;
  }

  /** Marks the latest request as a fetch, which the broker may delay. */
  public void notePoll(int maxWaitMillis, int sessionId) {
    polls[slot(asked - 1)] = ((long) maxWaitMillis << 32) | (sessionId & 0xFFFF_FFFFL);
  }

  /** Marks a request that a filter short-circuited, so that no broker response is expected. */
  public void answerHere(long position) {
    ownAnswer[slot(position)] = true;
  }

  /** Returns the position that the next request will have. */
  public long nextPosition() {
    return asked;
  }

  /** Skips local responses and returns whether a broker response is expected. */
  public boolean awaitsResponse() {
    while (due < asked && ownAnswer[slot(due)]) {
      due++;
    }
    return due < asked;
  }

  /** Returns the position of the request that the broker responds to next. */
  public long duePosition() {
    return due;
  }

  /** Records that the header of the expected broker response has arrived. */
  public void receive() {
    due++;
  }

  /** Stops expecting responses from a replaced upstream connection. Nothing may be in flight. */
  public void leaveDue() {
    if (!isEmpty()) {
      throw new IllegalStateException("expected nothing in flight, found " + size());
    }
    due = asked;
  }

  /** Returns whether the response has already been passed to the client channel. */
  public boolean isAnswered(long position) {
    return position < answered;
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

  public long askedAt(long position) {
    return askedAt[slot(position)];
  }

  /** Returns the maximum wait of a fetch, or a negative value for other requests. */
  public int maxWaitMillis(long position) {
    return (int) (polls[slot(position)] >> 32);
  }

  /** Returns the fetch session ID. */
  public int sessionId(long position) {
    return (int) polls[slot(position)];
  }

  /** Returns the first position whose response has not been written. */
  public long writtenPosition() {
    return written;
  }

  /** An entry is kept until its response is written and the broker's response has arrived. */
  private long first() {
    return Math.min(written, due);
  }

  /** Returns whether any response has yet to be passed to the client channel. */
  public boolean awaitsAnswer() {
    return answered < asked;
  }

  /** Returns whether the next response comes from the proxy. */
  public boolean ownAnswerIsNext() {
    return awaitsAnswer() && ownAnswer[slot(answered)];
  }

  /** Records that the next response has been passed to the client channel. */
  public void answer() {
    if (!awaitsAnswer()) {
      throw new IllegalStateException("expected a request in flight, found none");
    }
    answered++;
  }

  /** Returns the first position without a response, for a later call to {@link #writtenUpTo}. */
  public long answeredPosition() {
    return answered;
  }

  /** Records that all responses before the given position have been written to the socket. */
  public void writtenUpTo(long position) {
    if (position > answered) {
      throw new IllegalStateException(
          "expected a position of at most " + answered + ", found " + position);
    }
    written = Math.max(written, position);
  }

  /** Returns the number of requests whose responses have not been written. */
  public int size() {
    return (int) (asked - written);
  }

  /** Returns whether no request is in flight. */
  public boolean isEmpty() {
    return asked == written;
  }

  private int slot(long position) {
    return (int) (position & (requests.length - 1));
  }

  private void grow() {
    int capacity = requests.length * 2;
    var moreRequests = new long[capacity];
    var moreAskedAt = new long[capacity];
    var morePolls = new long[capacity];
    var moreOwnAnswer = new boolean[capacity];
    for (long position = first(); position < asked; position++) {
      int from = slot(position);
      int to = (int) (position & (capacity - 1));
      moreRequests[to] = requests[from];
      moreAskedAt[to] = askedAt[from];
      morePolls[to] = polls[from];
      moreOwnAnswer[to] = ownAnswer[from];
    }
    requests = moreRequests;
    askedAt = moreAskedAt;
    polls = morePolls;
    ownAnswer = moreOwnAnswer;
  }
}
