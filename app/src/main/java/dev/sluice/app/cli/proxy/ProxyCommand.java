package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.PortInUseException;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.api.ManagementTlsException;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Rejected;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.FileWatcher;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice proxy}. */
@Command(
    name = "proxy",
    description = {
      "Run the proxy in the foreground until Ctrl-C or 'sluice stop'.",
      "The first SIGINT or SIGTERM starts a graceful shutdown (exit status 0); a second one exits immediately. The exit status is 1 if a failed virtual cluster causes the shutdown (see proxy.onVirtualClusterFailure).",
      "SIGHUP reloads the configuration, like 'sluice reload'."
    },
    footer = {"", "Example:", "  sluice proxy -c proxy.yaml"})
public final class ProxyCommand implements Callable<Integer> {

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;
  @Mixin private final ProxyConfigOption configOption = new ProxyConfigOption();

  public ProxyCommand(Terminal terminal, ProxyConfigOption.LoaderFactory loaderFactory) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
  }

  @Override
  public Integer call() throws InterruptedException {
    var file = configOption.file();
    // Take the digest before loading, so that the watcher detects a change in between.
    var initialDigests = FileWatcher.digests(List.of(file));
    var result = loaderFactory.load(file);
    result.issues().forEach(issue -> terminal.err().println(issue.format(file.toString())));
    return run(
        requireValid(result),
        new ReloadableConfigFile(loaderFactory.create(), Optional.of(file), initialDigests));
  }

  private ProxyServerConfig requireValid(Result result) {
    return switch (result) {
      case Accepted(var config, _) -> config;
      case Rejected(_) ->
          throw new CommandFailedException(
              "Cannot load the configuration from " + configOption.file() + ".");
    };
  }

  private static int run(ProxyServerConfig config, ReloadableConfigFile configFile)
      throws InterruptedException {
    try (var server = ProxyServer.start(config, configFile)) {
      server.installSignalHandlers();
      return awaitExitStatus(server);
    } catch (PortInUseException | ManagementTlsException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Waits for the proxy to shut down and returns the matching exit status. */
  public static int awaitExitStatus(ProxyServer server) throws InterruptedException {
    var result = server.awaitShutdown();
    return result.isPresent() && !result.get().byFailurePolicy()
        ? ExitStatus.SUCCESS
        : ExitStatus.FAILURE;
  }
}
