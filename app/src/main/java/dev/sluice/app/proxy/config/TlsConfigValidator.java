package dev.sluice.app.proxy.config;

import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsMaterialException;
import java.util.ArrayList;
import java.util.List;

/**
 * Verifies that all keys and certificates in a configuration can be loaded.
 *
 * <p>This is separate from loading the configuration, because at run time an unusable key fails
 * only the virtual cluster that uses it.
 */
public final class TlsConfigValidator {

  private final List<String> errors = new ArrayList<>();

  private TlsConfigValidator() {}

  /** Returns one message per unusable TLS section. Blocks on file I/O. */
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
    void load() throws TlsMaterialException;
  }

  private void check(VirtualClusterConfig cluster) {
    var name = "virtual cluster " + cluster.name();
    cluster
        .upstreamTls()
        .ifPresent(tls -> check(name + ", target", () -> SslContextLoader.validateClient(tls)));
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

  private void check(String location, Loader loader) {
    try {
      loader.load();
    } catch (TlsMaterialException e) {
      errors.add(location + ": " + e.message());
    }
  }
}
