// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.util.List;
import java.util.Map;

/**
 * The selector and status of a PodDisruptionBudget.
 *
 * @param disruptionsAllowed the number of pods that may currently be evicted
 * @param currentHealthy the number of healthy pods
 * @param desiredHealthy the minimum number of healthy pods
 */
public record DisruptionBudgetInfo(
    String name,
    Selector selector,
    int disruptionsAllowed,
    int currentHealthy,
    int desiredHealthy) {

  public String message() {
    return "PodDisruptionBudget %s allows no evictions (healthy pods: %d, required: %d)"
        .formatted(name, currentHealthy, desiredHealthy);
  }

  /** A label selector. A pod must match all labels and all expressions. */
  public record Selector(Map<String, String> labels, List<Expression> expressions) {
    public Selector {
      labels = Map.copyOf(labels);
      expressions = List.copyOf(expressions);
    }

    public boolean matches(Map<String, String> podLabels) {
      return labels.entrySet().stream()
              .allMatch(label -> label.getValue().equals(podLabels.get(label.getKey())))
          && expressions.stream().allMatch(expression -> expression.matches(podLabels));
    }
  }

  /** One of a selector's {@code matchExpressions}. */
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
        default -> true; // Unknown operator: assume that the budget covers the pod.
      };
    }
  }
}
