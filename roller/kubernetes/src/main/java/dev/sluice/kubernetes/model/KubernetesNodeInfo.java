package dev.sluice.kubernetes.model;

import java.time.Instant;

/** A Kubernetes node that is not ready. */
public record KubernetesNodeInfo(
    String name, Instant notReadySince, String reason, String message) {

  public String describe() {
    return "Kubernetes node %s has not been ready since %s%s%s"
        .formatted(
            name,
            notReadySince,
            MessageFormats.inParentheses(reason),
            MessageFormats.afterColon(message));
  }
}
