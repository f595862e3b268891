package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.TlsConfigParser;
import dev.sluice.lifecycle.Readiness.Policy;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/** Parses the {@code management} section. */
final class ManagementConfigParser {

  private ManagementConfigParser() {}

  static ManagementConfig parse(ConfigTreeNode root, Path directory) {
    var section = root.child("management");
    var tls = new TlsConfigParser(directory, "the management API cannot start").parse(section);
    if (tls.isPresent() && !section.child("tls").has("key")) {
      section.error("tls", "a server certificate and private key are required; set tls.key");
    }
    tls.flatMap(CertificateChecker::load)
        .ifPresent(checker -> checker.checkValidity(section, Instant.now()));
    var readiness =
        section
            .getString("readiness")
            .filter("any"::equals)
            .map(_ -> Policy.ANY)
            .orElse(Policy.ALL);
    var prometheus = !section.has("endpoints") || section.child("endpoints").has("prometheus");
    var config =
        new ManagementConfig(
            section.getString("bindAddress").orElse(ManagementConfig.DEFAULT_BIND_ADDRESS),
            section.getInt("port").orElse(ManagementConfig.DEFAULT_PORT),
            tls,
            tokenFile(section, directory),
            readiness,
            section.getBoolean("readinessRequiresUpstream").orElse(false),
            prometheus);
    warnIfInsecure(section, config);
    return config;
  }

  private static void warnIfInsecure(ConfigTreeNode section, ManagementConfig config) {
    if (!config.isLoopback() && !section.has("tokenFile")) {
      section.warning(
          "bindAddress",
          "non-loopback address without tokenFile; other hosts can read the status, but changes are accepted only from this host");
    }
    if (config.isExposedWithoutTls() && !section.has("tls")) {
      section.warning(
          "bindAddress",
          "non-loopback address without tls; management traffic can be intercepted"
              + (section.has("tokenFile") ? ", including the token" : ""));
    }
  }

  private static Optional<Path> tokenFile(ConfigTreeNode section, Path directory) {
    var file = section.getPath("tokenFile", directory);
    if (file.isPresent() && !Files.isReadable(file.get())) {
      section.error(
          "tokenFile", "cannot read file " + FileReference.describeSecretFile(file.get()));
    }
    return file;
  }
}
