// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which sections a change affects, and the choice of switch mode. */
class SwitchDecisionTest {

  private static final VirtualClusterConfig CONFIG =
      ProxyFixture.clusterConfig("one", new Endpoint("127.0.0.1", 1), 9_000);

  @ParameterizedTest
  @CsvSource({
    "DRAIN_TIMEOUT, a, a, IN_PLACE",
    "LIMITS, a, a, IN_PLACE",
    "LIMITS, a, b, IN_PLACE",
    "LIMITS, , , IN_PLACE",
    "CERTIFICATES, a, a, IN_PLACE",
    "FILTERS, a, a, IN_PLACE",
    "UPSTREAM_TLS, a, a, IN_PLACE",
    "DISCOVERY, a, a, IN_PLACE",
    "UPSTREAM_ADDRESSES, a, a, IN_PLACE",
    "UPSTREAM_ADDRESSES, a, b, DRAIN",
    "UPSTREAM_ADDRESSES, a, , DRAIN",
    "UPSTREAM_ADDRESSES, , a, DRAIN",
    "UPSTREAM_ADDRESSES, , , DRAIN",
    "GATEWAYS, a, a, HANDOVER",
    "AUTHENTICATION, a, a, HANDOVER",
    "NAMES, a, a, DRAIN"
  })
  void shouldChooseLeastDisruptiveSafeMode(
      ConfigSection section, @Nullable String currentId, @Nullable String nextId, SwitchMode mode) {
    var decision =
        SwitchDecision.choose(
            Set.of(section), Optional.ofNullable(currentId), Optional.ofNullable(nextId), false);

    assertThat(decision.mode()).isEqualTo(mode);
  }

  @Test
  void shouldNameMostDisruptiveSectionAsReason() {
    var changed = EnumSet.of(ConfigSection.LIMITS, ConfigSection.GATEWAYS, ConfigSection.NAMES);

    var decision = SwitchDecision.choose(changed, Optional.empty(), Optional.empty(), false);

    assertThat(decision.message())
        .isEqualTo(
            "Changed limits, gateways, topic and group names. Clients must reconnect because topic and group names changed.");
  }

  @Test
  void shouldCompareFiltersByTheirConfiguration() {
    var plain = ScriptedFilter.addTo(CONFIG, new ScriptedFilter(ApiSelector.NONE));
    var same = ScriptedFilter.addTo(CONFIG, new ScriptedFilter(ApiSelector.NONE));
    var renaming =
        ScriptedFilter.addTo(CONFIG, new ScriptedFilter(ApiSelector.NONE).rewritingNames());

    assertThat(ConfigSection.differences(plain, same)).isEmpty();
    assertThat(ConfigSection.differences(CONFIG, plain)).containsExactly(ConfigSection.FILTERS);
    assertThat(ConfigSection.differences(CONFIG, renaming))
        .containsExactly(ConfigSection.FILTERS, ConfigSection.NAMES);
  }

  @Test
  void shouldNoticeEveryChangeOfGatewayTrust() {
    var before = withTrust("digest", "password", ClientAuth.REQUESTED);

    assertThat(
            ConfigSection.differences(before, withTrust("other", "password", ClientAuth.REQUESTED)))
        .containsExactly(ConfigSection.CERTIFICATES);
    assertThat(
            ConfigSection.differences(before, withTrust("digest", "password", ClientAuth.REQUIRED)))
        .containsExactly(ConfigSection.AUTHENTICATION);
    assertThat(
            ConfigSection.differences(before, withTrust("digest", "other", ClientAuth.REQUESTED)))
        .containsExactly(ConfigSection.OTHER);
  }

  @Test
  void shouldNotReportAddedTlsAsChangeOfAuthentication() {
    assertThat(ConfigSection.differences(CONFIG, withTrust("digest", "password", ClientAuth.NONE)))
        .containsExactly(ConfigSection.CERTIFICATES, ConfigSection.GATEWAYS);
    assertThat(
            ConfigSection.differences(CONFIG, withTrust("digest", "password", ClientAuth.REQUIRED)))
        .contains(ConfigSection.AUTHENTICATION);
  }

  private static VirtualClusterConfig withTrust(
      String digest, String password, ClientAuth clientAuth) {
    var store =
        new KeyStoreConfig(
            new FileReference(Path.of("trust.p12"), digest),
            KeyStoreConfig.Type.PKCS12,
            Optional.of(new PasswordSource.Inline(password)));
    var tls =
        new TlsConfig(
            Optional.empty(),
            new TrustConfig.Store(store, clientAuth),
            AllowDenyList.DEFAULT,
            AllowDenyList.DEFAULT);
    return CONFIG.withGateways(List.of(CONFIG.gateways().getFirst().withTls(Optional.of(tls))));
  }
}
