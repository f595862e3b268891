// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import java.net.URI;
import java.util.List;

/**
 * Configures the webhook that is called when a virtual cluster fails.
 *
 * @param url the HTTP or HTTPS URL to post to
 * @param messageFormat a {@link String#format} pattern with one {@code %s} per argument
 * @param args the format arguments, in order
 */
public record FailureWebhookConfig(URI url, String messageFormat, List<Argument> args) {

  public FailureWebhookConfig {
    args = List.copyOf(args);
  }

  /** The values that a message can include. */
  public enum Argument {
    VIRTUAL_CLUSTER,
    EXCEPTION_MESSAGE
  }
}
