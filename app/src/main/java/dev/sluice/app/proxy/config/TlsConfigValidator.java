// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.ClientProperties;
import dev.sluice.proxy.runtime.login.LoginRegistry;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Verifies that all keys, certificates, credentials and maps in a configuration can be loaded.
 *
 * <p>This is separate from loading the configuration, because at run time an unusable key fails
 * only the virtual cluster that uses it.
 */
public final class TlsConfigValidator {

  private final List<String> errors = new ArrayList<>();

  private TlsConfigValidator() {}

  /** Returns one message per unusable section. Blocks on file I/O. */
  public static List<String> validate(ProxyServerConfig config) {
    var validator = new TlsConfigValidator();
    config
        .management()
        .tls()
        .ifPresent(
            tls -> validator.check("management", () -> SslContextLoader.validateServer(tls)));
    config.proxy().virtualClusters().forEach(validator::check);
    return List.copyOf(validator.errors);
  }

  private interface Loader {
    void load() throws TlsMaterialException, InitializationException;
  }

  private void check(VirtualClusterConfig cluster) {
    var name = "virtual cluster " + cluster.name();
    check(name + ", target", () -> loadTarget(cluster));
    for (var gateway : cluster.gateways()) {
      gateway
          .tls()
          .ifPresent(
              tls ->
                  check(
                      name + ", gateway " + gateway.name(),
                      () -> SslContextLoader.validateServer(tls)));
    }
  }

  private static void loadTarget(VirtualClusterConfig cluster)
      throws TlsMaterialException, InitializationException {
    var tls = cluster.upstreamTls();
    if (tls.isPresent()) {
      var _ = SslContextLoader.forClient(tls.get());
    }
    if (cluster.discoveryProperties().isPresent()) {
      var file = cluster.discoveryProperties().get().path();
      var _ = BrokerLogin.forDiscovery(ClientProperties.load(file, tls.isPresent()), tls);
    }
    new LoginRegistry(cluster, Optional.empty(), Clock.systemUTC()).close();
  }

  private void check(String location, Loader loader) {
    try {
      loader.load();
    } catch (TlsMaterialException | InitializationException e) {
      errors.add(location + ": " + e.getMessage());
    }
  }
}
