// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UnmappedNodeTrackerTest {

  private final UnmappedNodeTracker unmappedNodes =
      new UnmappedNodeTracker(List.of(gateway("inside", 0, 3), gateway("outside", 0, 2)));

  @Test
  void shouldNotWarnAboutBrokerMappedByEveryGateway() {
    assertThat(unmappedNodes.maybeReport(2)).isEmpty();
  }

  @Test
  void shouldWarnOnceAndNameGatewayWhenBrokerIsUnmapped() {
    assertThat(unmappedNodes.maybeReport(3).orElseThrow())
        .contains("broker 3", "nodeIdRanges", "gateway outside")
        .doesNotContain("inside");
    assertThat(unmappedNodes.maybeReport(3)).isEmpty();
    assertThat(unmappedNodes.maybeReport(4).orElseThrow())
        .contains("gateway inside", "gateway outside");
    assertThat(unmappedNodes.nodeIds()).containsExactly(3, 4);
  }

  @Test
  void shouldLimitNumberOfWarnings() {
    assertThat(
            IntStream.range(100, 200)
                .mapToObj(unmappedNodes::maybeReport)
                .flatMap(Optional::stream))
        .hasSize(UnmappedNodeTracker.MAX_REPORTED);
  }

  private static NodeAddressMapping gateway(String name, int start, int end) {
    return new NodeAddressMapping(
        new GatewayConfig(
            name,
            Optional.empty(),
            new Endpoint("localhost", 9192),
            new NodeRouting.ByPort(
                9193, List.of(new GatewayConfig.NodeIdRange("brokers", start, end))),
            "localhost"));
  }
}
