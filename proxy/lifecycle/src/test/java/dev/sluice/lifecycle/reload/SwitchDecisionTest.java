package dev.sluice.lifecycle.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.reload.SwitchDecision.Reason;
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
    "DISCOVERY, IN_PLACE",
    "GATEWAYS, HANDOVER",
    "AUTHENTICATION, HANDOVER",
    "API_VERSIONS, HANDOVER",
    "NAMES, DRAIN"
  })
  void shouldChooseMinimumModeForEachSection(ConfigSection section, SwitchMode mode) {
    assertThat(
            SwitchDecision.of(
                Set.of(section), UpstreamClusterMatch.SAME, ReloadStrategy.LEAST_DISRUPTIVE))
        .isEqualTo(new SwitchDecision(mode, Reason.CHANGED_SECTIONS, Set.of(section)));
  }

  @Test
  void shouldChooseModeOfMostDisruptiveSection() {
    var decision =
        SwitchDecision.of(
            EnumSet.of(ConfigSection.LIMITS, ConfigSection.GATEWAYS),
            UpstreamClusterMatch.SAME,
            ReloadStrategy.LEAST_DISRUPTIVE);

    assertThat(decision)
        .isEqualTo(
            new SwitchDecision(
                SwitchMode.HANDOVER, Reason.CHANGED_SECTIONS, Set.of(ConfigSection.GATEWAYS)));
    assertThat(decision.message()).isEqualTo("gateways changed");
  }

  @Test
  void shouldDrainWhenKafkaClusterDiffers() {
    assertThat(decideForNewUpstream(UpstreamClusterMatch.OTHER))
        .extracting(SwitchDecision::mode, SwitchDecision::reason)
        .containsExactly(SwitchMode.DRAIN, Reason.DIFFERENT_KAFKA_CLUSTER);
  }

  @Test
  void shouldDrainWhenKafkaClusterIsUnknown() {
    assertThat(decideForNewUpstream(UpstreamClusterMatch.UNKNOWN))
        .extracting(SwitchDecision::mode, SwitchDecision::reason)
        .containsExactly(SwitchMode.DRAIN, Reason.UNKNOWN_KAFKA_CLUSTER);
  }

  @ParameterizedTest
  @EnumSource(UpstreamClusterMatch.class)
  void shouldIgnoreUpstreamIdentityWhenAddressesAreUnchanged(UpstreamClusterMatch upstream) {
    assertThat(
            SwitchDecision.of(
                    Set.of(ConfigSection.LIMITS), upstream, ReloadStrategy.LEAST_DISRUPTIVE)
                .mode())
        .isEqualTo(SwitchMode.IN_PLACE);
  }

  @ParameterizedTest
  @EnumSource(ConfigSection.class)
  void shouldAlwaysDrainWithDrainStrategy(ConfigSection section) {
    assertThat(SwitchDecision.of(Set.of(section), UpstreamClusterMatch.SAME, ReloadStrategy.DRAIN))
        .isEqualTo(new SwitchDecision(SwitchMode.DRAIN, Reason.DRAIN_STRATEGY, Set.of()));
  }

  @Test
  void shouldCompareKafkaClustersById() {
    assertThat(UpstreamClusterMatch.of(Optional.of("a"), Optional.of("a")))
        .isEqualTo(UpstreamClusterMatch.SAME);
    assertThat(UpstreamClusterMatch.of(Optional.of("a"), Optional.of("b")))
        .isEqualTo(UpstreamClusterMatch.OTHER);
    assertThat(UpstreamClusterMatch.of(Optional.of("a"), Optional.empty()))
        .isEqualTo(UpstreamClusterMatch.UNKNOWN);
    assertThat(UpstreamClusterMatch.of(Optional.empty(), Optional.of("a")))
        .isEqualTo(UpstreamClusterMatch.UNKNOWN);
  }

  private static SwitchDecision decideForNewUpstream(UpstreamClusterMatch upstream) {
    return SwitchDecision.of(
        EnumSet.of(ConfigSection.UPSTREAM_ADDRESSES, ConfigSection.LIMITS),
        upstream,
        ReloadStrategy.LEAST_DISRUPTIVE);
  }
}
