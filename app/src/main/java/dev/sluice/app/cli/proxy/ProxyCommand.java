// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.logging.StandardStreams;
import dev.sluice.app.proxy.PortInUseException;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.api.ManagementTlsException;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.FileWatcher;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.runtime.cluster.ClusterIdLookup;
import dev.sluice.proxy.takeover.TakeOverException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code sluice proxy}. */
@Command(
    name = "proxy",
    description = {
      "Run the proxy in the foreground until Ctrl-C or 'sluice stop'.",
      "The first SIGINT or SIGTERM starts a graceful shutdown (exit status 0, or 4 if a connection is force-closed or a request may have been lost); a second one exits immediately. The exit status is 1 if a failed virtual cluster causes the shutdown (see proxy.onVirtualClusterFailure).",
      "SIGHUP reloads the configuration, like 'sluice reload'. Without a file, a reload applies the options again and rereads the --upstream-ca file."
    },
    footer = {
      "",
      "Examples:",
      "  sluice proxy --bootstrap-server kafka-1:9092",
      "  sluice proxy --bootstrap-server kafka-1:9093 --upstream-ca ca.pem --print-config",
      "  sluice proxy -c proxy.yaml",
      "  sluice proxy -c proxy.yaml --take-over"
    })
public final class ProxyCommand implements Callable<Integer> {

  /** The log names configuration keys, which mean little to someone who has no file. */
  private static final String FAILURE_HINT =
      "The proxy has failed; the log above has the cause. Check --bootstrap-server and --upstream-ca. --listen needs an address of this host and a free port, followed by 64 free ports for the brokers.";

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;
  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = "The proxy configuration file.")
  private @Nullable Path file;

  @Option(
      names = "--take-over",
      description =
          "Replace the running proxy that has the same management address, without refusing a connection. It drains and exits once this process serves, and keeps running if this process fails to start. Linux only.")
  private boolean takeOver;

  @Mixin private final BootstrapServerOptions options = new BootstrapServerOptions();

  public ProxyCommand(Terminal terminal, ProxyConfigOption.LoaderFactory loaderFactory) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
  }

  @Override
  public Integer call() throws InterruptedException {
    StandardStreams.stopBlocking(); // Even a warning about the file must not hang a take-over.
    var source = file == null ? fromOptions() : fromFile(file);
    var result = source.load();
    result.issues().forEach(issue -> terminal.err().println(format(issue)));
    if (!(result instanceof Accepted(var config, _))) {
      throw file == null
          ? usageError("Cannot start the proxy with these options.")
          : new CommandFailedException("Cannot load the configuration from " + file + ".");
    }
    if (options.printConfig()) {
      var proxy = config.proxy();
      var clusterId =
          ClusterIdLookup.find(proxy.virtualClusters().getFirst(), proxy.network()).join();
      terminal.out().print(options.toYaml(commandLine(), clusterId));
      terminal.out().flush();
      return ExitStatus.SUCCESS;
    }
    int status = run(config, source);
    if (file == null && status == ExitStatus.FAILURE) {
      terminal.err().println(FAILURE_HINT);
    }
    return status;
  }

  private ReloadableConfigFile fromOptions() {
    if (!options.hasBootstrapServers()) {
      throw usageError("Missing required option: --bootstrap-server or --config.");
    }
    return ReloadableConfigFile.generated(
        loaderFactory.create(), options.toYaml(commandLine(), Optional.empty()));
  }

  private ReloadableConfigFile fromFile(Path path) {
    for (var option : CommandSpec.forAnnotatedObject(new BootstrapServerOptions()).options()) {
      if (commandLine().getParseResult().hasMatchedOption(option.longestName())) {
        throw usageError(
            option.longestName()
                + " cannot be combined with --config. Use either the options or a configuration file.");
      }
    }
    // Take the digest before loading, so that the watcher detects a change in between.
    return new ReloadableConfigFile(
        loaderFactory.create(), path, FileWatcher.digests(List.of(path)));
  }

  private String format(ConfigIssue issue) {
    if (file != null) {
      return issue.format(file.toString());
    }
    // A line number would refer to the generated configuration, which the user has not seen.
    return BootstrapServerOptions.optionFor(issue.path()) + ": " + issue.problem();
  }

  private CommandLine commandLine() {
    return Objects.requireNonNull(spec).commandLine();
  }

  private ParameterException usageError(String message) {
    return new ParameterException(commandLine(), message);
  }

  private int run(ProxyServerConfig config, ReloadableConfigFile configFile)
      throws InterruptedException {

    var created = new CompletableFuture<ProxyServer>();
    if (!takeOver) {
      // The gateways accept clients before the server has finished starting.
      ProxyServer.installSignalHandlers(created);
    }
    try (var server =
        takeOver
            ? ProxyServer.beginTakeOver(config, configFile)
            : ProxyServer.start(config, configFile)) {
      created.complete(server);
      if (takeOver) {
        // Until now, it had no clients, and a signal had to end it before it could take over.
        server.installSignalHandlers();
        server.completeTakeOver();
      }
      return awaitExitStatus(server);
    } catch (TakeOverException e) {
      throw new CommandFailedException("Cannot take over. " + e.getMessage(), e);
    } catch (PortInUseException e) {
      throw new CommandFailedException(
          e.getMessage() + " To replace a running Sluice proxy, add --take-over.", e);
    } catch (ManagementTlsException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Waits for the proxy to shut down and returns the matching exit status. */
  public static int awaitExitStatus(ProxyServer server) throws InterruptedException {
    var result = server.awaitShutdown();
    if (result.isEmpty() || result.get().byFailurePolicy()) {
      return ExitStatus.FAILURE;
    }
    return result.get().connections().hasCompletedEverything()
        ? ExitStatus.SUCCESS
        : ExitStatus.FORCE_CLOSED;
  }
}
