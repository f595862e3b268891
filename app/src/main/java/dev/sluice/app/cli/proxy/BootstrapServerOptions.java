// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.node.TextNode;
import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.proxy.protocol.Endpoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options of {@code sluice proxy} that replace a configuration file. */
final class BootstrapServerOptions {

  @Option(
      names = "--bootstrap-server",
      paramLabel = "HOST:PORT",
      split = ",",
      description = "Proxy the cluster of these brokers without a configuration file.")
  private List<String> bootstrapServers = new ArrayList<>();

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description =
          "The address that clients bootstrap from (default: localhost:9192). The next 64 ports are used for brokers.")
  private String listen = "localhost:9192";

  @Option(
      names = "--management-port",
      paramLabel = "PORT",
      description = "The local port of the dashboard, API and metrics (default: 9190).")
  private int managementPort = ManagementConfig.DEFAULT_PORT;

  @Option(
      names = "--upstream-tls",
      description = "Connect to the brokers with TLS, for an SSL or SASL_SSL listener.")
  private boolean upstreamTls;

  @Option(
      names = "--upstream-ca",
      paramLabel = "FILE",
      description = "Trust the CAs in this PEM file instead of the JVM's. Implies --upstream-tls.")
  private @Nullable Path upstreamCa;

  @Option(
      names = "--print-config",
      description = "Print the configuration file that is equivalent to these options, and exit.")
  private boolean printConfig;

  boolean hasBootstrapServers() {
    return !bootstrapServers.isEmpty();
  }

  boolean printConfig() {
    return printConfig;
  }

  /** Returns the option that sets a configuration path. */
  static String optionFor(String path) {
    if (path.startsWith("management")) {
      return "--management-port";
    }
    if (path.contains(".tls")) {
      return "--upstream-ca";
    }
    return path.contains(".gateways") ? "--listen" : "--bootstrap-server";
  }

  /**
   * Returns the equivalent configuration file.
   *
   * @param clusterId the ID of the cluster, if it is known
   * @throws ParameterException if an option has an invalid value
   */
  String toYaml(CommandLine command, Optional<String> clusterId) {
    var servers = String.join(",", bootstrapServers);
    var address = parseListenAddress(command);
    if (ConfigValueParser.isWildcard(address.host())) {
      throw new ParameterException(
          command,
          "--listen needs a host that clients can connect to, not a wildcard address. To listen on all interfaces, give --listen this host's name, add --print-config, remove bindAddress from the output and use it with --config.");
    }
    return """
        management:
          port: %d
        virtualClusters:
          - name: kafka
            targetCluster:
              bootstrapServers: %s%s%s
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: %s
                  bindAddress: %s
        """
        .formatted(
            managementPort,
            quote(servers),
            clusterId.map(id -> "\n      clusterId: " + quote(id)).orElse(""),
            tlsYaml(command),
            quote(address.toString()),
            quote(address.host().equals("localhost") ? "127.0.0.1" : address.host()));
  }

  private String tlsYaml(CommandLine command) {
    if (upstreamCa == null) {
      return upstreamTls ? "\n      tls: {}" : "";
    }
    if (!Files.isRegularFile(upstreamCa) || !Files.isReadable(upstreamCa)) {
      throw new ParameterException(
          command, "Cannot read the --upstream-ca file " + upstreamCa + ".");
    }
    // Absolute, because a relative path would depend on where the printed file is saved.
    return "\n      tls:\n        trust: { storeFile: %s, storeType: PEM }"
        .formatted(quote(upstreamCa.toAbsolutePath().toString()));
  }

  private Endpoint parseListenAddress(CommandLine command) {
    return ConfigValueParser.parseEndpoint(listen.strip())
        .orElseThrow(
            () ->
                new ParameterException(
                    command,
                    "--listen must be HOST:PORT with a port from 1 to 65535, but is '%s'."
                        .formatted(listen)));
  }

  /** A JSON string is also a YAML string. */
  private static String quote(String text) {
    return TextNode.valueOf(text).toString();
  }
}
