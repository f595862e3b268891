package dev.sluice.filter;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Defines the name, type and valid values of a filter setting. Declare it as a constant and use it
 * to read the value from {@link Settings}.
 *
 * <pre>{@code
 * static final Setting<Long> MAX_RECORD_SIZE =
 *     Setting.size("maxRecordSize", "The maximum size of a record.")
 *         .withDefault(1L << 20)
 *         .withValidator(bytes -> bytes > 0, "more than 0 bytes");
 * }</pre>
 *
 * @param <T> the type of the value
 */
public final class Setting<T> {

  /** The configuration syntax and Java type of a value. */
  public enum Kind {
    /** A {@code String}. */
    TEXT(String.class, "a text"),
    /** A {@code List<String>}. */
    TEXTS(List.class, "a list of texts"),
    /** A {@code Long}. */
    NUMBER(Long.class, "a whole number"),
    /** A {@code Long} number of bytes, such as {@code 1048576}, {@code 64KiB} or {@code 1MiB}. */
    SIZE(Long.class, "a size such as 64KiB"),
    /** A {@code Duration}, such as {@code 1m30s} or {@code 500ms}. */
    DURATION(Duration.class, "a duration such as 10s"),
    /** A {@code Boolean}. */
    SWITCH(Boolean.class, "true or false");

    private final Class<?> type;
    private final String inWords;

    Kind(Class<?> type, String inWords) {
      this.type = type;
      this.inWords = inWords;
    }

    /** Returns a phrase that describes valid values, for error messages. */
    public String inWords() {
      return inWords;
    }
  }

  private final String name;
  private final Kind kind;
  private final String description;
  private final @Nullable T fallback;
  private final Predicate<T> fits;
  private final String expected;

  private Setting(
      String name,
      Kind kind,
      String description,
      @Nullable T fallback,
      Predicate<T> fits,
      String expected) {
    this.name = name;
    this.kind = kind;
    this.description = description;
    this.fallback = fallback;
    this.fits = fits;
    this.expected = expected;
  }

  /** Defines a required string setting. */
  public static Setting<String> text(String name, String description) {
    return simple(name, Kind.TEXT, description);
  }

  /** Defines a required setting that is a list of strings. */
  public static Setting<List<String>> texts(String name, String description) {
    return simple(name, Kind.TEXTS, description);
  }

  /** Defines a required integer setting. */
  public static Setting<Long> number(String name, String description) {
    return simple(name, Kind.NUMBER, description);
  }

  /** Defines a required size setting, in bytes. */
  public static Setting<Long> size(String name, String description) {
    return simple(name, Kind.SIZE, description);
  }

  /** Defines a required duration setting. */
  public static Setting<Duration> duration(String name, String description) {
    return simple(name, Kind.DURATION, description);
  }

  /** Defines a required boolean setting. */
  public static Setting<Boolean> onOff(String name, String description) {
    return simple(name, Kind.SWITCH, description);
  }

  private static <T> Setting<T> simple(String name, Kind kind, String description) {
    return new Setting<>(name, kind, description, null, _ -> true, kind.inWords());
  }

  /** Returns a copy that is optional and has the given default. */
  public Setting<T> orElse(T value) {
    return new Setting<>(name, kind, description, value, fits, expected);
  }

  /**
   * Returns a copy with the given validator, which replaces any previous one.
   *
   * @param expected describes valid values in error messages, such as {@code a number from 1 to 10}
   */
  public Setting<T> checked(Predicate<T> fits, String expected) {
    return new Setting<>(name, kind, description, fallback, fits, expected);
  }

  /** Returns the configuration key, in lower camel case. */
  public String name() {
    return name;
  }

  /** Returns the kind of value. */
  public Kind kind() {
    return kind;
  }

  /** Returns a one-sentence description of the setting. */
  public String description() {
    return description;
  }

  /** Returns whether the setting has no default. */
  public boolean isRequired() {
    return fallback == null;
  }

  /** Returns the default, or null if the setting is required. */
  @Nullable T fallback() {
    return fallback;
  }

  /** Returns a description of the valid values if the value is invalid, or empty otherwise. */
  public Optional<String> objection(Object value) {
    return kind.type.isInstance(value) && fits.test(typed(value))
        ? Optional.empty()
        : Optional.of(expected);
  }

  /** Casts a value that has passed {@link #objection}. */
  @SuppressWarnings("unchecked")
  T typed(Object value) {
    return (T) value;
  }
}
