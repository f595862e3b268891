package dev.sluice.switchover.protocol;

import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a Kafka cluster remembers of one tenant's switchovers, as a pure function of the records in
 * partition 0 of {@link #TOPIC} whose key is the tenant's prefix. Immutable.
 *
 * <p>On the source, the log decides who may change the fence, even while the target is down. It
 * never commits an attempt. Each row lists a state, a record and the next state:
 *
 * <pre>
 * EMPTY      prepared  OPEN        names the virtual cluster and its map
 * OPEN       fenced    FENCED      the payload describes the fenced topics
 * FENCED     claimed   CLAIMED     only now may the owner send its commit
 * FENCED     reopened  REOPENING   it competes with the claim
 * OPEN, FENCED, CLAIMED
 *            aborted   REOPENING   the writer knows that the attempt cannot be committed
 * REOPENING  unfenced  OPEN
 * </pre>
 *
 * <p>After a commit, the log stays {@code CLAIMED}, which keeps an instance from serving the
 * source. On the target, the log records which map the topics need, so that an instance with an
 * outdated configuration refuses to serve them:
 *
 * <pre>
 * EMPTY, OPEN without a map
 *            incoming  INCOMING    names the move and the virtual cluster
 * CLAIMED    incoming  RETURNING
 * INCOMING, RETURNING
 *            arrived   OPEN        names the committed map and the move
 * INCOMING   cancelled OPEN        without a map
 * RETURNING  cancelled CLAIMED     the clients have still left this cluster
 * </pre>
 *
 * <p>Any other record has no effect. A record that Sluice did not write is skipped.
 *
 * @param topicId empty if the topic does not exist
 * @param position the number of records other than {@code prepared}, even those without an effect
 * @param virtualClusters the names of the virtual clusters for which a move of this tenant has been
 *     prepared
 * @param map the ID of the map that the tenant's clients need on this Kafka cluster, or empty
 * @param attempt the ID of the latest attempt that has changed the state, or empty. While topics
 *     are being copied to this cluster, it is the ID of their move.
 * @param fenced the payload of the record that began the last attempt in this log, which describes
 *     the fenced topics
 */
public record FenceLog(
    String topicId,
    int position,
    State state,
    Set<String> virtualClusters,
    String map,
    String attempt,
    String fenced) {

  /** All tenants share this topic, so one request tells a proxy that no tenant has moved away. */
  public static final String TOPIC = ControlRecord.TOPIC_PREFIX + "fence";

  /** Limits the virtual cluster names, so that a writer to the topic cannot fill the heap. */
  private static final int MAX_NAMES = 100;

  private static final String NO_MAP = "-";

  /** See the tables above. */
  public enum State {
    EMPTY,
    OPEN,
    FENCED,
    CLAIMED,
    REOPENING,
    INCOMING,
    RETURNING
  }

  /** Returns the state of a tenant without records. */
  public static FenceLog empty(String topicId) {
    return new FenceLog(topicId, 0, State.EMPTY, Set.of(), "", "", "");
  }

  /** Creates the record that says which map, if any, a virtual cluster is served with here. */
  public static ControlRecord prepared(String virtualCluster, String map) {
    return new ControlRecord(
        ControlRecord.Type.PREPARED, map.isEmpty() ? NO_MAP : map, 0, virtualCluster);
  }

  /**
   * Creates the record that announces that a move copies topics to this cluster. The record takes
   * effect only if the log has not advanced since this state was read.
   */
  public ControlRecord incoming(String virtualCluster, String move) {
    return new ControlRecord(ControlRecord.Type.INCOMING, move, position, virtualCluster);
  }

  /**
   * Creates the record that cancels the incoming move. The record takes effect only if the log has
   * not advanced since this state was read.
   */
  public ControlRecord cancelled() {
    return new ControlRecord(ControlRecord.Type.CANCELLED, attempt, position, "");
  }

  /** Creates the record that ends a committed move on its target. */
  public static ControlRecord arrived(String move, String map) {
    return new ControlRecord(ControlRecord.Type.ARRIVED, map, 0, move);
  }

  /** Returns whether the topics may be fenced. */
  public boolean isUnfinished() {
    return state != State.EMPTY && state != State.OPEN && !isReceiving();
  }

  /** Returns whether the topics are the copies of a move that has not ended. */
  public boolean isReceiving() {
    return state == State.INCOMING || state == State.RETURNING;
  }

  /** Returns whether the topics are the copies of the given move, and that move has not ended. */
  public boolean isReceiving(String move) {
    return isReceiving() && attempt.equals(move);
  }

  /** Returns whether the attempt's fence is gone, and cannot return. */
  public boolean hasReopened(String id) {
    return state == State.OPEN && attempt.equals(id);
  }

  /**
   * Returns why a virtual cluster would show its clients wrong offsets on this Kafka cluster, if it
   * would. A virtual cluster that has never moved and has no map only shares the Kafka cluster, so
   * it has no conflict unless the state is {@code RETURNING}.
   *
   * @param servedMap the ID of the map that the virtual cluster would apply, or empty
   * @param move the move whose control log has that map, or empty if the map is from a file
   */
  public Optional<String> findMapConflict(String virtualCluster, String servedMap, String move) {
    boolean concerned =
        !servedMap.isEmpty()
            || state == State.RETURNING
            || virtualClusters.contains(virtualCluster);
    if (concerned && isReceiving() && !attempt.equals(move)) {
      return Optional.of(
          "A switchover is copying these topics to this Kafka cluster, according to topic %s. Use the configuration of the instances that take part in the switchover, or end the switchover with 'sluice switchover cancel'."
              .formatted(TOPIC));
    }
    if (concerned && state == State.OPEN && !map.equals(servedMap)) {
      return Optional.of(
          "These topics need %s, according to topic %s, but the configuration has %s. Use the targetCluster that 'sluice switchover finish' has printed last."
              .formatted(describe(map), TOPIC, describe(servedMap)));
    }
    return Optional.empty();
  }

  private static String describe(String map) {
    return map.isEmpty() ? "no map" : "map " + map;
  }

  /** Returns the state after the tenant's next record, whose value is {@code text}. */
  public FenceLog apply(String text) {
    var parsed = ControlRecord.parse(text);
    if (parsed.isEmpty()) {
      return this;
    }
    var record = parsed.get();
    return switch (record.type()) {
      case PREPARED -> onPrepared(record);
      case INCOMING -> record.position() == position ? onIncoming(record) : advance(state);
      case CANCELLED ->
          record.position() == position && isReceiving(record.attempt())
              ? onCancelled()
              : advance(state);
      case ARRIVED ->
          isReceiving(record.payload())
              ? new FenceLog(
                  topicId, position + 1, State.OPEN, virtualClusters, record.attempt(), "", "")
              : advance(state);
      default -> isReceiving() ? advance(state) : onAttempt(record);
    };
  }

  private FenceLog onPrepared(ControlRecord record) {
    var named = record.attempt().equals(NO_MAP) ? "" : record.attempt();
    if (state != State.EMPTY && !(state == State.OPEN && map.equals(named))) {
      return this;
    }
    return new FenceLog(
        topicId, position, State.OPEN, withName(record.payload()), named, attempt, fenced);
  }

  private FenceLog onIncoming(ControlRecord record) {
    var name = record.payload();
    if (state == State.CLAIMED || state == State.RETURNING) {
      return new FenceLog(
          topicId, position + 1, State.RETURNING, withName(name), "", record.attempt(), fenced);
    }
    return isUnfinished() || !map.isEmpty()
        ? advance(state)
        : new FenceLog(
            topicId, position + 1, State.INCOMING, Set.of(name), "", record.attempt(), "");
  }

  private FenceLog onCancelled() {
    return state == State.RETURNING
        ? advance(State.CLAIMED)
        : new FenceLog(topicId, position + 1, State.OPEN, Set.of(), "", "", "");
  }

  private Set<String> withName(String name) {
    return Stream.concat(virtualClusters.stream(), Stream.of(name))
        .limit(MAX_NAMES)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private FenceLog onAttempt(ControlRecord record) {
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
        topicId, position + 1, next, virtualClusters, map, record.attempt(), record.payload());
  }

  private FenceLog advance(State next) {
    return new FenceLog(topicId, position + 1, next, virtualClusters, map, attempt, fenced);
  }

  /** Omits the payloads. */
  @Override
  public String toString() {
    return "FenceLog[%s %s at %d of %s]".formatted(state, attempt, position, topicId);
  }
}
