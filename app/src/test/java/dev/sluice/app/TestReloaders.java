// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ConfigDigests;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.config.ReloadConfig;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ManagementTlsReloader;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/** Creates reloaders for tests that need a management server but never reload. */
public final class TestReloaders {

  /** Accepts every configuration and does nothing. */
  public static final ManagementTlsReloader NO_MANAGEMENT_TLS =
      new ManagementTlsReloader() {
        @Override
        public Optional<String> findProblem(ManagementConfig next) {
          return Optional.empty();
        }

        @Override
        public void reconfigure(ManagementConfig next) {}

        @Override
        public void reloadCrls() {}
      };

  private TestReloaders() {}

  public static ConfigReloader withoutFile(Proxy proxy) {
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    var config =
        new ProxyServerConfig(
            ManagementConfig.DEFAULT,
            new ProxyConfig(NetworkConfig.DEFAULT, VirtualClusterFailurePolicy.DEFAULT, List.of()),
            Optional.empty(),
            ReloadConfig.DEFAULT,
            ConfigDigests.NONE);
    var configFile = new ReloadableConfigFile(loader, Optional.empty());
    return new ConfigReloader(proxy, configFile, config, Clock.systemUTC(), NO_MANAGEMENT_TLS);
  }
}
