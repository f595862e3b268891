// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/** Opens Admin clients for tests. */
public final class TestAdminClients {

  private TestAdminClients() {}

  /** Opens clients without TLS, SASL or any other setting. */
  public static AdminClients plaintext(String brokers, Optional<String> controllers)
      throws IOException {
    ClientSettings.Source settings = () -> new ClientSettings(Map.of(), Optional.empty());
    return AdminClients.open(brokers, controllers, settings, settings);
  }
}
