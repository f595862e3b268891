// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.badchange;

import static java.util.Objects.requireNonNull;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** A mistake that is applied to every broker of a {@link BadChangeCluster}. */
enum BadChange {
  CANNOT_START,
  INTER_BROKER_ADDRESS,
  CLIENT_ADDRESS,
  EXPIRED_CERTIFICATE,
  WRONG_HOST_CERTIFICATE,
  FOREIGN_CERTIFICATE,
  REMOVED_MECHANISM,
  CHANGED_PASSWORD,
  DENYING_AUTHORIZER,
  SMALL_MESSAGES,
  OLD_BINARY,
  MISSING_LOG_DIRECTORY;

  /** Returns the release that the cluster runs before the change. */
  KafkaVersion version() {
    return this == OLD_BINARY ? KafkaVersion.V3_9 : KafkaVersion.V4_4;
  }

  /** Edits the file that the broker loads at its next start. */
  void apply(LocalNode broker, TestCertificateAuthority authority) throws IOException {
    broker.updateProperties(
        switch (this) {
          case CANNOT_START -> Map.of("num.partitions", "0");
          case INTER_BROKER_ADDRESS -> advertiseDeadPort(broker, "PLAINTEXT");
          case CLIENT_ADDRESS -> advertiseDeadPort(broker, "CLIENT");
          case EXPIRED_CERTIFICATE -> present(broker, authority.issueExpired("broker"));
          case WRONG_HOST_CERTIFICATE ->
              present(broker, authority.issue("broker", "dns:other.example"));
          case FOREIGN_CERTIFICATE ->
              present(
                  broker,
                  TestCertificateAuthority.create("other")
                      .issue("broker", "ip:127.0.0.1", "dns:localhost"));
          case REMOVED_MECHANISM -> Map.of(BadChangeCluster.CLIENT_MECHANISMS, "SCRAM-SHA-512");
          case CHANGED_PASSWORD ->
              replace(broker, BadChangeCluster.CLIENT_ACCOUNTS, "user_app=\"", "user_app=\"new-");
          case DENYING_AUTHORIZER -> Map.of(BadChangeCluster.ALLOW_WITHOUT_ACL, "false");
          case SMALL_MESSAGES -> Map.of("message.max.bytes", "100");
          // The package was never installed, so a restart loads the same release.
          case OLD_BINARY -> Map.of();
          case MISSING_LOG_DIRECTORY -> Map.of("log.dirs", linkToMissingDisk(broker).toString());
        });
  }

  private static Map<String, String> advertiseDeadPort(LocalNode broker, String listener) {
    return replace(
        broker,
        "advertised.listeners",
        broker.brokerAddress(listener).orElseThrow(),
        "127.0.0.1:" + FreePorts.allocate());
  }

  private static Map<String, String> present(LocalNode broker, IssuedCertificate certificate) {
    var file = broker.propertiesFile().resolveSibling("new.p12");
    certificate.writeKeyStore(file, "PKCS12", SecuredCluster.PASSWORD);
    return Map.of("listener.name.client.ssl.keystore.location", file.toString());
  }

  private static Map<String, String> replace(LocalNode broker, String key, String from, String to) {
    return Map.of(key, requireNonNull(broker.properties().getProperty(key)).replace(from, to));
  }

  /** A local node would create and format a directory that simply does not exist. */
  private static Path linkToMissingDisk(LocalNode broker) throws IOException {
    return Files.createSymbolicLink(
        broker.propertiesFile().resolveSibling("missing-disk"), Path.of("unmounted", "kafka"));
  }
}
