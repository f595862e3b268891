// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.config.FileReadResult;
import dev.sluice.app.config.YamlDocument;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Loads and validates proxy configurations. */
public final class ProxyConfigLoader {

  /**
   * A first line with the SHA-256 digest of the rest. A file that loses its end keeps this line.
   */
  private static final Pattern CHECKSUM_LINE = Pattern.compile("(?im)^\\uFEFF?# *sha256:(.*)\\R");

  private final ConfigSchema schema;
  private final Function<String, Optional<String>> environment;

  /**
   * Creates a loader.
   *
   * @param environment looks up an environment variable
   */
  public ProxyConfigLoader(ConfigSchema schema, Function<String, Optional<String>> environment) {
    this.schema = schema;
    this.environment = environment;
  }

  /** The result of loading a configuration. */
  public sealed interface Result {

    /** Returns the errors and warnings in document order. */
    List<ConfigIssue> issues();

    /** A valid configuration, possibly with warnings. */
    record Accepted(ProxyServerConfig config, List<ConfigIssue> issues) implements Result {}

    /** A configuration with at least one error. */
    record Rejected(List<ConfigIssue> issues) implements Result {}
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
    return validate(text, YamlDocument.parse(text, environment), directory);
  }

  /** Reads a configuration from an API caller, who must not learn this process's environment. */
  public Result loadPosted(String text, Path directory) {
    return validate(text, YamlDocument.parseWithoutEnvironment(text), directory);
  }

  /** Returns whether the text starts with the checksum of its remainder. */
  public static boolean hasValidChecksum(String text) {
    var checksum = CHECKSUM_LINE.matcher(text);
    return checksum.lookingAt()
        && checksum
            .group(1)
            .strip()
            .equalsIgnoreCase(
                FileReference.digestOf(text.substring(checksum.end()).getBytes(UTF_8)));
  }

  private Result validate(String text, YamlDocument document, Path directory) {
    var checksum = CHECKSUM_LINE.matcher(text);
    boolean hasChecksum = checksum.find();
    if (hasChecksum && !hasValidChecksum(text)) {
      var message =
          checksum.start() > 0
              ? "the comment '# sha256:' is the file's checksum, and must be its first line"
              : "the checksum does not match the rest of the file, which is incomplete or was edited; write the whole file again, or remove this line if you edit it by hand";
      return new Result.Rejected(
          List.of(new ConfigIssue(ConfigIssue.Severity.ERROR, "", 1, 1, message)));
    }
    if (document.root().isMissingNode()) {
      return new Result.Rejected(document.issues().sorted());
    }
    if (document.root().has("platform") && !document.root().has("virtualClusters")) {
      document
          .issues()
          .error(
              "",
              "this is a roll configuration, not a proxy configuration; pass it to 'sluice roll'");
      return new Result.Rejected(document.issues().sorted());
    }
    var root = schema.validate(document, directory, KroxyliciousKeys::report);
    var config =
        root.bind(ProxyFile.class)
            .map(file -> file.toConfig(FileReference.digestOf(text.getBytes(UTF_8)), hasChecksum));
    var issues = document.issues().sorted();
    return document.issues().hasErrors()
        ? new Result.Rejected(issues)
        : new Result.Accepted(config.orElseThrow(), issues);
  }
}
