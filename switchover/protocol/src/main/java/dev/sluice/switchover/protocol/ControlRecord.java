package dev.sluice.switchover.protocol;

import java.util.Locale;
import java.util.Optional;

/**
 * A record of the {@link ControlLog} or the {@link FenceLog}. Its text is the four components,
 * separated by spaces, so that {@code kafka-console-consumer.sh} can show it.
 *
 * @param attempt a random ID without spaces. A record that belongs to no attempt has {@code -} here
 *     or, in the fence log, the ID of a map or a move.
 * @param position the log's position when the writer last read the log. A record that begins an
 *     attempt takes effect only at that position, so a delayed or repeated record is ignored.
 * @param payload text whose meaning depends on the type
 */
public record ControlRecord(Type type, String attempt, int position, String payload) {

  /** The prefix of both logs' topic names, so that a prefixed ACL can cover both topics. */
  public static final String TOPIC_PREFIX = "__sluice_switchover_";

  /** The {@code max.message.bytes} of both logs' topics. */
  public static final int MAX_BYTES = 8 << 20;

  /** {@link ControlLog} and {@link FenceLog} list the types that each log accepts. */
  public enum Type {
    PREPARED,
    STARTED,
    FENCED,
    CLAIMED,
    COMMITTED,
    FINISHED,
    REOPENED,
    ABORTED,
    UNFENCED,
    INCOMING,
    ARRIVED,
    DELETING,
    CANCELLED,
    RESTORED
  }

  /** Creates the control log's {@code prepared} record, which belongs to no attempt. */
  public static ControlRecord prepared(String payload) {
    return new ControlRecord(Type.PREPARED, "-", 0, payload);
  }

  /**
   * Creates the record that restores a deleted control log. It holds the plan and the producer
   * table of the attempt that has claimed the source.
   */
  public static ControlRecord restored(String attempt, String plan, String producers) {
    return new ControlRecord(Type.RESTORED, attempt, 0, plan + "\n" + producers);
  }

  /** Returns empty if Sluice did not write the text. */
  public static Optional<ControlRecord> parse(String text) {
    var fields = text.split(" ", 4);
    if (fields.length < 4 || fields[1].isEmpty() || !fields[2].matches("\\d{1,9}")) {
      return Optional.empty();
    }
    for (var type : Type.values()) {
      if (label(type).equals(fields[0])) {
        return Optional.of(
            new ControlRecord(type, fields[1], Integer.parseInt(fields[2]), fields[3]));
      }
    }
    return Optional.empty();
  }

  public String format() {
    return label(type) + " " + attempt + " " + position + " " + payload;
  }

  private static String label(Type type) {
    return type.name().toLowerCase(Locale.ROOT);
  }
}
