// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.time.Instant;

/** A Kubernetes node that is not ready. */
public record UnreadyKubernetesNode(
    String name, Instant notReadySince, String reason, String message) {

  public String describe() {
    return "Kubernetes node %s has not been ready since %s%s%s"
        .formatted(
            name,
            notReadySince,
            TextExcerpts.inParentheses(reason),
            TextExcerpts.afterColon(message));
  }
}
