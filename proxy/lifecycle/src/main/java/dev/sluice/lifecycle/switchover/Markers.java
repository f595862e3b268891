package dev.sluice.lifecycle.switchover;

import java.util.Optional;

/**
 * The durable state of a switchover, which is all that its command and the proxy instances share:
 * empty topics on the target cluster. Attempts are numbered from 1, and each has two markers.
 *
 * <ul>
 *   <li>The <b>start marker</b> pauses the instances that have the map whose hash is in its name.
 *   <li>The <b>decision marker</b> commits or aborts the attempt, depending on its partition count.
 *       Kafka creates a topic only once, so the first decision wins.
 * </ul>
 *
 * <p>An attempt starts only after the previous one was aborted, so a commit is final. A broker's
 * metadata can lag, which hides the latest markers but never shows a wrong one.
 *
 * @param switchoverId identifies what moves
 * @param mapHash identifies the reader's map
 */
public record Markers(String switchoverId, String mapHash) {

  /** The start of every marker's name, for ACLs. */
  public static final String PREFIX = "__sluice_switchover_";

  /** Kafka's default, so that a marker that is created by accident does not commit. */
  public static final int ABORTED_PARTITIONS = 1;

  public static final int COMMITTED_PARTITIONS = 2;

  /** The state of an attempt. */
  public enum State {
    /** The attempt has not started with this map. Any earlier one was aborted. */
    NOT_STARTED,
    UNDECIDED,
    COMMITTED,
    /** Clients have moved with another map, so neither cluster may be served with this one. */
    COMMITTED_WITH_OTHER_MAP
  }

  /** The first attempt that has not been aborted. */
  public record Attempt(int number, State state) {}

  public String startMarker(int attempt) {
    return decisionMarker(attempt) + "_" + mapHash;
  }

  public String decisionMarker(int attempt) {
    return PREFIX + switchoverId + "_" + attempt;
  }

  /**
   * Interprets an attempt's markers, which must come from one Metadata response.
   *
   * @param started whether its start marker exists
   * @param decisionPartitions the partition count of its decision marker, or 0 if there is none
   * @return empty if it was aborted, so that the next attempt must be read
   */
  public static Optional<Attempt> interpret(int attempt, boolean started, int decisionPartitions) {
    if (decisionPartitions == ABORTED_PARTITIONS) {
      return Optional.empty();
    }
    var undecided = started ? State.UNDECIDED : State.NOT_STARTED;
    var committed = started ? State.COMMITTED : State.COMMITTED_WITH_OTHER_MAP;
    return Optional.of(new Attempt(attempt, decisionPartitions == 0 ? undecided : committed));
  }
}
