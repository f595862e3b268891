package dev.sluice.app.configuration;

import dev.sluice.proxy.VirtualClusterConfig;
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
public final class TlsCheck {

  private final List<String> objections = new ArrayList<>();

  private TlsCheck() {}

  /** Returns one message per unusable TLS section. Blocks on file I/O. */
  public static List<String> objections(ProxyServerConfig configuration) {
    var check = new TlsCheck();
    configuration
        .management()
        .tls()
        .ifPresent(
            tls -> check.open("management", () -> SslContextLoader.checkTowardsClients(tls)));
    configuration.proxy().virtualClusters().forEach(check::open);
    return List.copyOf(check.objections);
  }

  private interface Opening {
    void open() throws TlsMaterialException;
  }

  private void open(VirtualClusterConfig cluster) {
    var name = "virtual cluster " + cluster.name();
    cluster
        .upstreamTls()
        .ifPresent(tls -> open(name + ", target", () -> SslContextLoader.checkTowardsBrokers(tls)));
    for (var gateway : cluster.gateways()) {
      gateway
          .tls()
          .ifPresent(
              tls ->
                  open(
                      name + ", gateway " + gateway.name(),
                      () -> SslContextLoader.checkTowardsClients(tls)));
    }
  }

  private void open(String where, Opening opening) {
    try {
      opening.open();
    } catch (TlsMaterialException e) {
      objections.add(where + ": " + e.sentence());
    }
  }
}
