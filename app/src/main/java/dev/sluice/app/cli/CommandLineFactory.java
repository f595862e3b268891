// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli;

import dev.sluice.app.cli.proxy.AwaitReloadCommand;
import dev.sluice.app.cli.proxy.ConnectionsCommand;
import dev.sluice.app.cli.proxy.DrainCommand;
import dev.sluice.app.cli.proxy.LogLevelCommand;
import dev.sluice.app.cli.proxy.ProxyCommand;
import dev.sluice.app.cli.proxy.ProxyConfigOption;
import dev.sluice.app.cli.proxy.ReloadCommand;
import dev.sluice.app.cli.proxy.RestartCommand;
import dev.sluice.app.cli.proxy.StartCommand;
import dev.sluice.app.cli.proxy.StatusCommand;
import dev.sluice.app.cli.proxy.StopCommand;
import dev.sluice.app.cli.proxy.ValidateCommand;
import dev.sluice.app.cli.roller.RollCommand;
import dev.sluice.app.cli.users.UsersCommand;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.logging.ConsoleLogOutput;
import dev.sluice.app.roller.config.RollConfigLoader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Builds the picocli command tree. */
public final class CommandLineFactory {

  private CommandLineFactory() {}

  /** Creates the root command and its subcommands, all writing to the given terminal. */
  public static CommandLine create(Terminal terminal) {
    return create(
        terminal,
        List.of(new CommandLine(new MissingToolCommand()).setUnmatchedArgumentsAllowed(true)));
  }

  /** Creates the root command with the given commands in addition to the product's own. */
  public static CommandLine create(Terminal terminal, List<?> toolCommands) {
    var root = new RootCommand();
    var commandLine = new CommandLine(root);
    var loaderFactory = loaderFactory();
    toolCommands.forEach(commandLine::addSubcommand);
    commandLine
        .addSubcommand(new ProxyCommand(terminal, loaderFactory))
        .addSubcommand(
            new ValidateCommand(
                terminal,
                loaderFactory,
                file -> RollConfigLoader.findIssues(file, loaderFactory.environment())))
        .addSubcommand(new SchemaCommand(terminal))
        .addSubcommand(new StatusCommand(terminal))
        .addSubcommand(new ConnectionsCommand(terminal))
        .addSubcommand(new LogLevelCommand(terminal))
        .addSubcommand(new ReloadCommand(terminal))
        .addSubcommand(new AwaitReloadCommand(terminal, loaderFactory))
        .addSubcommand(new DrainCommand(terminal))
        .addSubcommand(new StartCommand(terminal))
        .addSubcommand(new RestartCommand(terminal))
        .addSubcommand(new StopCommand(terminal))
        .addSubcommand(UsersCommand.create(terminal))
        .addSubcommand(RollCommand.create(terminal))
        .addSubcommand(new CompletionCommand(terminal));
    configureHelp(commandLine);
    commandLine
        .getHelpSectionMap()
        .put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new GroupedCommandsRenderer());
    commandLine.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
    return commandLine
        // Otherwise an argument of 'roll exec' such as @vars.yml is replaced with that file.
        .setExpandAtFiles(false)
        .setOut(terminal.out())
        .setErr(terminal.err())
        .setColorScheme(
            CommandLine.Help.defaultColorScheme(terminal.interactive() ? Ansi.ON : Ansi.OFF))
        .setExecutionStrategy(
            parsed -> {
              root.configureLogging();
              return new CommandLine.RunLast().execute(parsed);
            })
        .setParameterExceptionHandler((e, _) -> handleUsageError(e))
        .setExecutionExceptionHandler((e, _, _) -> handleFailure(e, root.debug(), terminal));
  }

  /**
   * Makes the log of a roll command look like the command's other output. That changes the log of
   * the whole process, so use it only if the process runs nothing else.
   */
  public static CommandLine withPlainRollLog(CommandLine commandLine, Terminal terminal) {
    CommandLine.IExecutionStrategy strategy = commandLine.getExecutionStrategy();
    return commandLine.setExecutionStrategy(
        parsed -> {
          if (RollCommand.printsPlainOutput(parsed)) {
            ConsoleLogOutput.usePlainLines(terminal.interactive());
          }
          return strategy.execute(parsed);
        });
  }

  /** Returns the source of configuration loaders that read this process's environment. */
  public static ProxyConfigOption.LoaderFactory loaderFactory() {
    return new ProxyConfigOption.LoaderFactory(
        ConfigSchema::loadProxy, name -> Optional.ofNullable(System.getenv(name)));
  }

  private static void configureHelp(CommandLine commandLine) {
    commandLine
        .getCommandSpec()
        .mixinStandardHelpOptions(true)
        .versionProvider(CommandLineFactory::version);
    commandLine.getCommandSpec().usageMessage().sortOptions(false).width(100);
    commandLine.getSubcommands().values().forEach(CommandLineFactory::configureHelp);
  }

  private static String[] version() {
    var version = CommandLineFactory.class.getPackage().getImplementationVersion();
    return new String[] {
      "sluice " + Objects.requireNonNullElse(version, "(development build)"),
      "Java " + Runtime.version()
    };
  }

  private static int handleUsageError(ParameterException e) {
    var commandLine = e.getCommandLine();
    commandLine.getErr().println(e.getMessage());
    UnmatchedArgumentException.printSuggestions(e, commandLine.getErr());
    commandLine
        .getErr()
        .println("Try '" + commandLine.getCommandSpec().qualifiedName() + " --help'.");
    return ExitStatus.USAGE_ERROR;
  }

  /** The roller reports what the user can fix as an I/O exception. */
  private static int handleFailure(Exception e, boolean debug, Terminal terminal) {
    boolean expected =
        e instanceof CommandFailedException
            || e instanceof IOException
            || e instanceof UncheckedIOException;
    terminal.err().println(expected ? e.getMessage() : "Unexpected error: " + e);
    if (debug || !expected) {
      e.printStackTrace(terminal.err());
    }
    return ExitStatus.FAILURE;
  }
}
