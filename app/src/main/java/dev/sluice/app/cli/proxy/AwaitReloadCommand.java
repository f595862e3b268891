// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.http.ManagementAuthorizer;
import dev.sluice.app.proxy.api.ConfigurationFileJson;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code sluice await-reload}, which the Helm chart runs after an upgrade. */
@Command(
    name = "await-reload",
    description = {
      "Wait until several proxies have applied a configuration file.",
      "The command changes nothing, and has no timeout. It takes the management port, token and certificate from the file. The exit status is 1 as soon as one proxy has rejected the file."
    },
    footer = {"", "Example:", "  sluice await-reload -c proxy.yaml proxies.example"})
public final class AwaitReloadCommand implements Callable<Integer> {

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;

  @Mixin private final ProxyConfigOption configOption = new ProxyConfigOption();

  @Parameters(paramLabel = "HOST", description = "A name that resolves to every proxy's address.")
  private String host = "";

  public AwaitReloadCommand(Terminal terminal, ProxyConfigOption.LoaderFactory loaderFactory) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
  }

  /** What one proxy has done with the file. */
  private sealed interface Progress {
    record Applied() implements Progress {}

    record Pending(String reason) implements Progress {}

    record Rejected(List<String> report) implements Progress {}
  }

  @Override
  public Integer call() throws InterruptedException {
    var file = configOption.file();
    var loaded = loaderFactory.load(file);
    if (!(loaded instanceof Accepted(var config, _))) {
      loaded.issues().forEach(issue -> terminal.err().println(issue.format(file.toString())));
      throw new CommandFailedException("Cannot load the configuration from " + file + ".");
    }
    String digest = FileReference.digestOf(file);
    List<String> printed = List.of();
    while (true) {
      var addresses = resolve(host);
      var waits = new ArrayList<String>();
      if (addresses.isEmpty()) {
        waits.add("Waiting for " + host + " to resolve to a proxy.");
      }
      for (String address : addresses) {
        switch (findProgress(address, config.management(), digest)) {
          case Progress.Applied() -> {}
          case Progress.Pending(var reason) ->
              waits.add("Waiting for the proxy at " + address + ": " + reason);
          case Progress.Rejected(var report) -> {
            terminal.out().println("The proxy at " + address + " rejected the configuration:");
            report.forEach(cause -> terminal.out().println("  " + cause));
            return ExitStatus.FAILURE;
          }
        }
      }
      if (waits.isEmpty()) {
        terminal.out().println("Applied by the proxies at " + String.join(", ", addresses) + ".");
        return ExitStatus.SUCCESS;
      }
      for (String wait : waits) {
        if (!printed.contains(wait)) {
          terminal.out().println(wait);
        }
      }
      printed = waits;
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private static List<String> resolve(String host) {
    try {
      return List.of(InetAddress.getAllByName(host)).stream()
          .map(InetAddress::getHostAddress)
          .sorted()
          .toList();
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  /**
   * An error is not a rejection: the proxy may be starting or terminating, or may still have the
   * previous token or certificate.
   */
  private static Progress findProgress(String address, ManagementConfig management, String digest)
      throws InterruptedException {
    try (var client = ManagementClient.forInstance(address, management)) {
      var response = client.find(ManagementAuthorizer.CONFIGURATION_FILES_PATH + digest);
      if (response.isEmpty()) {
        return new Progress.Pending("It has not read the file yet.");
      }
      var file = Json.fromTree(response.get(), ConfigurationFileJson.class);
      return switch (file.state()) {
        case APPLIED -> new Progress.Applied();
        case PENDING -> new Progress.Pending("It is starting, reloading or stopping.");
        case REJECTED -> new Progress.Rejected(file.causes());
      };
    } catch (CommandFailedException e) {
      // The remedy is left out, because it names options that this command does not have.
      return new Progress.Pending(e.problem());
    }
  }
}
