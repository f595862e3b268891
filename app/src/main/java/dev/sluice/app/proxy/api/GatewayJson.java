// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import dev.sluice.app.http.Json;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.tls.ServerTlsContext;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** The advertised addresses and TLS settings of a gateway, without secrets. */
public record GatewayJson(
    String name,
    String bootstrapAddress,
    @JsonInclude(Include.NON_EMPTY) List<Broker> brokers,
    String proxyProtocol,
    @JsonInclude(Include.NON_EMPTY) List<String> bypassServers,
    @Nullable Tls tls) {

  /** The address that clients are given for a broker. */
  public record Broker(int nodeId, String address) {}

  /** TLS settings. The protocols and certificate are absent until the keys are loaded. */
  public record Tls(
      ClientAuth clientAuth,
      @JsonInclude(Include.NON_EMPTY) List<String> protocols,
      @Nullable Certificate certificate) {
    static Tls of(ClientAuth clientAuth, @Nullable ServerTlsContext context) {
      return context == null
          ? new Tls(clientAuth, List.of(), null)
          : new Tls(clientAuth, List.copyOf(context.protocols()), Certificate.of(context));
    }
  }

  /** The certificate presented to clients. */
  public record Certificate(
      String subject, String issuer, Instant notBefore, Instant notAfter, List<String> names) {
    static Certificate of(ServerTlsContext context) {
      var info = context.certificate();
      return new Certificate(
          info.subject(), info.issuer(), info.notBefore(), info.notAfter(), info.subjectAltNames());
    }
  }

  static GatewayJson of(
      GatewayConfig gateway,
      SortedMap<Integer, Endpoint> brokers,
      @Nullable ServerTlsContext context) {
    return new GatewayJson(
        gateway.name(),
        gateway.advertisedBootstrapAddress().toString(),
        brokers.entrySet().stream()
            .map(broker -> new Broker(broker.getKey(), broker.getValue().toString()))
            .toList(),
        Json.label(gateway.proxyProtocol()),
        gateway.bypassServers().stream().map(Endpoint::toString).toList(),
        gateway.tls().map(tls -> Tls.of(tls.clientAuth(), context)).orElse(null));
  }
}
