// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The query parameters of a request. Unknown, repeated and invalid ones fail the request with 400,
 * because ignoring one could change something that the caller did not mean to change.
 */
public final class QueryParameters {
  private final Map<String, List<String>> values;

  public QueryParameters(Map<String, List<String>> values, String... supported) {
    this.values = values;
    for (var parameter : values.entrySet()) {
      var name = parameter.getKey();
      if (!List.of(supported).contains(name)) {
        throw new ProblemException(
            400,
            "Unknown query parameter '%s'. Supported parameters: %s."
                .formatted(name, String.join(", ", supported)));
      }
      if (parameter.getValue().size() > 1) {
        throw new ProblemException(400, "Query parameter " + name + " must not be repeated.");
      }
    }
  }

  /** Returns the value, unless it is absent or empty. */
  public Optional<String> get(String name) {
    return values.getOrDefault(name, List.of()).stream()
        .findFirst()
        .filter(text -> !text.isEmpty());
  }

  public String require(String name) {
    return get(name)
        .orElseThrow(
            () -> new ProblemException(400, "Query parameter " + name + " is missing or empty."));
  }

  /** Returns false if the flag is absent. It must not be empty: {@code ?dryRun} is not false. */
  public boolean flag(String name) {
    return values.containsKey(name) && oneOf(name, List.of("true", "false"), "").equals("true");
  }

  public String oneOf(String name, Collection<String> allowed, String defaultValue) {
    var value = get(name).orElse(defaultValue);
    if (!allowed.contains(value)) {
      throw invalid(name, "one of " + String.join(", ", allowed), value);
    }
    return value;
  }

  /** Returns a number that is not negative. */
  public OptionalInt integer(String name, int min, int max) {
    var text = get(name);
    if (text.isEmpty()) {
      return OptionalInt.empty();
    }
    long value = text.get().matches("[0-9]{1,10}") ? Long.parseLong(text.get()) : -1;
    if (value < min || value > max) {
      throw invalid(name, "a number from " + min + " to " + max, text.get());
    }
    return OptionalInt.of((int) value);
  }

  private static ProblemException invalid(String name, String expected, String value) {
    return new ProblemException(
        400, "Query parameter %s must be %s, but is '%s'.".formatted(name, expected, value));
  }
}
