// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Three combined nodes that need Kerberos on the controller listener and on two client listeners.
 *
 * <p>On {@code CLIENT}, each broker has a host name and a principal of its own. On {@code SHARED},
 * all brokers have the principal of {@link #PROXY_HOST}. The inter-broker listener needs no login,
 * so that tests can observe the cluster without the KDC.
 */
final class KerberosCluster implements AutoCloseable {

  static final String PROXY_HOST = "proxy.sluice.test";
  static final Duration LONG_LIFETIME = Duration.ofHours(10);

  private final TestKdc kdc;
  private final Path hostsFile;
  private final RollTestHarness harness;

  KerberosCluster(TestKdc kdc, Path directory) throws Exception {
    this.kdc = kdc;
    var hosts = new String[] {"localhost", host(1), host(2), host(3), PROXY_HOST};
    var lines = new StringBuilder();
    for (var host : hosts) {
      kdc.addPrincipal("kafka/" + host, LONG_LIFETIME);
      lines.append("127.0.0.1 ").append(host).append('\n');
    }
    hostsFile = Files.writeString(directory.resolve("hosts"), lines);
    harness =
        RollTestHarness.start(
            LocalClusterConfig.combined(3)
                .withListener("CLIENT", "PLAINTEXT")
                .withListener("SHARED", "PLAINTEXT"),
            directory);
    try {
      // The ports and the argument files exist only now.
      kafka().nodes().forEach(LocalNode::kill);
      for (var node : kafka().nodes()) {
        enableKerberos(node);
        node.start();
      }
      kafka().awaitReady(LocalCluster.START_TIMEOUT);
    } catch (Throwable t) {
      harness.close();
      throw t;
    }
  }

  private void enableKerberos(LocalNode node) throws IOException {
    var arguments = node.propertiesFile().resolveSibling("java.args");
    Files.writeString(arguments, jvmOptions() + "\n" + Files.readString(arguments));
    var properties = new HashMap<String, String>();
    properties.put(
        "advertised.listeners",
        node.properties()
            .getProperty("advertised.listeners")
            .replace("CLIENT://127.0.0.1", "CLIENT://" + host(node.id())));
    properties.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CLIENT:SASL_PLAINTEXT,SHARED:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");
    properties.put("sasl.kerberos.service.name", "kafka");
    Map.of("client", host(node.id()), "shared", PROXY_HOST, "controller", "localhost")
        .forEach(
            (listener, host) ->
                properties.put(
                    "listener.name." + listener + ".gssapi.sasl.jaas.config",
                    kdc.keytabLogin("kafka/" + host)));
    node.updateProperties(properties);
  }

  static String host(int nodeId) {
    return "kafka-" + nodeId + ".sluice.test";
  }

  LocalCluster kafka() {
    return harness.kafka();
  }

  RollTestHarness harness() {
    return harness;
  }

  /** Returns the addresses of the listener {@code CLIENT}. */
  String bootstrapServers() {
    return kafka().nodes().stream()
        .map(n -> n.brokerAddress("CLIENT").orElseThrow().replace("127.0.0.1", host(n.id())))
        .collect(Collectors.joining(","));
  }

  private String jvmOptions() {
    return kdc.jvmOption() + " -Djdk.net.hosts.file=" + hostsFile;
  }

  /** Returns the variables with which Sluice finds the KDC and the brokers. */
  Map<String, String> environment(String... jvmOptions) {
    var inherited = Objects.toString(System.getenv("JAVA_OPTS"), "");
    return Map.of("JAVA_OPTS", inherited + " " + jvmOptions() + " " + String.join(" ", jvmOptions));
  }

  /** Returns a client's settings. An empty login leaves it to a JAAS file. */
  static Map<String, String> clientConfig(String login) {
    var config = new HashMap<String, String>();
    config.put("security.protocol", "SASL_PLAINTEXT");
    config.put("sasl.kerberos.service.name", "kafka");
    if (!login.isEmpty()) {
      config.put("sasl.jaas.config", login);
    }
    return config;
  }

  static Path writeClientConfig(Path file, String login) throws IOException {
    return Files.write(
        file, clientConfig(login).entrySet().stream().map(Object::toString).toList());
  }

  @Override
  public void close() {
    harness.close();
  }
}
