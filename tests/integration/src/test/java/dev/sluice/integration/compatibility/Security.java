// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

/** How clients connect. The proxy connects to the brokers in the same way. */
enum Security {
  PLAINTEXT("Plaintext", "PLAINTEXT"),
  SCRAM("SASL/SCRAM over TLS", "SASL_SSL"),
  MTLS("Mutual TLS", "SSL");

  private final String title;
  private final String protocol;

  Security(String title, String protocol) {
    this.title = title;
    this.protocol = protocol;
  }

  String title() {
    return title;
  }

  String protocol() {
    return protocol;
  }

  /** Returns the name of the broker listener for direct clients. */
  String directListener() {
    return name();
  }

  /** Returns the name of the broker listener for the proxy. */
  String upstreamListener() {
    return "UPSTREAM_" + name();
  }
}
