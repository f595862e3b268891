package dev.sluice.app.management;

import dev.sluice.app.configuration.ConfigurationSchema;
import dev.sluice.app.configuration.ManagementConfig;
import dev.sluice.app.configuration.ProxyConfigLoader;
import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.app.configuration.ReloadConfig;
import dev.sluice.app.reload.ReloadFiles;
import dev.sluice.app.reload.Reloader;
import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.proxy.NetworkConfig;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.ProxyConfig;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/** Creates reloaders for tests that need a management server but never reload. */
final class Reloaders {

  private Reloaders() {}

  static Reloader withoutFile(Proxy proxy) {
    var reader = new ProxyConfigLoader(ConfigurationSchema.load(), _ -> Optional.empty());
    var began =
        new ProxyServerConfig(
            ManagementConfig.DEFAULT,
            new ProxyConfig(NetworkConfig.DEFAULT, FailurePolicy.DEFAULT, List.of()),
            Optional.empty(),
            ReloadConfig.DEFAULT);
    var files = new ReloadFiles(reader, Optional.empty());
    return new Reloader(proxy, files, began, Clock.systemUTC());
  }
}
