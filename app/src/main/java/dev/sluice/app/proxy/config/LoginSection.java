// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/** An element of {@code logins}. */
record LoginSection(
    ConfigNode node,
    List<String> users,
    List<String> tokenSubjects,
    List<String> certificates,
    boolean anonymous,
    FileReference propertiesFile) {

  /** Checks the logins of one target, whichever virtual clusters use it. */
  static void check(List<LoginSection> logins, Optional<FileReference> discovery) {
    var listed = new HashSet<ClientPrincipal>();
    for (var login : logins) {
      var clients = login.clients();
      if (clients.isEmpty() && login.certificates.isEmpty()) {
        login.node.error(
            "lists no client; set users, tokenSubjects, certificates or anonymous, or remove "
                + (logins.size() > 1
                    ? "it"
                    : "the virtual cluster (without any logins, all clients could reach the brokers)"));
      }
      for (var client : clients) {
        if (!listed.add(client)) {
          login.node.error(client + " is listed more than once");
        }
      }
      if (login.anonymous && (logins.size() > 1 || clients.size() > 1)) {
        login.node.error(
            "anonymous",
            "cannot be combined with other clients, who could still use it after their removal; give it its own virtual cluster");
      }
      if (discovery.isPresent() && login.uses(discovery.get())) {
        login.node.error(
            "propertiesFile",
            "must not be discovery.propertiesFile, because the proxy's own login never serves a client");
      }
    }
  }

  private boolean uses(FileReference file) {
    try {
      return Files.isSameFile(propertiesFile.path(), file.path());
    } catch (IOException _) {
      return propertiesFile.path().normalize().equals(file.path().normalize());
    }
  }

  /** Blocks on file I/O. */
  LoginConfig toConfig() {
    // A posted configuration can name any path, and opening a pipe again could block.
    return Files.isRegularFile(propertiesFile.path())
        ? LoginConfig.read(clients(), propertiesFile.path())
        : new LoginConfig(clients(), propertiesFile, Optional.empty(), Optional.empty());
  }

  private List<ClientPrincipal> clients() {
    var clients = new ArrayList<ClientPrincipal>();
    users.forEach(name -> clients.add(ClientPrincipal.user(name)));
    tokenSubjects.forEach(name -> clients.add(ClientPrincipal.tokenSubject(name)));
    for (var subject : node.child("certificates").items()) {
      try {
        subject.bind(String.class).map(ClientPrincipal::certificate).ifPresent(clients::add);
      } catch (IllegalArgumentException _) {
        subject.error("must be a certificate's subject, such as \"CN=billing,O=Example\"");
      }
    }
    if (anonymous) {
      clients.add(ClientPrincipal.ANONYMOUS);
    }
    return clients;
  }
}
