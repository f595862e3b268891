// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.client;

import java.net.URI;
import java.net.URISyntaxException;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses {@code --management-url}. The error omits the value, which may contain a password. */
public final class ManagementUrlConverter implements ITypeConverter<URI> {

  private static final int MAX_PORT = 65_535;

  @Override
  public URI convert(String value) {
    try {
      var url = new URI(value);
      boolean http =
          "http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme());
      if (http && url.getHost() != null && url.getPort() <= MAX_PORT) {
        return url;
      }
    } catch (URISyntaxException _) {
      // Reported below.
    }
    throw new TypeConversionException("must be an HTTP or HTTPS URL such as http://127.0.0.1:9190");
  }
}
