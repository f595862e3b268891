package dev.sluice.bench.micro;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.Planner;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPlan;
import dev.sluice.planner.RollPolicy;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.RequestHeaderParser;
import org.junit.jupiter.api.Test;

/** Verifies that the microbenchmarks exercise the intended code paths. */
class MicroTest {

  @Test
  void a_large_cluster_is_rolled_rack_by_rack() {
    LargeCluster cluster = new LargeCluster(31, 5_000, 1);
    RollPlan forecast =
        Planner.forecast(
            cluster.view(),
            RollHistory.EMPTY,
            RollPolicy.DEFAULT.withMaxParallel(cluster.servers()));
    assertThat(forecast.blocked()).isEmpty();
    assertThat(forecast.steps())
        .extracting(step -> step.targets().size())
        .containsExactlyInAnyOrder(11, 10, 10);
  }

  @Test
  void requests_are_peeked_to_the_end() {
    RequestPeekBenchmark micro = new RequestPeekBenchmark();
    assertThat(micro.fetch()).isEqualTo(RequestHeaderParser.Outcome.PEEKED);
    assertThat(micro.produce()).isEqualTo(RequestHeaderParser.Outcome.PEEKED);
  }

  @Test
  void what_was_asked_is_written_in_the_end() {
    InFlightBenchmark micro = new InFlightBenchmark();
    assertThat(micro.fiveRequests()).isEqualTo(0 + 1 + 2 + 3 + 4);
    assertThat(micro.inFlight()).isZero();
  }

  @Test
  void responses_change_where_they_name_brokers() throws MalformedFrameException {
    EndpointSkimBenchmark micro = new EndpointSkimBenchmark();
    int shorterHosts = 3 * ("broker.here.example".length() - "broker-0.there.example".length());
    assertThat(micro.withoutEndPoints()).isZero();
    assertThat(micro.withThreeEndPoints()).isEqualTo(shorterHosts);
  }
}
