package dev.sluice.proxy.reload;

import dev.sluice.proxy.config.AuthenticationConfig;
import dev.sluice.proxy.config.TruncatedListFormat;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;

/** Explains what the difference between two configurations means for their clients. Pure. */
final class AccessChanges {

  private AccessChanges() {}

  /** Names the clients that {@code running} admits, and that {@code desired} would lock out. */
  static Optional<String> findIgnoredRemoval(
      VirtualClusterConfig running, VirtualClusterConfig desired) {
    var kept = desired.mappedClients().toList();
    var admitted = new ArrayList<String>();
    // Without any logins, the brokers decide whom to admit.
    if (!kept.isEmpty()) {
      running
          .mappedClients()
          .filter(client -> !kept.contains(client))
          .forEach(client -> admitted.add(client.toString()));
    }
    var usersFile = usersFileOf(running);
    if (usersFile.isPresent() && !usersFile.equals(usersFileOf(desired))) {
      admitted.add("the passwords in " + usersFile.get());
    }
    if (admitted.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Virtual cluster %s still admits %s, because the reload failed. To lock a client out now, remove it from the running users file or revoke its certificate."
            .formatted(running.name(), TruncatedListFormat.format(admitted)));
  }

  private static Optional<Path> usersFileOf(VirtualClusterConfig config) {
    return config
        .authentication()
        .flatMap(AuthenticationConfig::usersFile)
        .map(FileReference::path);
  }
}
