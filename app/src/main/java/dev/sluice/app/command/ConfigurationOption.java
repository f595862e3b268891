package dev.sluice.app.command;

import dev.sluice.app.configuration.ConfigurationSchema;
import dev.sluice.app.configuration.ProxyConfigLoader;
import dev.sluice.app.configuration.ProxyConfigLoader.Outcome;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The {@code --config} option of the commands that load a proxy configuration. */
final class ConfigurationOption {

  /**
   * Creates configuration loaders on demand.
   *
   * @param schema supplies the schema, so that only commands that need it load it
   * @param environment looks up an environment variable
   */
  record Reader(
      Supplier<ConfigurationSchema> schema, Function<String, Optional<String>> environment) {

    Outcome read(Path file) {
      return reader().read(file);
    }

    ProxyConfigLoader reader() {
      return new ProxyConfigLoader(schema.get(), environment);
    }
  }

  @Option(
      names = {"-c", "--config"},
      required = true,
      paramLabel = "FILE",
      description = "The configuration.")
  private Path file = Path.of("");

  Path file() {
    return file;
  }
}
