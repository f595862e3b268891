// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecentErrorsTest {

  private final RecentErrors errors = new RecentErrors(ApiKeys.PRODUCE);
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");

  @Test
  void shouldReportLastingErrorWithItsClientUntilItEnds() {
    run(60, 10, 0, Errors.NONE, "");
    run(11, 1, 9, Errors.NOT_ENOUGH_REPLICAS, "billing");

    var lasting = errors.findLasting().getFirst();
    assertThat(lasting.error().name()).isEqualTo("NOT_ENOUGH_REPLICAS");
    assertThat(lasting.clientId()).contains("billing");
    assertThat(lasting.isOutage()).isTrue();
    assertThat(lasting.failed()).isEqualTo(99);
    assertThat(lasting.total()).isBetween(250L, 300L);

    run(10, 10, 0, Errors.NONE, "");
    assertThat(errors.findLasting()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void shouldIgnoreBurstOfFiveSeconds(int offset) {
    run(offset, 1, 0, Errors.NONE, "");
    run(5, 0, 1000, Errors.NOT_ENOUGH_REPLICAS, "billing");

    assertThat(errors.findLasting()).isEmpty();
  }

  @Test
  void shouldReportMovingLeadersOnlyIfMostResponsesFail() {
    run(60, 7, 3, Errors.NOT_LEADER_OR_FOLLOWER, "billing");
    assertThat(errors.findLasting()).isEmpty();

    run(30, 3, 7, Errors.NOT_LEADER_OR_FOLLOWER, "billing");
    assertThat(errors.findLasting()).singleElement().matches(lasting -> !lasting.isOutage());
  }

  @Test
  void shouldTakeNeitherClientsErrorsNorFewOfKafkasForOutage() {
    for (int second = 0; second < 30; second++) {
      run(1, 0, 100, Errors.TOPIC_AUTHORIZATION_FAILED, "noisy");
      errors.recordFailure(KafkaError.forCode(Errors.NOT_ENOUGH_REPLICAS.code()), "c" + second % 3);
    }

    assertThat(errors.findLasting())
        .noneMatch(RecentErrors.Lasting::isOutage)
        .map(
            lasting ->
                lasting.error().name() + " " + lasting.percent() + lasting.clientId().orElse(""))
        .containsExactlyInAnyOrder("TOPIC_AUTHORIZATION_FAILED 99noisy", "NOT_ENOUGH_REPLICAS 0");
  }

  @Test
  void shouldIgnoreBurstsWithPausesBetweenThem() {
    for (int restart = 0; restart < 5; restart++) {
      run(10, 1, 0, Errors.NONE, "");
      run(2, 0, 100, Errors.NOT_ENOUGH_REPLICAS, "billing");
      assertThat(errors.findLasting()).isEmpty();
    }
  }

  @Test
  void shouldAlertOnExactlyTheErrorsOfTheCluster() throws IOException {
    var rules = Files.readString(Path.of("../../deploy/monitoring/prometheus-alerts.yaml"));
    var selector = Pattern.compile("sluice_kafka_errors_total\\{error=~\"(.*?)\"").matcher(rules);

    assertThat(selector.results().findFirst().orElseThrow().group(1).split("\\|", -1))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Errors.values())
                .map(error -> KafkaError.forCode(error.code()))
                .filter(error -> error.kind() == KafkaError.Kind.CLUSTER)
                .map(KafkaError::name)
                .toList());
  }

  /** Records the given numbers of responses in each second. */
  private void run(int seconds, int successes, int failures, Errors error, String clientId) {
    for (int second = 0; second < seconds; second++) {
      errors.advance(now);
      for (int i = 0; i < successes; i++) {
        errors.recordSuccess();
      }
      for (int i = 0; i < failures; i++) {
        errors.recordFailure(KafkaError.forCode(error.code()), clientId);
      }
      now = now.plusSeconds(1);
    }
  }
}
