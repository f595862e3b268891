// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Makes Awaitility poll often, and wait long enough for overloaded machines. Registered in {@code
 * META-INF/services}.
 */
public final class DefaultAwaitTimeoutExtension implements BeforeAllCallback {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Override
  public void beforeAll(ExtensionContext context) {
    Awaitility.setDefaultTimeout(TIMEOUT);
    Awaitility.setDefaultPollInterval(Duration.ofMillis(10));
  }
}
