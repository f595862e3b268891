// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.micro;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.policy.RollPolicy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that the microbenchmarks exercise the intended code paths. */
@Tag("integration")
class MicrobenchmarkTest {

  @Test
  void shouldRollSyntheticClusterRackByRack() {
    SyntheticCluster cluster = new SyntheticCluster(31, 5_000, 1);
    RollPlan plan =
        Planner.plan(
            cluster.snapshot(),
            cluster.history(),
            RollPolicy.DEFAULT.withMaxParallel(cluster.brokers()));
    assertThat(plan.blocked()).isEmpty();
    assertThat(plan.steps()).extracting(step -> step.targets().size()).containsExactly(10, 10, 10);
    assertThat(((RollDecision.Execute) plan.nextDecision()).targets()).hasSize(10);
  }

  @Test
  void shouldParseRequestHeaders() {
    RequestHeaderParserBenchmark benchmark = new RequestHeaderParserBenchmark();
    assertThat(benchmark.fetch()).isEqualTo(RequestHeaderParser.Result.PARSED);
    assertThat(benchmark.produce()).isEqualTo(RequestHeaderParser.Result.PARSED);
  }

  @Test
  void shouldCompleteAllInFlightRequests() {
    InFlightRequestsBenchmark benchmark = new InFlightRequestsBenchmark();
    assertThat(benchmark.fiveRequests()).isEqualTo(0 + 1 + 2 + 3 + 4);
    assertThat(benchmark.inFlightCount()).isZero();
  }

  @Test
  void shouldChangeLengthOnlyWhenResponseHasEndpoints() throws MalformedFrameException {
    NodeEndpointsRewriterBenchmark benchmark = new NodeEndpointsRewriterBenchmark();
    int expectedDelta = 3 * ("broker.here.example".length() - "broker-0.there.example".length());
    assertThat(benchmark.withoutEndpoints()).isZero();
    assertThat(benchmark.withThreeEndpoints()).isEqualTo(expectedDelta);
  }
}
