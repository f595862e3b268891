// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import dev.sluice.proxy.protocol.Endpoint;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Receives the upstream broker addresses found in responses. */
@FunctionalInterface
public interface BrokerAddressListener {

  /**
   * Called on the rewriting thread before a broker's address is replaced. Must not block.
   *
   * @param nodeId a non-negative node ID
   * @param host a non-empty host
   * @param port a port from 1 to 65535
   * @param rack the rack, or null if the response does not include one
   */
  void onBrokerAddress(int nodeId, String host, int port, @Nullable String rack);

  /**
   * Called on the rewriting thread for a response that lists all live brokers, before {@link
   * #onBrokerAddress} is called for each of them. Must not block.
   *
   * @param brokers the original addresses by node ID; not empty, and not modified afterwards
   */
  default void onBrokerList(Map<Integer, Endpoint> brokers) {}
}
