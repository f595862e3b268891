package dev.sluice.app.configuration;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Loads and validates roll configurations. */
public final class RollConfigLoader {

  private final ConfigurationSchema schema;
  private final Function<String, Optional<String>> environment;

  /**
   * Creates a loader.
   *
   * @param environment looks up an environment variable
   */
  public RollConfigLoader(
      ConfigurationSchema schema, Function<String, Optional<String>> environment) {
    this.schema = schema;
    this.environment = environment;
  }

  /** The result of loading a configuration. */
  public sealed interface Outcome {

    /** Returns the errors and warnings in document order. */
    List<ConfigIssue> findings();

    /** A valid configuration, possibly with warnings. */
    record Accepted(RollConfiguration configuration, List<ConfigIssue> findings)
        implements Outcome {}

    /** A configuration with at least one error. */
    record Rejected(List<ConfigIssue> findings) implements Outcome {}
  }

  /**
   * Loads a file, resolving relative paths against its directory. I/O errors are returned as
   * issues.
   */
  public Outcome read(Path file) {
    return switch (FileReadResult.of(file, ProxyConfigLoader.MAX_BYTES)) {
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
    var document = YamlDocument.read(text, environment);
    if (document.root().isMissingNode()) {
      return new Outcome.Rejected(document.findings().inOrder());
    }
    schema.judge(document);
    var configuration =
        new RollConfigParser(ConfigNode.root(document), directory, environment).bind();
    var findings = document.findings().inOrder();
    return document.findings().anyError() || configuration.isEmpty()
        ? new Outcome.Rejected(findings)
        : new Outcome.Accepted(configuration.get(), findings);
  }
}
