package dev.sluice.switchover.protocol;

import java.util.UUID;

/**
 * The state of a switchover, as a pure function of the records in partition 0 of its control topic
 * on the target. The commands and the instances share it. Immutable.
 *
 * <pre>
 * EMPTY     prepared   READY
 * READY     started    STARTED     the payload is the plan, with the map
 * STARTED   committed  COMMITTED   the payload is the source's producers
 * STARTED   aborted    ABORTED
 * ABORTED   unfenced   UNFENCED    the source accepts writes again
 * UNFENCED  started    STARTED
 * COMMITTED finished   FINISHED    the target's topics have their final settings
 * READY, UNFENCED
 *           cancelled  CANCELLED   the copies are deleted; the payload is their preparation
 * CANCELLED prepared   READY
 * EMPTY     restored   COMMITTED   the log of a claimed attempt was deleted
 * </pre>
 *
 * <p>Each row lists a state, a record and the next state. Any other record has no effect, so an
 * attempt's first commit or abort wins. A record that Sluice did not write is skipped.
 *
 * @param topicId empty if the topic does not exist
 * @param position the number of records other than {@code prepared}, whether or not they had an
 *     effect
 * @param preparation the payload of the last {@code prepared} record
 * @param attempt the ID of the latest attempt that has started, or empty
 */
public record ControlLog(
    String topicId,
    int position,
    State state,
    String preparation,
    String attempt,
    String plan,
    String producers) {

  /** See the table above. */
  public enum State {
    EMPTY,
    READY,
    STARTED,
    ABORTED,
    UNFENCED,
    COMMITTED,
    FINISHED,
    CANCELLED
  }

  /**
   * Returns the control topic of a move, whose name is also the move's ID.
   *
   * @param prefix the topic prefix of the tenant that moves, or empty if the whole cluster moves
   * @param previousMap the ID of the map that the source is served with, or empty
   */
  public static String topicFor(String prefix, String previousMap) {
    // Hash the prefix: Kafka rejects two topic names that differ only in '.' and '_'.
    var name = prefix + " " + previousMap;
    var ascii = new byte[name.length()];
    for (int i = 0; i < ascii.length; i++) {
      ascii[i] = (byte) name.charAt(i);
    }
    var id = UUID.nameUUIDFromBytes(ascii);
    return ControlRecord.TOPIC_PREFIX + "control_" + id.toString().replace("-", "");
  }

  /** Returns the state of a topic without records. */
  public static ControlLog empty(String topicId) {
    return new ControlLog(topicId, 0, State.EMPTY, "", "", "", "");
  }

  /** Returns whether a move has been prepared, and has not been cancelled since. */
  public boolean isPrepared() {
    return state != State.EMPTY && state != State.CANCELLED;
  }

  public boolean isCommitted() {
    return state == State.COMMITTED || state == State.FINISHED;
  }

  /** Returns whether an attempt has started, and has neither been committed nor cleaned up. */
  public boolean isUnfinished() {
    return state == State.STARTED || state == State.ABORTED;
  }

  /** Returns the state after the next record, whose value is {@code text}. */
  public ControlLog apply(String text) {
    var parsed = ControlRecord.parse(text);
    if (parsed.isEmpty()) {
      return this;
    }
    var record = parsed.get();
    var payload = record.payload();
    if (record.type() == ControlRecord.Type.PREPARED) {
      var next = isPrepared() ? state : State.READY;
      return new ControlLog(topicId, position, next, payload, attempt, plan, producers);
    }
    if (record.type() == ControlRecord.Type.STARTED
        && record.position() == position
        && (state == State.READY || state == State.UNFENCED)) {
      return new ControlLog(
          topicId, position + 1, State.STARTED, preparation, record.attempt(), payload, "");
    }
    if (record.type() == ControlRecord.Type.CANCELLED
        && record.position() == position
        && (state == State.READY || state == State.UNFENCED)
        && payload.equals(preparation)) {
      return new ControlLog(topicId, position + 1, State.CANCELLED, "", attempt, plan, producers);
    }
    if (record.type() == ControlRecord.Type.RESTORED
        && state == State.EMPTY
        && payload.contains("\n")) {
      var parts = payload.split("\n", 2);
      return new ControlLog(
          topicId, position + 1, State.COMMITTED, "", record.attempt(), parts[0], parts[1]);
    }
    if (!record.attempt().equals(attempt)) {
      return advance(state);
    }
    return switch (record.type()) {
      case COMMITTED ->
          state == State.STARTED
              ? new ControlLog(
                  topicId, position + 1, State.COMMITTED, preparation, attempt, plan, payload)
              : advance(state);
      case ABORTED -> advance(state == State.STARTED ? State.ABORTED : state);
      case UNFENCED -> advance(state == State.ABORTED ? State.UNFENCED : state);
      case FINISHED -> advance(state == State.COMMITTED ? State.FINISHED : state);
      default -> advance(state);
    };
  }

  private ControlLog advance(State next) {
    return new ControlLog(topicId, position + 1, next, preparation, attempt, plan, producers);
  }

  /** Omits the payloads, which can be megabytes. */
  @Override
  public String toString() {
    return "ControlLog[%s %s at %d of %s]".formatted(state, attempt, position, topicId);
  }
}
