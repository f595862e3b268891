// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.LocalAddresses;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Optional;

/** The {@code authentication} of a virtual cluster. */
record AuthenticationSection(Optional<FileReference> usersFile, Optional<OAuth> oauth) {

  AuthenticationConfig toConfig() {
    return new AuthenticationConfig(
        usersFile, oauth.flatMap(OAuth::toConfig), oauth.flatMap(OAuth::jwksCaFile));
  }

  /** The URL is bound as text, because the binder's message would repeat a password in it. */
  record OAuth(
      ConfigNode node,
      String jwksUrl,
      String issuer,
      String audience,
      Optional<FileReference> jwksCaFile) {

    /** Returns empty after reporting an error. */
    Optional<AuthenticationConfig.OAuth> toConfig() {
      var url = parseUrl();
      if (url.isEmpty()) {
        node.error("jwksUrl", "must be an http or https URL without a user name or password");
      } else if (jwksUrl.startsWith("http:")
          && !LocalAddresses.isLoopback(url.get().getHost().replaceAll("[\\[\\]]", ""))) {
        node.warning(
            "jwksUrl", "anyone who can intercept this request can forge tokens; use https");
      }
      return url.map(it -> new AuthenticationConfig.OAuth(it, issuer, audience));
    }

    private Optional<URI> parseUrl() {
      try {
        var url = new URI(jwksUrl);
        return jwksUrl.matches("https?://.*")
                && url.getHost() != null
                && url.getPort() <= 65535
                && url.getUserInfo() == null
            ? Optional.of(url)
            : Optional.empty();
      } catch (URISyntaxException _) {
        return Optional.empty();
      }
    }
  }
}
