package dev.sluice.app.configuration;

import dev.sluice.proxy.ProxyConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Loads and validates proxy configurations. */
public final class ProxyConfigLoader {

  /** Maximum size of a configuration file. */
  public static final int MAX_BYTES = 4 * 1024 * 1024;

  private final ConfigurationSchema schema;
  private final Function<String, Optional<String>> environment;

  /**
   * Creates a loader.
   *
   * @param environment looks up an environment variable
   */
  public ProxyConfigLoader(
      ConfigurationSchema schema, Function<String, Optional<String>> environment) {
    this.schema = schema;
    this.environment = environment;
  }

  /** The result of loading a configuration. */
  public sealed interface Outcome {

    /** Returns the errors and warnings in document order. */
    List<ConfigIssue> findings();

    /** A valid configuration, possibly with warnings. */
    record Accepted(ProxyServerConfig configuration, List<ConfigIssue> findings)
        implements Outcome {}

    /** A configuration with at least one error. */
    record Rejected(List<ConfigIssue> findings) implements Outcome {}
  }

  /**
   * Loads a file, resolving relative paths against its directory. I/O errors are returned as
   * issues.
   */
  public Outcome read(Path file) {
    return switch (FileReadResult.of(file, MAX_BYTES)) {
      case FileReadResult.Text(var text, var directory) -> read(text, directory);
      case FileReadResult.Unreadable(var finding) -> new Outcome.Rejected(List.of(finding));
    };
  }

  /**
   * Loads a configuration from a string.
   *
   * @param directory the base for relative paths
   */
  public Outcome read(String text, Path directory) {
    return validate(YamlDocument.read(text, environment), directory);
  }

  /** Reads a configuration from an API caller, who must not learn this process's environment. */
  public Outcome readPosted(String text, Path directory) {
    return validate(YamlDocument.readWithoutEnvironment(text), directory);
  }

  private Outcome validate(YamlDocument document, Path directory) {
    if (document.root().isMissingNode()) {
      return new Outcome.Rejected(document.findings().inOrder());
    }
    schema.judge(document);
    var configuration = bind(document, directory);
    var findings = document.findings().inOrder();
    return document.findings().anyError()
        ? new Outcome.Rejected(findings)
        : new Outcome.Accepted(configuration, findings);
  }

  private static ProxyServerConfig bind(YamlDocument document, Path directory) {
    var root = ConfigNode.root(document);
    var ports = new PortConflictDetector(document.findings());
    var management = ManagementConfigParser.bind(root, directory);
    if (management.port() != 0) {
      ports.claim(
          "management.port",
          Optional.of(management.bindAddress()),
          management.port(),
          "the management API");
    }
    var network = NetworkConfigParser.bind(root);
    var tls = new TlsConfigParser(directory);
    var targets = new TargetConfigParser(root, tls);
    var filters = new FilterConfigParser(root);
    var clusters = new VirtualClusterConfigParser(targets, network, ports, filters, tls).bind(root);
    targets.warnOfUnused();
    filters.warnOfUnused();
    boolean portsFirst = root.entry("shutdown").flag("closePortsFirst").orElse(false);
    var proxy = new ProxyConfig(network, FailureConfigParser.policy(root), portsFirst, clusters);
    return new ProxyServerConfig(
        management, proxy, FailureConfigParser.escalation(root), ReloadConfigParser.bind(root));
  }
}
