// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import dev.sluice.proxy.protocol.Endpoint;
import org.jspecify.annotations.Nullable;

/** Maps node IDs to the addresses that the proxy advertises to clients. */
@FunctionalInterface
public interface AdvertisedAddresses {

  /**
   * Returns the advertised address of a broker, or null if the broker is not mapped. Called on the
   * rewriting thread once per broker and response; must not block.
   */
  @Nullable Endpoint addressOf(int nodeId);
}
