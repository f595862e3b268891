package dev.sluice.app.cli.client;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.console.TokenFileOption;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The token and TLS options for a management API. */
public final class ManagementCredentialOptions {

  @Mixin private final TokenFileOption tokenFile = new TokenFileOption();

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      defaultValue = "${env:SLUICE_CA}",
      description = {
        "A PEM file with the CA certificates to trust for HTTPS (default: $$SLUICE_CA, or the JVM truststore)."
      })
  private @Nullable Path caFile;

  @Option(
      names = "--client-key",
      paramLabel = "FILE",
      description = {
        "A PEM file with an unencrypted private key and its certificate chain, for mutual TLS."
      })
  private @Nullable Path clientKeyFile;

  /** Creates a client, and warns if its token would cross the network unencrypted. */
  public ManagementClient createClient(URI url, Terminal terminal) {
    var trust = Optional.ofNullable(caFile);
    return new ManagementClient(
        url,
        tokenFile.tokenFor(url, terminal),
        ManagementClientTls.createContext(trust, Optional.ofNullable(clientKeyFile)),
        trust.isPresent());
  }
}
