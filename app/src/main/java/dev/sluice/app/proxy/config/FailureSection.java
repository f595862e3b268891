// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Retry;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/** The {@code proxy.onVirtualClusterFailure} section. */
record FailureSection(
    ConfigNode node,
    Serve serve,
    Optional<RetrySection> retry,
    Optional<FailureWebhookConfig> escalate) {

  private static final Pattern PLACEHOLDER = Pattern.compile("(?<!%)(?:%%)*%s");

  record RetrySection(ConfigNode node, int maxRetries, Duration backoff, Duration maxBackoff) {

    /** The default maximum yields to a longer backoff. */
    Retry toConfig() {
      boolean tooShort = maxBackoff.compareTo(backoff) < 0;
      if (tooShort && node.has("maxBackoff")) {
        node.child("maxBackoff")
            .reject("at least backoff (" + DurationFormat.format(backoff) + ")");
      }
      return new Retry(maxRetries, backoff, tooShort ? backoff : maxBackoff);
    }
  }

  VirtualClusterFailurePolicy toPolicy() {
    return new VirtualClusterFailurePolicy(serve, retry.map(RetrySection::toConfig));
  }

  Optional<FailureWebhookConfig> toWebhook() {
    escalate.ifPresent(webhook -> checkFormat(node.child("escalate"), webhook));
    return escalate;
  }

  private static void checkFormat(ConfigNode section, FailureWebhookConfig webhook) {
    long placeholders = PLACEHOLDER.matcher(webhook.messageFormat()).results().count();
    if (placeholders != webhook.args().size()) {
      section.error(
          section.has("messageFormat") ? "messageFormat" : "args",
          "the number of %%s placeholders (%d) must match the number of args (%d)"
              .formatted(placeholders, webhook.args().size()));
    }
  }
}
