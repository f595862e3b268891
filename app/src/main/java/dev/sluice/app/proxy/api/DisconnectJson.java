// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.runtime.config.CertificateLending;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.RecentDisconnects;
import java.time.Instant;
import java.util.List;

/**
 * The recent refusals or abnormal disconnects of one cause, as documented in {@code openapi.json}.
 */
public record DisconnectJson(
    String cause,
    String summary,
    String remedy,
    long count,
    Instant lastAt,
    List<Address> addresses,
    boolean addressesIncomplete) {

  /** See {@link RecentDisconnects.AddressCount} for the fields. */
  public record Address(
      String address, long count, String clientId, String detail, String earlierDetail) {
    static Address of(RecentDisconnects.AddressCount count) {
      return new Address(
          count.address().getHostAddress(),
          count.count(),
          count.clientId(),
          count.detail(),
          count.earlierDetail());
    }
  }

  private record Explanation(String summary, String remedy) {}

  static DisconnectJson of(RecentDisconnects.Summary recent, String virtualCluster) {
    var explanation = explain(recent.cause(), virtualCluster);
    var addresses = recent.addresses().stream().map(Address::of).toList();
    return new DisconnectJson(
        recent.cause().label(),
        explanation.summary(),
        explanation.remedy(),
        recent.count(),
        recent.lastAt(),
        addresses,
        recent.incomplete());
  }

  private static Explanation explain(DisconnectCause cause, String virtualCluster) {
    return switch (cause) {
      case TOO_MANY_CONNECTIONS ->
          new Explanation(
              "refused at a limit",
              "These are the refused clients. To see who holds the connections, run 'sluice connections %s --count-by address'."
                  .formatted(virtualCluster));
      case TLS_FAILED ->
          new Explanation(
              "failed TLS handshake",
              "Check that the client uses TLS, that its certificate has not expired, and that each side trusts the other's CA.");
      case AUTHENTICATION_FAILED ->
          new Explanation(
              "failed login",
              "Unless the reason says otherwise, correct the client's credentials or SASL mechanism.");
      case UNAUTHENTICATED ->
          new Explanation(
              "no login",
              "Check that the client's security.protocol is SASL_SSL or SASL_PLAINTEXT.");
      case UNIDENTIFIED ->
          new Explanation(
              "no login or certificate",
              "If the brokers offer SASL, let the client log in. Otherwise: "
                  + CertificateLending.REMEDY);
      case BAD_REQUEST ->
          new Explanation(
              "wrong protocol or unreadable request",
              "Check that the client's security.protocol matches the gateway, and that only Kafka clients use the port.");
      case UNTRUSTED ->
          new Explanation(
              "client or broker is no longer trusted",
              "Unless you meant to lock it out, correct the trust store, CRL, users file or trustedSenders that the reason refers to.");
      case UPSTREAM_UNREACHABLE ->
          new Explanation(
              "no connection to the broker",
              "Clients retry while a broker restarts. If this continues, check that the broker is running, and that the proxy can use its advertised address or has a pair for it in addressMappings.");
      case UNKNOWN_BROKER ->
          new Explanation(
              "connected to the address of no live broker",
              "Clients with stale metadata and port scanners cause this. If a broker is down or has no port, the status says so.");
      case WRONG_CLUSTER ->
          new Explanation(
              "wrong Kafka cluster",
              "Check the target cluster's bootstrapServers, addressMappings and DNS names, and that no two topic prefixes overlap.");
      case REROUTED ->
          new Explanation(
              "closed after logging in to the wrong broker",
              "The proxy did not know the brokers' addresses yet, and the client can reconnect. To avoid this, give the proxy credentials in targetCluster.discovery.propertiesFile.");
      case BAD_RESPONSE ->
          new Explanation(
              "unreadable response from the broker",
              "Check that the broker's address is a Kafka listener, and whether it expects TLS.");
      case FILTERED ->
          new Explanation(
              "closed by a filter",
              "Correct the client's request or the filter's settings. The proxy's log has the details.");
      case STALLED ->
          new Explanation(
              "stalled request or response",
              "Check the network, and whether the client or the broker is overloaded.");
      case OUT_OF_MEMORY ->
          new Explanation(
              "out of memory",
              "Give the proxy more memory, or raise the virtual cluster's limits.maxMemory.");
      case FAILED ->
          new Explanation("TLS error or internal error", "Look for the error in the proxy's log.");
      case CLIENT_CLOSED, UPSTREAM_CLOSED, IDLE, DRAINED, FORCED ->
          throw new IllegalArgumentException(cause + " is routine");
    };
  }
}
