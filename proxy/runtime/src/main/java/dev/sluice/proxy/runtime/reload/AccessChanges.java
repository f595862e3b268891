// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;

/** Explains what the difference between two configurations means for their clients. Pure. */
final class AccessChanges {

  private AccessChanges() {}

  /** Describes what the clients of {@code before} lose when they reach {@code after}. */
  static List<String> findLosses(VirtualClusterConfig before, VirtualClusterConfig after) {
    var losses = new ArrayList<String>();
    if (!before.topicPrefix().equals(after.topicPrefix())) {
      losses.add(
          "With this change, the clients of virtual cluster %s reach other data: their topics and groups get %s instead of %s. Restart them once it is applied, because their offsets are not valid there."
              .formatted(before.name(), describePrefix(after), describePrefix(before)));
    }
    if (!before.logins().isEmpty() && after.logins().isEmpty()) {
      losses.add(
          "With this change, the clients of virtual cluster %s lose their broker logins. The brokers then check the clients' own credentials."
              .formatted(before.name()));
    }
    for (var gateway : after.gateways()) {
      if (!gateway.isBypassed() || isBypassed(before, gateway.name())) {
        continue;
      }
      var loss = before.findBypassObstacle(gateway);
      if (loss.isPresent()) {
        losses.add(
            "With this change, gateway %s sends the clients of virtual cluster %s directly to the brokers, where %s."
                .formatted(gateway.name(), before.name(), loss.get()));
      }
    }
    return losses;
  }

  private static boolean isBypassed(VirtualClusterConfig config, String gatewayName) {
    return config.gateways().stream()
        .anyMatch(gateway -> gateway.name().equals(gatewayName) && gateway.isBypassed());
  }

  private static String describePrefix(VirtualClusterConfig config) {
    return config.topicPrefix().isEmpty()
        ? "no prefix"
        : "the prefix '" + config.topicPrefix() + "'";
  }

  /** Names the clients that {@code running} admits, and that {@code desired} would lock out. */
  static Optional<String> findIgnoredRemoval(
      VirtualClusterConfig running, VirtualClusterConfig desired) {
    var kept = desired.mappedClients().toList();
    var admitted = new ArrayList<String>();
    var types = EnumSet.noneOf(ClientPrincipal.Type.class);
    for (var client : running.mappedClients().toList()) {
      // Without any logins, the brokers decide whom to admit.
      if (!kept.isEmpty() && !kept.contains(client)) {
        admitted.add(client.toString());
        types.add(client.type());
      }
    }
    var usersFile = usersFileOf(running);
    if (usersFile.isPresent() && !usersFile.equals(usersFileOf(desired))) {
      admitted.add("the users of its previous users file");
      types.add(ClientPrincipal.Type.USER);
    }
    if (admitted.isEmpty()) {
      return Optional.empty();
    }
    var warning =
        "The reload failed, so virtual cluster %s still admits: %s. Correct the error and reload again."
            .formatted(running.name(), TruncatedListFormat.format(admitted));
    if (types.contains(ClientPrincipal.Type.USER) && usersFile.isPresent()) {
      warning += " To lock a user out without a reload, remove it from " + usersFile.get() + ".";
    }
    if (types.contains(ClientPrincipal.Type.CERTIFICATE)) {
      warning += " If the gateway has a CRL, adding a certificate to it needs no reload.";
    }
    return Optional.of(warning);
  }

  private static Optional<Path> usersFileOf(VirtualClusterConfig config) {
    return config
        .authentication()
        .flatMap(AuthenticationConfig::usersFile)
        .map(FileReference::path);
  }
}
