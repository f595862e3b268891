package dev.sluice.switchover.protocol;

import java.util.Locale;
import java.util.Optional;

/**
 * A record of the {@link ControlLog} or the {@link FenceLog}. Its text is the four components,
 * separated by spaces, so that {@code kafka-console-consumer.sh} can show it.
 *
 * @param attempt a random ID without spaces. For a record that belongs to no attempt, it is {@code
 *     -}, or what the log describes.
 * @param position the log's position that the writer has last read. A record that begins an attempt
 *     counts only at that position, so a delayed or repeated one has no effect.
 * @param payload text whose meaning depends on the type
 */
public record ControlRecord(Type type, String attempt, int position, String payload) {

  /** The start of both topics' names, for ACLs. */
  public static final String TOPIC_PREFIX = "__sluice_switchover_";

  /** The topics' {@code max.message.bytes}. */
  public static final int MAX_BYTES = 8 << 20;

  /** The two logs describe which of these they accept. */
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

  /** Creates a record that belongs to no attempt. */
  public static ControlRecord prepared(String payload) {
    return new ControlRecord(Type.PREPARED, "-", 0, payload);
  }

  /** Creates the record that replaces a deleted control log, with the payloads of its commit. */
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
