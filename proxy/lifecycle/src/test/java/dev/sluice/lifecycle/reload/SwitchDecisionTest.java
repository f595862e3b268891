package dev.sluice.lifecycle.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.reload.SwitchDecision.Because;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the choice of switch mode. */
class SwitchDecisionTest {

  @ParameterizedTest
  @CsvSource({
    "DRAIN_TIMEOUT, IN_PLACE",
    "LIMITS, IN_PLACE",
    "LOGGING, IN_PLACE",
    "CERTIFICATES, IN_PLACE",
    "FILTERS, IN_PLACE",
    "UPSTREAM_ADDRESSES, IN_PLACE",
    "UPSTREAM_TLS, IN_PLACE",
    "GATEWAYS, HANDOVER",
    "AUTHENTICATION, HANDOVER",
    "API_VERSIONS, HANDOVER",
    "NAMES, DRAIN"
  })
  void each_aspect_has_its_least_disruptive_way(ConfigSection aspect, Way way) {
    assertThat(
            SwitchDecision.of(
                Set.of(aspect), UpstreamIdentity.SAME, ReloadStrategy.LEAST_DISRUPTIVE))
        .isEqualTo(new SwitchDecision(way, Because.OF_WHAT_CHANGED, Set.of(aspect)));
  }

  @Test
  void the_most_demanding_aspect_decides_and_is_named() {
    var choice =
        SwitchDecision.of(
            EnumSet.of(ConfigSection.LIMITS, ConfigSection.GATEWAYS),
            UpstreamIdentity.SAME,
            ReloadStrategy.LEAST_DISRUPTIVE);

    assertThat(choice)
        .isEqualTo(
            new SwitchDecision(
                Way.HANDOVER, Because.OF_WHAT_CHANGED, Set.of(ConfigSection.GATEWAYS)));
    assertThat(choice.sentence()).isEqualTo("gateways changed");
  }

  @Test
  void another_kafka_cluster_is_never_seen_beside_the_old_one() {
    assertThat(behindOtherAddresses(UpstreamIdentity.OTHER))
        .extracting(SwitchDecision::way, SwitchDecision::because)
        .containsExactly(Way.DRAIN, Because.ANOTHER_KAFKA_CLUSTER);
  }

  @Test
  void a_kafka_cluster_that_does_not_say_who_it_is_counts_as_another() {
    assertThat(behindOtherAddresses(UpstreamIdentity.UNKNOWN))
        .extracting(SwitchDecision::way, SwitchDecision::because)
        .containsExactly(Way.DRAIN, Because.UNKNOWN_KAFKA_CLUSTER);
  }

  @ParameterizedTest
  @EnumSource(UpstreamIdentity.class)
  void whoever_is_behind_unchanged_addresses_is_not_asked(UpstreamIdentity upstream) {
    assertThat(
            SwitchDecision.of(
                    Set.of(ConfigSection.LIMITS), upstream, ReloadStrategy.LEAST_DISRUPTIVE)
                .way())
        .isEqualTo(Way.IN_PLACE);
  }

  @ParameterizedTest
  @EnumSource(ConfigSection.class)
  void the_strategy_drain_drains_always(ConfigSection aspect) {
    assertThat(SwitchDecision.of(Set.of(aspect), UpstreamIdentity.SAME, ReloadStrategy.DRAIN))
        .isEqualTo(new SwitchDecision(Way.DRAIN, Because.OF_THE_STRATEGY, Set.of()));
  }

  @Test
  void kafka_clusters_are_told_apart_by_their_ids() {
    assertThat(UpstreamIdentity.of(Optional.of("a"), Optional.of("a")))
        .isEqualTo(UpstreamIdentity.SAME);
    assertThat(UpstreamIdentity.of(Optional.of("a"), Optional.of("b")))
        .isEqualTo(UpstreamIdentity.OTHER);
    assertThat(UpstreamIdentity.of(Optional.of("a"), Optional.empty()))
        .isEqualTo(UpstreamIdentity.UNKNOWN);
    assertThat(UpstreamIdentity.of(Optional.empty(), Optional.of("a")))
        .isEqualTo(UpstreamIdentity.UNKNOWN);
  }

  private static SwitchDecision behindOtherAddresses(UpstreamIdentity upstream) {
    return SwitchDecision.of(
        EnumSet.of(ConfigSection.UPSTREAM_ADDRESSES, ConfigSection.LIMITS),
        upstream,
        ReloadStrategy.LEAST_DISRUPTIVE);
  }

  @Test
  void before_anybody_was_asked_an_address_may_lead_to_the_same_kafka_cluster_or_another() {
    assertThat(
            SwitchDecision.possible(
                Set.of(ConfigSection.UPSTREAM_ADDRESSES, ConfigSection.GATEWAYS),
                ReloadStrategy.LEAST_DISRUPTIVE))
        .containsExactly(Way.HANDOVER, Way.DRAIN);
    assertThat(
            SwitchDecision.possible(Set.of(ConfigSection.LIMITS), ReloadStrategy.LEAST_DISRUPTIVE))
        .containsExactly(Way.IN_PLACE);
    assertThat(SwitchDecision.possible(Set.of(ConfigSection.LIMITS), ReloadStrategy.DRAIN))
        .containsExactly(Way.DRAIN);
  }
}
