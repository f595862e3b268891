// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The values of a filter's settings. Immutable. */
public final class Settings {

  private final Map<String, Object> values;
  private final String publicDigest;

  private Settings(Map<String, Object> values, String publicDigest) {
    this.publicDigest = publicDigest;
    this.values = values;
  }

  /**
   * Validates the configured values and applies defaults.
   *
   * @param definitions the settings of the filter type
   * @param configured the values by name, each of the Java type of its setting
   * @throws IllegalArgumentException if a setting is unknown, missing or invalid
   */
  public static Settings of(List<Setting<?>> definitions, Map<String, ?> configured) {
    var values = new HashMap<String, Object>();
    for (var setting : definitions) {
      var value =
          configured.containsKey(setting.name())
              ? configured.get(setting.name())
              : setting.defaultValue();
      if (value == null) {
        throw new IllegalArgumentException("Missing required setting '" + setting.name() + "'");
      }
      setting
          .findUnmetExpectation(value)
          .ifPresent(
              expected -> {
                throw new IllegalArgumentException(
                    "Invalid value '%s' for setting '%s': must be %s"
                        .formatted(value, setting.name(), expected));
              });
      values.put(setting.name(), value);
    }
    for (var name : configured.keySet()) {
      if (!values.containsKey(name)) {
        throw new IllegalArgumentException(
            "Unknown setting '%s'. Valid settings: %s"
                .formatted(name, definitions.stream().map(Setting::name).toList()));
      }
    }
    var published = new HashMap<>(values);
    definitions.stream()
        .filter(setting -> !setting.isInConfigHash())
        .forEach(setting -> published.remove(setting.name()));
    return new Settings(Map.copyOf(values), digestOf(published));
  }

  /** Returns the value of one of the filter type's settings. */
  public <T> T get(Setting<T> setting) {
    return setting.cast(Objects.requireNonNull(values.get(setting.name()), setting.name()));
  }

  /**
   * Returns a hex-encoded SHA-256 digest, which is stable across processes, of the values that
   * {@link Setting#withConfigHash} does not exclude. It hides them only if they cannot be guessed.
   */
  public String publicDigest() {
    return publicDigest;
  }

  private static String digestOf(Map<String, Object> values) {
    try {
      var sha = MessageDigest.getInstance("SHA-256");
      var text = new StringBuilder();
      new TreeMap<>(values)
          .forEach((name, value) -> text.append(encode(name)).append(encode(value)));
      return HexFormat.of().formatHex(sha.digest(text.toString().getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  /**
   * Prefixes each scalar with its length, so that its content cannot be mistaken for a delimiter.
   */
  private static String encode(Object value) {
    if (value instanceof List<?> list) {
      return list.stream().map(Settings::encode).collect(Collectors.joining("", "[", "]"));
    }
    var text = String.valueOf(value);
    return text.length() + ":" + text;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Settings settings && values.equals(settings.values);
  }

  @Override
  public int hashCode() {
    return values.hashCode();
  }

  /** Omits the values, because they may be secret. */
  @Override
  public String toString() {
    return "Settings" + values.keySet();
  }
}
