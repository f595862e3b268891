package dev.sluice.app.cli.client;

import dev.sluice.app.console.Terminal;
import java.net.URI;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options for connecting to the management API of a running proxy. */
public final class ManagementClientOptions {

  @Option(
      names = "--management-url",
      converter = ManagementUrlConverter.class,
      paramLabel = "URL",
      defaultValue = "${env:SLUICE_MANAGEMENT_URL:-http://127.0.0.1:9190}",
      description = {
        "The URL of the management API (default: $$SLUICE_MANAGEMENT_URL, or",
        "http://127.0.0.1:9190)."
      })
  private URI url = URI.create("http://127.0.0.1:9190");

  @Mixin private final ManagementCredentialOptions credentials = new ManagementCredentialOptions();

  /** Creates a client, and warns if its token would cross the network unencrypted. */
  public ManagementClient createClient(Terminal terminal) {
    return credentials.createClient(url, terminal);
  }
}
