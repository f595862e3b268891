// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.Terminal;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code sluice schema}. */
@Command(
    name = "schema",
    description = "Print the JSON Schema of a configuration file, for use in editors.",
    footer = {
      "",
      "Examples:",
      "  sluice schema > sluice.schema.json",
      "  sluice schema roll > roll.schema.json"
    })
final class SchemaCommand implements Runnable {

  /** The available schemas. The constant names are the parameter's values. */
  enum Kind {
    proxy,
    roll
  }

  private final Terminal terminal;

  @Parameters(
      arity = "0..1",
      paramLabel = "KIND",
      defaultValue = "proxy",
      description = "The schema to print: proxy or roll (default: ${DEFAULT-VALUE}).")
  private Kind kind = Kind.proxy;

  SchemaCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void run() {
    var schema =
        switch (kind) {
          case proxy -> ConfigSchema.loadProxy();
          case roll -> ConfigSchema.loadRoll();
        };
    terminal.out().print(schema.json());
    terminal.out().flush();
  }
}
