// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The {@code --config} option of the commands that load a proxy configuration. */
public final class ProxyConfigOption {

  /**
   * Creates configuration loaders on demand.
   *
   * @param schema supplies the schema, so that only commands that need it load it
   * @param environment looks up an environment variable
   */
  public record LoaderFactory(
      Supplier<ConfigSchema> schema, Function<String, Optional<String>> environment) {

    Result load(Path file) {
      return create().load(file);
    }

    public ProxyConfigLoader create() {
      return new ProxyConfigLoader(schema.get(), environment);
    }
  }

  @Option(
      names = {"-c", "--config"},
      required = true,
      paramLabel = "FILE",
      description = "The proxy configuration file.")
  private Path file = Path.of("");

  Path file() {
    return file;
  }
}
