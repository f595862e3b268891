package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.tls.ServerTlsContext;
import java.util.Locale;
import java.util.Optional;

/** Converts gateway addresses and TLS settings to JSON, omitting secrets. */
final class GatewayJson {

  private GatewayJson() {}

  /** Adds the gateways of a virtual cluster in configuration order. */
  static void put(ObjectNode cluster, VirtualClusterStatus status) {
    var gateways = cluster.putArray("gateways");
    for (var gateway : status.config().gateways()) {
      gateways.add(of(gateway, Optional.ofNullable(status.gatewayTls().get(gateway.name()))));
    }
  }

  private static ObjectNode of(GatewayConfig gateway, Optional<ServerTlsContext> tlsContext) {
    var node = VirtualClusterJson.object();
    node.put("name", gateway.name());
    node.put("bootstrapAddress", gateway.bootstrapAddress().toString());
    node.put("proxyProtocol", gateway.proxyProtocol().name().toLowerCase(Locale.ROOT));
    gateway
        .tls()
        .ifPresent(
            tlsConfig -> {
              var tls = node.putObject("tls").put("clientAuth", tlsConfig.clientAuth().name());
              tlsContext.ifPresent(context -> put(tls, context));
            });
    return node;
  }

  private static void put(ObjectNode tls, ServerTlsContext context) {
    tls.set("protocols", VirtualClusterJson.array(context.protocols()));
    var certificate = context.certificate();
    tls.putObject("certificate")
        .put("subject", certificate.subject())
        .put("issuer", certificate.issuer())
        .put("notBefore", VirtualClusterJson.formatTime(certificate.notBefore()))
        .put("notAfter", VirtualClusterJson.formatTime(certificate.notAfter()))
        .set("names", VirtualClusterJson.array(certificate.subjectAltNames()));
  }
}
