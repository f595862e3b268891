package dev.sluice.kubernetes;

import java.time.Instant;

/** A Kubernetes node that is not ready. */
record KubernetesNodeInfo(String name, Instant since, String reason, String message) {

  String sentence() {
    return "its node %s is not ready since %s%s%s"
        .formatted(
            name, since, MessageFormats.inBrackets(reason), MessageFormats.afterColon(message));
  }
}
