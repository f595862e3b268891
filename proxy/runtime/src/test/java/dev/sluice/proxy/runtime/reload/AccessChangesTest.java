// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AccessChangesTest {

  private static final ClientPrincipal KEPT = ClientPrincipal.tokenSubject("kept");

  @Test
  void shouldAdviseOnlyReloadForTokenSubject() {
    assertThat(warningAfterRemoving(ClientPrincipal.tokenSubject("reports")))
        .contains("still admits: token subject reports.", "reload again")
        .doesNotContain("CRL", "user");
  }

  @Test
  void shouldAdviseCrlForCertificate() {
    assertThat(warningAfterRemoving(ClientPrincipal.certificate("CN=billing")))
        .contains("CRL")
        .doesNotContain("user");
  }

  private static String warningAfterRemoving(ClientPrincipal client) {
    return AccessChanges.findIgnoredRemoval(admitting(KEPT, client), admitting(KEPT)).orElseThrow();
  }

  private static VirtualClusterConfig admitting(ClientPrincipal... clients) {
    var config = ProxyFixture.clusterConfig("orders", new Endpoint("kafka", 9092), 9192);
    var login = LoginConfig.read(List.of(clients), Path.of("unused.properties"));
    return ConfigOverrides.withLogins(config, Optional.empty(), List.of(login));
  }
}
