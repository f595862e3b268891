// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import dev.sluice.bench.model.Workload;
import java.util.List;
import java.util.stream.Stream;

/**
 * A proxy and its configuration.
 *
 * @param topicPrefix what it adds to topic names. If set, the filter {@code tenant} is defined with
 *     it.
 * @param extraKeys further keys of its virtual cluster, as YAML without indentation, or further
 *     lines of HAProxy's {@code listen} section
 */
public record ProxyVariant(
    String name, Program program, Security security, String topicPrefix, String extraKeys) {

  /** What a variant runs. */
  public enum Program {
    SLUICE,
    /** Another build of Sluice. */
    BASELINE,
    HAPROXY
  }

  /** How its connections to clients and to the broker are secured. */
  public enum Security {
    NONE,
    TLS,
    /** The clients' SCRAM login passes through. */
    SASL,
    /** The proxy checks that login, and then logs in to the broker with the same credentials. */
    LOGINS
  }

  public static final ProxyVariant SLUICE =
      new ProxyVariant("sluice", Program.SLUICE, Security.NONE, "", "");
  public static final ProxyVariant BASELINE =
      new ProxyVariant("baseline", Program.BASELINE, Security.NONE, "", "");
  public static final ProxyVariant TENANT =
      new ProxyVariant(
          "sluice-prefix", Program.SLUICE, Security.NONE, "tenant.", "filters: [ tenant ]");
  public static final ProxyVariant HAPROXY =
      new ProxyVariant("haproxy", Program.HAPROXY, Security.NONE, "", "");
  public static final ProxyVariant HAPROXY_SPLICE =
      new ProxyVariant(
          "haproxy-splice",
          Program.HAPROXY,
          Security.NONE,
          "",
          "option splice-request\noption splice-response");
  public static final ProxyVariant SLUICE_TLS =
      new ProxyVariant("sluice-tls", Program.SLUICE, Security.TLS, "", "");
  public static final ProxyVariant BASELINE_TLS =
      new ProxyVariant("baseline-tls", Program.BASELINE, Security.TLS, "", "");
  public static final ProxyVariant SLUICE_SASL =
      new ProxyVariant("sluice-sasl", Program.SLUICE, Security.SASL, "", "");
  public static final ProxyVariant SLUICE_LOGINS =
      new ProxyVariant(
          "sluice-logins",
          Program.SLUICE,
          Security.LOGINS,
          "",
          "authentication: { usersFile: %s }".formatted(BenchLogin.USERS_FILE));

  /** Returns the name that clients use for this variant's topic. It has one partition. */
  public String topic(Workload workload) {
    return name + "." + workload.label();
  }

  /** Returns the name of that topic on the broker. */
  public String brokerTopic(Workload workload) {
    return topicPrefix + topic(workload);
  }

  /** Returns the names of all its topics on the broker. */
  public List<String> topics() {
    return Stream.of(Workload.values()).map(this::brokerTopic).toList();
  }
}
