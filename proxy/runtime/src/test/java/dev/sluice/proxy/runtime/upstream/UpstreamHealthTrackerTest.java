// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.upstream.UpstreamHealthTracker.RETENTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.upstream.BrokerHealth.ProbeError;
import dev.sluice.proxy.runtime.upstream.UpstreamHealth.Status;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UpstreamHealthTrackerTest {

  private static final Instant START = Instant.EPOCH;
  private static final Instant LATER = START.plus(RETENTION);
  private static final Endpoint FIRST = new Endpoint("kafka-1", 9092);
  private static final Endpoint SECOND = new Endpoint("kafka-2", 9092);
  private static final Optional<String> RESPONSE = Optional.empty();
  private static final Optional<String> REFUSED = Optional.of("connection refused");

  private final UpstreamHealthTracker tracker = new UpstreamHealthTracker();

  @BeforeEach
  void addBrokers() {
    tracker.setBootstrapServers(List.of(FIRST), false);
    tracker.updateBrokers(Map.of(1, FIRST, 2, SECOND), START);
  }

  @Test
  void shouldSummarizeResults() {
    tracker.onProbeComplete(FIRST, RESPONSE, START);
    assertThat(tracker.health().status()).isEqualTo(Status.UNKNOWN);
    tracker.onProbeComplete(SECOND, RESPONSE, START);
    assertThat(tracker.health().status()).isEqualTo(Status.HEALTHY);
    tracker.onProbeComplete(FIRST, REFUSED, START);
    assertThat(tracker.health().status()).isEqualTo(Status.DEGRADED);
    tracker.onProbeComplete(SECOND, REFUSED, START);
    assertThat(tracker.health().status()).isEqualTo(Status.UNREACHABLE);
  }

  @Test
  void shouldReportEachOutageAndRecoveryOnce() {
    assertThat(
            List.of(RESPONSE, REFUSED, REFUSED, RESPONSE, RESPONSE).stream()
                .map(error -> tracker.onProbeComplete(FIRST, error, START)))
        .containsExactly(false, true, false, true, false);
  }

  @Test
  void shouldKeepLastResponseAndLastError() {
    tracker.onProbeComplete(FIRST, RESPONSE, START);
    tracker.onProbeComplete(FIRST, REFUSED, START.plusSeconds(1));
    assertThat(tracker.health().brokers().getFirst().lastResponse()).contains(START);
    tracker.onProbeComplete(FIRST, RESPONSE, LATER);
    assertThat(tracker.health().brokers().getFirst().lastError())
        .contains(new ProbeError(START.plusSeconds(1), "connection refused"));
  }

  @Test
  void shouldForgetUnlistedBrokerAfterRetention() {
    tracker.onProbeComplete(SECOND, REFUSED, START);
    tracker.updateBrokers(Map.of(1, FIRST), START);
    assertThat(tracker.updateBrokers(Map.of(1, FIRST), LATER.minusMillis(1))).isEmpty();
    assertThat(tracker.updateBrokers(Map.of(1, FIRST), LATER)).containsExactly(2);
    assertThat(names()).containsExactly("Broker 1 at kafka-1:9092");
    assertThat(tracker.addresses()).containsExactly(FIRST);
  }

  @Test
  void shouldKeepUnlistedBrokerThatResponds() {
    tracker.onProbeComplete(SECOND, RESPONSE, START);
    tracker.updateBrokers(Map.of(1, FIRST), START);
    assertThat(tracker.updateBrokers(Map.of(1, FIRST), LATER)).isEmpty();
  }

  @Test
  void shouldRestartRetentionWhenBrokerIsListedAgain() {
    tracker.updateBrokers(Map.of(1, FIRST), START);
    tracker.updateBrokers(Map.of(1, FIRST, 2, SECOND), START.plusSeconds(1));
    assertThat(tracker.updateBrokers(Map.of(1, FIRST), LATER)).isEmpty();
  }

  @Test
  void shouldKeepBrokersWhileNoMetadataIsAvailable() {
    tracker.updateBrokers(Map.of(), START);
    assertThat(tracker.updateBrokers(Map.of(), LATER)).isEmpty();
  }

  @Test
  void shouldKeepProbingRemovedBrokerThatIsBootstrapServer() {
    tracker.updateBrokers(Map.of(2, SECOND), START);
    tracker.updateBrokers(Map.of(2, SECOND), LATER);
    assertThat(names())
        .containsExactly("Broker 2 at kafka-2:9092", "Bootstrap server kafka-1:9092");
  }

  @Test
  void shouldForgetBrokerWhoseAddressBelongsToAnother() {
    assertThat(tracker.updateBrokers(Map.of(1, FIRST, 3, SECOND), START)).containsExactly(2);
  }

  @Test
  void shouldDiscardResultsOfPreviousAddress() {
    tracker.onProbeComplete(SECOND, REFUSED, START);
    tracker.updateBrokers(Map.of(1, FIRST, 2, new Endpoint("moved", 9092)), START);
    tracker.updateBrokers(Map.of(1, FIRST, 2, SECOND), START);
    assertThat(tracker.health().brokers().getLast().reachable()).isEmpty();
  }

  @Test
  void shouldLimitNumberOfBrokers() {
    var listed = new HashMap<Integer, Endpoint>();
    for (int nodeId = 1; nodeId <= 2 * UpstreamHealthTracker.MAX_BROKERS; nodeId++) {
      listed.put(nodeId, new Endpoint("kafka-" + nodeId, 9092));
    }
    tracker.updateBrokers(listed, START);
    assertThat(names()).hasSize(UpstreamHealthTracker.MAX_BROKERS);
  }

  private List<String> names() {
    return tracker.health().brokers().stream()
        .map(broker -> broker.displayName(AddressMappings.NONE))
        .toList();
  }
}
