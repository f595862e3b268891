package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.SniHostPattern;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TlsMaterialException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/** Warns about server certificates that can be loaded, but that clients are likely to reject. */
final class CertificateChecker {

  private static final int SAN_DNS_NAME = 2;
  private static final int SAN_IP_ADDRESS = 7;

  private final X509Certificate certificate;
  private final List<String> dnsNames = new ArrayList<>();
  private final List<String> ipAddresses = new ArrayList<>();

  private CertificateChecker(X509Certificate certificate) throws CertificateParsingException {
    this.certificate = certificate;
    var entries = certificate.getSubjectAlternativeNames();
    for (var entry : entries == null ? List.<List<?>>of() : entries) {
      if (entry.get(0).equals(SAN_DNS_NAME)) {
        dnsNames.add(entry.get(1).toString().toLowerCase(Locale.ROOT));
      } else if (entry.get(0).equals(SAN_IP_ADDRESS)) {
        ipAddresses.add(entry.get(1).toString());
      }
    }
  }

  /** Returns a checker, or empty if there is no usable certificate. Blocks on file I/O. */
  static Optional<CertificateChecker> load(TlsConfig tls) {
    if (tls.key().isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(new CertificateChecker(SslContextLoader.loadCertificate(tls.key().get())));
    } catch (TlsMaterialException | CertificateParsingException | RuntimeException _) {
      // An unusable key must fail only its own listener, which reports the reason when it starts.
      return Optional.empty();
    }
  }

  /** Warns at the parent's {@code tls} key if the certificate is outside its validity period. */
  void checkValidity(ConfigTreeNode parent, Instant now) {
    var notBefore = certificate.getNotBefore().toInstant();
    var notAfter = certificate.getNotAfter().toInstant();
    if (now.isAfter(notAfter)) {
      parent.warning("tls", "the certificate expired at " + notAfter + "; clients will reject it");
    } else if (now.isBefore(notBefore)) {
      parent.warning(
          "tls",
          "the certificate is not valid before "
              + notBefore
              + "; clients will reject it until then");
    }
  }

  /** Warns if the certificate does not cover the bootstrap host or an advertised broker host. */
  void checkHosts(ConfigTreeNode parent, GatewayConfig gateway) {
    var uncovered = new LinkedHashSet<String>();
    var bootstrapHost = gateway.advertisedBootstrapAddress().host();
    if (!covers(bootstrapHost)) {
      uncovered.add(bootstrapHost);
    }
    findUncoveredBrokerHost(gateway).ifPresent(uncovered::add);
    if (!uncovered.isEmpty()) {
      var names = new StringJoiner(", ").setEmptyValue("none");
      dnsNames.forEach(name -> names.add("DNS:" + name));
      ipAddresses.forEach(address -> names.add("IP:" + address));
      parent.warning(
          "tls",
          "the certificate does not cover "
              + String.join(" or ", uncovered)
              + " (subject alternative names: "
              + names
              + "); clients that verify hostnames may reject it");
    }
  }

  private Optional<String> findUncoveredBrokerHost(GatewayConfig gateway) {
    if (gateway.nodeIdRanges().isEmpty()) {
      // The node IDs are unknown, so a wildcard or the name of any one broker is enough.
      var pattern = gateway.advertisedBrokerAddressPattern();
      var hosts = SniHostPattern.of(gateway);
      boolean covered =
          covers(gateway.advertisedBrokerHost(0))
              || (pattern.contains("$(nodeId)")
                  && dnsNames.stream()
                      .flatMap(name -> hosts.match(name).stream())
                      .anyMatch(OptionalInt::isPresent));
      return covered ? Optional.empty() : Optional.of(pattern);
    }
    return gateway.nodeIdRanges().stream()
        .flatMapToInt(range -> IntStream.rangeClosed(range.start(), range.end()))
        .limit(PortConflictDetector.MAX_PORT)
        .mapToObj(gateway::advertisedBrokerHost)
        .filter(host -> !covers(host))
        .findFirst();
  }

  /** Follows RFC 9525: a wildcard stands for the first label, and the common name is ignored. */
  private boolean covers(String host) {
    var address = ConfigValueParser.parseIpAddress(host);
    if (address.isPresent()) {
      return ipAddresses.contains(address.get().getHostAddress());
    }
    var name = host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    return dnsNames.contains(name) || dnsNames.contains(name.replaceFirst("^[^.]+\\.", "*."));
  }
}
