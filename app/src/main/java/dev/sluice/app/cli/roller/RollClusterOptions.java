// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Accepted;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Rejected;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** Options that select a cluster with a configuration file, the flags of Kafka's tools, or both. */
final class RollClusterOptions {

  @Spec(Target.MIXEE)
  private CommandSpec commandSpec = CommandSpec.create();

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = "Roll configuration file. Other options override its values.")
  private @Nullable Path file;

  @Option(
      names = "--bootstrap-server",
      paramLabel = "HOST:PORT",
      description = "Brokers to connect to, separated by commas.")
  private @Nullable String bootstrapServers;

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description = "Properties file for the Admin client, such as TLS and SASL settings.")
  private @Nullable Path commandConfig;

  @Option(
      names = "--bootstrap-controller",
      paramLabel = "HOST:PORT",
      description =
          "Controllers to connect to, separated by commas. By default, Sluice tries the addresses that the cluster reports.")
  private @Nullable String bootstrapControllers;

  @Option(
      names = "--controller-command-config",
      paramLabel = "FILE",
      description =
          "Properties file for connections to controllers. Default: the brokers' properties.")
  private @Nullable Path controllerCommandConfig;

  @Option(
      names = "--state-dir",
      paramLabel = "DIR",
      description =
          "Directory for journals and locks. Default: sluice/rolls in XDG_STATE_HOME or ~/.local/state.")
  private @Nullable Path stateDir;

  boolean selectsCluster() {
    return file != null || bootstrapServers != null;
  }

  /** Loads the configuration and prints its issues. Fails the command if any is an error. */
  RollConfig loadConfig(Terminal terminal) {
    return loadConfig(terminal, _ -> {});
  }

  RollConfig loadConfig(Terminal terminal, Consumer<ObjectNode> otherOverrides) {
    if (!selectsCluster()) {
      throw usageError("Missing required option: --bootstrap-server or --config.");
    }
    var loader =
        new RollConfigLoader(
            ConfigSchema.loadRoll(),
            name -> Optional.ofNullable(System.getenv(name)),
            otherOverrides.andThen(this::override));
    var result = file == null ? loader.load("{}", Path.of("")) : loader.load(file);
    for (var issue : result.issues()) {
      terminal.err().println(format(issue));
    }
    return switch (result) {
      case Accepted(var config, _) -> config;
      case Rejected(_) ->
          throw file == null
              ? usageError("Invalid options.")
              : new CommandFailedException("Cannot load the configuration from " + file + ".");
    };
  }

  /** Names the option if the value came from the command line. */
  private String format(ConfigIssue issue) {
    var option =
        switch (issue.path()) {
          case "kafka.bootstrapServers" -> bootstrapServers == null ? null : "--bootstrap-server";
          case "kafka.bootstrapControllers" ->
              bootstrapControllers == null ? null : "--bootstrap-controller";
          case "kafka.propertiesFile" -> commandConfig == null ? null : "--command-config";
          case "kafka.controllerPropertiesFile" ->
              controllerCommandConfig == null ? null : "--controller-command-config";
          default -> null;
        };
    if (option != null) {
      return option + ": " + issue.message();
    }
    return file == null ? issue.path() + ": " + issue.message() : issue.format(file.toString());
  }

  private void override(ObjectNode root) {
    if (stateDir != null) {
      root.put("stateDir", stateDir.toAbsolutePath().toString());
    }
    root.putIfAbsent("kafka", root.objectNode());
    if (root.get("kafka") instanceof ObjectNode kafka) {
      if (bootstrapServers != null) {
        kafka.put("bootstrapServers", bootstrapServers);
      }
      if (bootstrapControllers != null) {
        kafka.put("bootstrapControllers", bootstrapControllers);
      }
      if (commandConfig != null) {
        kafka.put("propertiesFile", requireReadable("--command-config", commandConfig));
        // These sections would take precedence over the file.
        kafka.remove(List.of("tls", "sasl"));
      }
      if (controllerCommandConfig != null) {
        kafka.put(
            "controllerPropertiesFile",
            requireReadable("--controller-command-config", controllerCommandConfig));
      }
    }
  }

  private String requireReadable(String option, Path file) {
    if (!Files.isReadable(file)) {
      throw usageError("Cannot read the " + option + " file " + file + ".");
    }
    return file.toAbsolutePath().toString();
  }

  private ParameterException usageError(String message) {
    return new ParameterException(commandSpec.commandLine(), message);
  }
}
