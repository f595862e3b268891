package dev.sluice.protocol.rewrite;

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
}
