// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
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
    STRING(String.class, "a string"),
    /** A {@code List<String>}. */
    STRING_LIST(List.class, "a list of strings"),
    /** A {@code Long}. */
    NUMBER(Long.class, "an integer"),
    /** A {@code Long} number of bytes, such as {@code 1048576}, {@code 64KiB} or {@code 1MiB}. */
    SIZE(Long.class, "a size such as 64KiB"),
    /** A {@code Duration}, such as {@code 1m30s} or {@code 500ms}. */
    DURATION(Duration.class, "a duration such as 10s"),
    /** A {@code Boolean}. */
    BOOLEAN(Boolean.class, "true or false");

    private final Class<?> type;
    private final String description;

    Kind(Class<?> type, String description) {
      this.type = type;
      this.description = description;
    }

    /** Returns a phrase that describes valid values, for error messages. */
    public String description() {
      return description;
    }
  }

  private static final Pattern SECRET_NAME =
      Pattern.compile("(?i).*(password|passphrase|secret|token|credential|key).*");

  private final String name;
  private final Kind kind;
  private final String description;
  private final @Nullable T defaultValue;
  private final Predicate<T> validator;
  private final String expected;
  private final boolean inConfigHash;

  private Setting(
      String name,
      Kind kind,
      String description,
      @Nullable T defaultValue,
      Predicate<T> validator,
      String expected,
      boolean inConfigHash) {
    this.name = name;
    this.kind = kind;
    this.description = description;
    this.defaultValue = defaultValue;
    this.validator = validator;
    this.expected = expected;
    this.inConfigHash = inConfigHash;
  }

  /** Defines a required string setting. */
  public static Setting<String> string(String name, String description) {
    return required(name, Kind.STRING, description);
  }

  /** Defines a required setting that is a list of strings. */
  public static Setting<List<String>> stringList(String name, String description) {
    return required(name, Kind.STRING_LIST, description);
  }

  /** Defines a required integer setting. */
  public static Setting<Long> number(String name, String description) {
    return required(name, Kind.NUMBER, description);
  }

  /** Defines a required size setting, in bytes. */
  public static Setting<Long> size(String name, String description) {
    return required(name, Kind.SIZE, description);
  }

  /** Defines a required duration setting. */
  public static Setting<Duration> duration(String name, String description) {
    return required(name, Kind.DURATION, description);
  }

  /** Defines a required boolean setting. */
  public static Setting<Boolean> bool(String name, String description) {
    return required(name, Kind.BOOLEAN, description);
  }

  private static <T> Setting<T> required(String name, Kind kind, String description) {
    boolean text = kind == Kind.STRING || kind == Kind.STRING_LIST;
    boolean inConfigHash = !(text && SECRET_NAME.matcher(name).matches());
    return new Setting<>(
        name, kind, description, null, _ -> true, kind.description(), inConfigHash);
  }

  /** Returns a copy that is optional and has the given default. */
  public Setting<T> withDefault(T value) {
    return new Setting<>(name, kind, description, value, validator, expected, inConfigHash);
  }

  /**
   * Returns a copy with the given validator, which replaces any previous one.
   *
   * @param expected describes valid values in error messages, such as {@code a number from 1 to 10}
   */
  public Setting<T> withValidator(Predicate<T> validator, String expected) {
    return new Setting<>(name, kind, description, defaultValue, validator, expected, inConfigHash);
  }

  /**
   * Returns a copy that is or is not part of the published configuration hash. Exclude a secret,
   * which could be guessed from the hash, and a value that differs between instances, such as a
   * path. By default, only strings and string lists are excluded whose name contains password,
   * passphrase, secret, token, credential or key.
   */
  public Setting<T> withConfigHash(boolean included) {
    return new Setting<>(name, kind, description, defaultValue, validator, expected, included);
  }

  boolean isInConfigHash() {
    return inConfigHash;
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
    return defaultValue == null;
  }

  /** Returns the default, or null if the setting is required. */
  @Nullable T defaultValue() {
    return defaultValue;
  }

  /** Returns a description of the valid values if the value is invalid, or empty otherwise. */
  public Optional<String> findUnmetExpectation(Object value) {
    return kind.type.isInstance(value) && validator.test(cast(value))
        ? Optional.empty()
        : Optional.of(expected);
  }

  /** Casts a value that has passed {@link #findUnmetExpectation}. */
  @SuppressWarnings("unchecked")
  T cast(Object value) {
    return (T) value;
  }
}
