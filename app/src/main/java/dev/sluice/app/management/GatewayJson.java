package dev.sluice.app.management;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.proxy.GatewayConfig;
import dev.sluice.proxy.VirtualClusterStatus;
import dev.sluice.proxy.tls.ServerTlsContext;
import java.util.Locale;
import java.util.Optional;

/** Converts gateway addresses and TLS settings to JSON, omitting secrets. */
final class GatewayJson {

  private GatewayJson() {}

  /** Adds the gateways of a virtual cluster in configuration order. */
  static void put(ObjectNode cluster, VirtualClusterStatus view) {
    var gateways = cluster.putArray("gateways");
    for (var gateway : view.spec().gateways()) {
      gateways.add(of(gateway, Optional.ofNullable(view.gatewayTls().get(gateway.name()))));
    }
  }

  private static ObjectNode of(GatewayConfig gateway, Optional<ServerTlsContext> spoken) {
    var node = VirtualClusterJson.object();
    node.put("name", gateway.name());
    node.put("bootstrapAddress", gateway.bootstrapAddress().toString());
    node.put("proxyProtocol", gateway.proxyProtocol().name().toLowerCase(Locale.ROOT));
    gateway
        .tls()
        .ifPresent(
            asked -> {
              var tls = node.putObject("tls").put("clientAuth", asked.clientAuth().name());
              spoken.ifPresent(made -> put(tls, made));
            });
    return node;
  }

  private static void put(ObjectNode tls, ServerTlsContext made) {
    tls.set("protocols", VirtualClusterJson.array(made.protocols()));
    var shown = made.shown();
    tls.putObject("certificate")
        .put("subject", shown.subject())
        .put("issuer", shown.issuer())
        .put("notBefore", VirtualClusterJson.time(shown.notBefore()))
        .put("notAfter", VirtualClusterJson.time(shown.notAfter()))
        .set("names", VirtualClusterJson.array(shown.names()));
  }
}
