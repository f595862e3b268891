// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import io.netty.util.NetUtil;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;

/**
 * The host names and IP addresses for which a certificate is valid.
 *
 * @param dnsNames the DNS names in lowercase, which may start with a wildcard label
 * @param ipAddresses the addresses in the format of {@link java.net.InetAddress#getHostAddress}
 */
public record SubjectAltNames(List<String> dnsNames, List<String> ipAddresses) {

  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  public SubjectAltNames {
    dnsNames = List.copyOf(dnsNames);
    ipAddresses = List.copyOf(ipAddresses);
  }

  /** Reads the names of a certificate. A missing or malformed extension has no names. */
  public static SubjectAltNames of(X509Certificate certificate) {
    var dnsNames = new ArrayList<String>();
    var ipAddresses = new ArrayList<String>();
    try {
      var entries = certificate.getSubjectAlternativeNames();
      for (var entry : entries == null ? List.<List<?>>of() : entries) {
        if (entry.get(0).equals(DNS_NAME)) {
          dnsNames.add(entry.get(1).toString().toLowerCase(Locale.ROOT));
        } else if (entry.get(0).equals(IP_ADDRESS)) {
          ipAddresses.add(entry.get(1).toString());
        }
      }
    } catch (CertificateParsingException _) {
      // Clients cannot verify such a certificate either.
    }
    return new SubjectAltNames(dnsNames, ipAddresses);
  }

  /**
   * Returns whether a client accepts the certificate for a host name or IP address. As in RFC 9525,
   * a wildcard stands for the first label, and the common name is ignored.
   */
  public boolean covers(String host) {
    var address = NetUtil.createInetAddressFromIpAddressString(host);
    if (address != null) {
      return ipAddresses.contains(address.getHostAddress());
    }
    var name = host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    return dnsNames.contains(name) || dnsNames.contains(name.replaceFirst("^[^.]+\\.", "*."));
  }

  @Override
  public String toString() {
    var names = new StringJoiner(", ").setEmptyValue("none");
    dnsNames.forEach(name -> names.add("DNS:" + name));
    ipAddresses.forEach(address -> names.add("IP:" + address));
    return names.toString();
  }
}
