// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import java.util.Locale;

/** A client and a security mode, to be tested on one cluster. */
record Cell(ClientLibrary client, Security security) {

  /** Returns the name of the cell's virtual cluster. */
  String name() {
    return client.id() + "-" + security.name().toLowerCase(Locale.ROOT);
  }
}
