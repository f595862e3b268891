package dev.sluice.lifecycle.switchover;

/**
 * What the source remembers of one tenant's switchover, as a pure function of the records in
 * partition 0 of {@link #TOPIC} whose key is the tenant's prefix. It decides who may change the
 * fence, also while the target is down, but it never commits anything. Immutable.
 *
 * <pre>
 * EMPTY      prepared  OPEN
 * OPEN       fenced    FENCED      the payload is the settings that the fence replaces
 * FENCED     claimed   CLAIMED     only now may the owner send its commit
 * FENCED     reopened  REOPENING   it competes with the claim
 * any other  aborted   REOPENING   the writer knows that the attempt cannot be committed
 * REOPENING  unfenced  OPEN
 * </pre>
 *
 * <p>Any other record has no effect. After a commit, the log stays {@code CLAIMED}, which keeps an
 * instance from serving the source. Text that is not a record makes it {@code DAMAGED} for good.
 *
 * @param topicId empty if the topic does not exist
 * @param position the number of records about attempts, whether or not they had an effect
 * @param virtualCluster the payload of the last {@code prepared} record
 * @param attempt the latest that has changed the state, or empty
 * @param limits the payload of the record that has begun the attempt here
 */
public record FenceLog(
    String topicId,
    int position,
    State state,
    String virtualCluster,
    String attempt,
    String limits) {

  /** One topic for all tenants, so that one request tells a proxy that none of them has left. */
  public static final String TOPIC = ControlRecord.TOPIC_PREFIX + "fence";

  /** See the table above. */
  public enum State {
    EMPTY,
    OPEN,
    FENCED,
    CLAIMED,
    REOPENING,
    DAMAGED
  }

  /** Returns the state of a tenant without records. */
  public static FenceLog empty(String topicId) {
    return new FenceLog(topicId, 0, State.EMPTY, "", "", "");
  }

  /** Returns whether the source may be fenced. */
  public boolean isUnfinished() {
    return state != State.EMPTY && state != State.OPEN;
  }

  /** Returns whether the attempt's fence is gone, and cannot return. */
  public boolean hasReopened(String id) {
    return state == State.OPEN && attempt.equals(id);
  }

  /** Returns the state after the value of the tenant's next record. */
  public FenceLog apply(String text) {
    var parsed = ControlRecord.parse(text);
    if (parsed.isEmpty() || state == State.DAMAGED) {
      return advance(State.DAMAGED);
    }
    var record = parsed.get();
    if (record.type() == ControlRecord.Type.PREPARED) {
      var next = state == State.EMPTY ? State.OPEN : state;
      return new FenceLog(topicId, position, next, record.payload(), attempt, limits);
    }
    if (state == State.OPEN) {
      return switch (record.type()) {
        case FENCED -> record.position() == position ? begin(State.FENCED, record) : advance(state);
        case ABORTED -> begin(State.REOPENING, record);
        default -> advance(state);
      };
    }
    if (!record.attempt().equals(attempt)) {
      return advance(state);
    }
    return advance(
        switch (record.type()) {
          case CLAIMED -> state == State.FENCED ? State.CLAIMED : state;
          case REOPENED -> state == State.FENCED ? State.REOPENING : state;
          case ABORTED -> State.REOPENING;
          case UNFENCED -> state == State.REOPENING ? State.OPEN : state;
          default -> state;
        });
  }

  private FenceLog begin(State next, ControlRecord record) {
    return new FenceLog(
        topicId, position + 1, next, virtualCluster, record.attempt(), record.payload());
  }

  private FenceLog advance(State next) {
    return new FenceLog(topicId, position + 1, next, virtualCluster, attempt, limits);
  }

  /** Omits the payloads. */
  @Override
  public String toString() {
    return "FenceLog[%s %s at %d of %s]".formatted(state, attempt, position, topicId);
  }
}
