// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.client;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.console.TokenFileOption;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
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
  public ManagementClient createClient(Terminal terminal) {
    var trust = Optional.ofNullable(caFile);
    return new ManagementClient(
        url,
        tokenFile.tokenFor(url, terminal),
        ManagementClientTls.createContext(trust, Optional.ofNullable(clientKeyFile)),
        trust.isPresent());
  }
}
