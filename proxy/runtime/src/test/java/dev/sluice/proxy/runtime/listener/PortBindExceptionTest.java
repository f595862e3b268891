// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class PortBindExceptionTest {

  private static final String HOST = "192.0.2.1";
  private static final int BOOTSTRAP_PORT = 9192;

  private final NodeAddressMapping gateway =
      new NodeAddressMapping(
          new GatewayConfig(
                  "local",
                  Optional.of(HOST),
                  new Endpoint(HOST, BOOTSTRAP_PORT),
                  new NodeRouting.ByPort(9193, List.of(new NodeIdRange("all", 0, 2))),
                  HOST)
              .withNodeRouting(
                  new NodeRouting.ByPort(9193, List.of(), 64, 9193, Optional.empty())));

  @Test
  void shouldNameBlockOfBusyAutomaticPort() {
    assertThat(failure("Address already in use", 9200))
        .hasMessage(
            "Cannot listen: port 9200 (one of the 64 broker ports of gateway local) is already in use. Free the ports, move the block of broker ports, or shorten it with nodePortCount.");
  }

  @Test
  void shouldListEveryBusyPort() {
    assertThat(failure("Address already in use", 9200, 9201))
        .hasMessageContainingAll("port 9200", "port 9201");
  }

  @Test
  void shouldReportUnavailableAddressOnce() {
    assertThat(failure("Cannot assign requested address", 9194, BOOTSTRAP_PORT, 9193))
        .hasMessageStartingWith(
            "Cannot listen: port 9192 (bootstrap of gateway local) cannot be bound on 192.0.2.1: Cannot assign requested address. Check");
  }

  private Throwable failure(String message, int... ports) {
    var failures = new ArrayList<PortBindException.Failure>();
    for (int port : ports) {
      var nodeId =
          port == BOOTSTRAP_PORT
              ? OptionalInt.empty()
              : OptionalInt.of(NodeAddressMapping.UNASSIGNED);
      var endpoint =
          new GatewayEndpoint(new InetSocketAddress(HOST, port), Optional.empty(), gateway, nodeId);
      failures.add(new PortBindException.Failure(endpoint, new BindException(message)));
    }
    return new PortBindException(failures).toInitializationException(Map.of());
  }
}
