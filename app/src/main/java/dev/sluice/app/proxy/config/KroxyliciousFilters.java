package dev.sluice.app.proxy.config;

import java.util.Optional;

/** Explains the filter types of Kroxylicious, which cannot run in Sluice. */
final class KroxyliciousFilters {

  private KroxyliciousFilters() {}

  /**
   * Names the missing feature and any replacement.
   *
   * @param type a simple or fully qualified class name
   * @return empty if the type is not a known Kroxylicious filter
   */
  static Optional<String> describeAlternative(String type) {
    var name = type.substring(type.lastIndexOf('.') + 1).replaceFirst("FilterFactory$", "");
    return Optional.ofNullable(
        switch (name) {
          case "RecordEncryption", "EnvelopeEncryption" -> "Sluice has no record encryption";
          case "RecordValidation" ->
              "Sluice has no schema or signature validation, but see its ProduceValidation filter";
          case "Authorization" -> "Sluice has no authorization filter, so use Kafka ACLs";
          case "OauthBearerValidation" ->
              "Sluice has no OAUTHBEARER validation and passes tokens to the brokers";
          case "SaslTermination", "SaslInspection" ->
              "Sluice has no SASL termination or inspection and passes SASL to the brokers";
          case "MultiTenant", "MultiTenantTransformation", "EntityIsolation" ->
              "Sluice isolates tenants with its TopicPrefix filter instead";
          case "ProduceRequestTransformation", "FetchResponseTransformation" ->
              "Sluice has no record transformation filter";
          case "ProtocolLogger" -> "Sluice logs requests with its AuditLog filter instead";
          default -> null;
        });
  }
}
