package dev.sluice.app.cli;

import dev.sluice.app.cli.audit.AuditCommand;
import dev.sluice.app.cli.proxy.ConnectionsCommand;
import dev.sluice.app.cli.proxy.DrainCommand;
import dev.sluice.app.cli.proxy.ProxyCommand;
import dev.sluice.app.cli.proxy.ProxyConfigOption;
import dev.sluice.app.cli.proxy.ReloadCommand;
import dev.sluice.app.cli.proxy.RestartCommand;
import dev.sluice.app.cli.proxy.StartCommand;
import dev.sluice.app.cli.proxy.StatusCommand;
import dev.sluice.app.cli.proxy.StopCommand;
import dev.sluice.app.cli.proxy.ValidateCommand;
import dev.sluice.app.cli.roller.RollCheckCommand;
import dev.sluice.app.cli.roller.RollCommand;
import dev.sluice.app.cli.roller.RollExecCommand;
import dev.sluice.app.cli.roller.RollForgetCommand;
import dev.sluice.app.cli.roller.RollPlanCommand;
import dev.sluice.app.cli.roller.RollRunCommand;
import dev.sluice.app.cli.roller.RollServeCommand;
import dev.sluice.app.cli.roller.RollStatusCommand;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.demo.DemoCommand;
import dev.sluice.app.demo.UpCommand;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Builds the picocli command tree. */
public final class CommandLineFactory {

  private CommandLineFactory() {}

  /** Creates the root command and its subcommands, all writing to the given terminal. */
  public static CommandLine create(Terminal terminal) {
    var root = new RootCommand();
    var commandLine = new CommandLine(root);
    var loaderFactory =
        new ProxyConfigOption.LoaderFactory(
            ConfigSchema::loadProxy, CommandLineFactory::environment);
    commandLine
        .addSubcommand(new UpCommand(terminal, loaderFactory))
        .addSubcommand(new ProxyCommand(terminal, loaderFactory))
        .addSubcommand(new ValidateCommand(terminal, loaderFactory))
        .addSubcommand(new SchemaCommand(terminal))
        .addSubcommand(new StatusCommand(terminal))
        .addSubcommand(new ConnectionsCommand(terminal))
        .addSubcommand(new ReloadCommand(terminal))
        .addSubcommand(new DemoCommand(terminal, loaderFactory, CommandLineFactory::execute))
        .addSubcommand(new DrainCommand(terminal))
        .addSubcommand(new StartCommand(terminal))
        .addSubcommand(new RestartCommand(terminal))
        .addSubcommand(new StopCommand(terminal))
        .addSubcommand(new AuditCommand(terminal))
        .addSubcommand(createRollCommand(terminal))
        .addSubcommand(new CompletionCommand(terminal));
    configureHelp(commandLine);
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

  private static int execute(Terminal terminal, String... arguments) {
    return create(terminal).execute(arguments);
  }

  private static CommandLine createRollCommand(Terminal terminal) {
    return new CommandLine(new RollCommand())
        .addSubcommand(new RollPlanCommand(terminal, CommandLineFactory::environment))
        .addSubcommand(new RollCheckCommand(terminal, CommandLineFactory::environment))
        .addSubcommand(new RollRunCommand(terminal, CommandLineFactory::environment))
        .addSubcommand(new RollExecCommand(terminal, CommandLineFactory::environment))
        .addSubcommand(new RollServeCommand(terminal, CommandLineFactory::environment))
        .addSubcommand(new RollStatusCommand(terminal, CommandLineFactory::environment))
        .addSubcommand(new RollForgetCommand(terminal, CommandLineFactory::environment));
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

  private static Optional<String> environment(String name) {
    return Optional.ofNullable(System.getenv(name));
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

  private static int handleFailure(Exception e, boolean debug, Terminal terminal) {
    var message = e instanceof CommandFailedException ? e.getMessage() : "Unexpected error: " + e;
    terminal.err().println(message);
    if (debug) {
      e.printStackTrace(terminal.err());
    } else if (!(e instanceof CommandFailedException)) {
      terminal.err().println("Run the command again with --debug to print the stack trace.");
    }
    return ExitStatus.FAILURE;
  }
}
