// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Selects the objects whose labels match all of its expressions.
 *
 * @param expressions {@code matchExpressions}, and an {@code In} for each of the {@code
 *     matchLabels}
 */
public record LabelSelector(List<Expression> expressions) {
  public static final LabelSelector ALL = new LabelSelector(List.of());

  public LabelSelector {
    expressions = List.copyOf(expressions);
  }

  /** A condition on one label. With an operator that Sluice does not know, it always holds. */
  public record Expression(String key, String operator, List<String> values) {
    public Expression {
      values = List.copyOf(values);
    }

    boolean matches(Map<String, String> labels) {
      String value = labels.get(key);
      return switch (operator) {
        case "In" -> value != null && values.contains(value);
        case "NotIn" -> value == null || !values.contains(value);
        case "Exists" -> value != null;
        case "DoesNotExist" -> value == null;
        default -> true;
      };
    }

    private Optional<String> toQuery() {
      return switch (operator) {
        case "In" -> Optional.of(key + " in (" + String.join(",", values) + ")");
        case "NotIn" -> Optional.of(key + " notin (" + String.join(",", values) + ")");
        case "Exists" -> Optional.of(key);
        case "DoesNotExist" -> Optional.of("!" + key);
        default -> Optional.empty();
      };
    }
  }

  public boolean matches(Map<String, String> labels) {
    return expressions.stream().allMatch(expression -> expression.matches(labels));
  }

  /** Combines two lists of alternatives into the alternatives that satisfy both. */
  public static List<LabelSelector> intersect(
      List<LabelSelector> first, List<LabelSelector> second) {
    return first.stream().flatMap(one -> second.stream().map(one::and)).toList();
  }

  private LabelSelector and(LabelSelector other) {
    return new LabelSelector(
        Stream.concat(expressions.stream(), other.expressions.stream()).toList());
  }

  /** Returns the selector in the API server's syntax. */
  public String toQuery() {
    return expressions.stream()
        .flatMap(expression -> expression.toQuery().stream())
        .collect(Collectors.joining(","));
  }
}
