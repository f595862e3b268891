// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools;

import dev.sluice.app.Sluice;
import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.Terminal;
import dev.sluice.tools.audit.AuditCommand;
import dev.sluice.tools.demo.DemoCommand;
import dev.sluice.tools.demo.UpCommand;
import java.util.List;
import picocli.CommandLine;

/** Entry point of the {@code sluice} command in the tools archive and in a source checkout. */
public final class SluiceTools {

  private SluiceTools() {}

  public static void main(String[] arguments) {
    Sluice.run(SluiceTools::createCommandLine, arguments);
  }

  /** Creates the product's command line with {@code demo}, {@code up} and {@code audit} added. */
  public static CommandLine createCommandLine(Terminal terminal) {
    var loaderFactory = CommandLineFactory.loaderFactory();
    return CommandLineFactory.create(
        terminal,
        List.of(
            new DemoCommand(terminal, loaderFactory),
            new UpCommand(terminal, loaderFactory),
            new AuditCommand(terminal)));
  }
}
