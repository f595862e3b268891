// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.config.FileReadResult;
import dev.sluice.app.config.YamlDocument;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** Loads and validates roll configurations. */
public final class RollConfigLoader {

  private final ConfigSchema schema;
  private final Function<String, Optional<String>> environment;
  private final Consumer<ObjectNode> overrides;

  /**
   * Creates a loader.
   *
   * @param environment looks up an environment variable
   */
  public RollConfigLoader(ConfigSchema schema, Function<String, Optional<String>> environment) {
    this(schema, environment, _ -> {});
  }

  /** Creates a loader that applies command-line overrides to a document before validating it. */
  public RollConfigLoader(
      ConfigSchema schema,
      Function<String, Optional<String>> environment,
      Consumer<ObjectNode> overrides) {
    this.overrides = overrides;
    this.schema = schema;
    this.environment = environment;
  }

  /** The result of loading a configuration. */
  public sealed interface Result {

    /** Returns the errors and warnings in document order. */
    List<ConfigIssue> issues();

    /** A valid configuration, possibly with warnings. */
    record Accepted(RollConfig config, List<ConfigIssue> issues) implements Result {}

    /** A configuration with at least one error. */
    record Rejected(List<ConfigIssue> issues) implements Result {}
  }

  /**
   * Returns the errors and warnings of a file, or empty if its sections are not those of a roll
   * configuration.
   */
  public static Optional<List<ConfigIssue>> findIssues(
      Path file, Function<String, Optional<String>> environment) {
    if (!Files.isRegularFile(file)) {
      return Optional.empty(); // A pipe can be read only once, so leave it to the caller.
    }
    if (!(FileReadResult.read(file) instanceof FileReadResult.Text(var text, var directory))) {
      return Optional.empty();
    }
    var root = YamlDocument.parse(text, environment).root();
    boolean hasRollSection = root.has("kafka") || root.has("platform") || root.has("policy");
    if (!hasRollSection || root.has("virtualClusters")) {
      return Optional.empty();
    }
    var loader = new RollConfigLoader(ConfigSchema.loadRoll(), environment);
    return Optional.of(loader.load(text, directory).issues());
  }

  /**
   * Loads a file, resolving relative paths against its directory. I/O errors are returned as
   * issues.
   */
  public Result load(Path file) {
    return switch (FileReadResult.read(file)) {
      case FileReadResult.Text(var text, var directory) -> load(text, directory);
      case FileReadResult.Unreadable(var issue) -> new Result.Rejected(List.of(issue));
    };
  }

  /**
   * Loads a configuration from a string.
   *
   * @param directory the base for relative paths
   */
  public Result load(String text, Path directory) {
    var document = YamlDocument.parse(text, environment);
    if (document.root().isMissingNode()) {
      return new Result.Rejected(document.issues().sorted());
    }
    if (document.root().has("virtualClusters") && !document.root().has("platform")) {
      document
          .issues()
          .error(
              "",
              "this is a proxy configuration, not a roll configuration; check it with 'sluice validate -c FILE'");
      return new Result.Rejected(document.issues().sorted());
    }
    if (document.root() instanceof ObjectNode mapping) {
      overrides.accept(mapping);
    }
    var root = schema.validate(document, directory, _ -> false);
    var config = root.bind(RollFile.class).map(file -> file.toConfig(defaultStateDir()));
    var issues = document.issues().sorted();
    return document.issues().hasErrors()
        ? new Result.Rejected(issues)
        : new Result.Accepted(config.orElseThrow(), issues);
  }

  private Path defaultStateDir() {
    var home = environment.apply("XDG_STATE_HOME").filter(path -> path.startsWith("/"));
    return Path.of(
        home.orElse(System.getProperty("user.home") + "/.local/state"), "sluice", "rolls");
  }
}
