package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.TlsConfigParser;
import dev.sluice.proxy.tls.PasswordSource;
import dev.sluice.proxy.tls.TlsConfig;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The credentials and TLS settings of a recovery probe.
 *
 * @param secret the user's password or, without a username, a bearer token
 */
public record ProbeSecurityConfig(
    Optional<TlsConfig> tls, Optional<String> username, Optional<PasswordSource> secret) {

  static ProbeSecurityConfig parse(ConfigTreeNode recovery, Path directory) {
    var parser = new TlsConfigParser(directory, "the roll cannot start");
    var tls = parser.parse(recovery);
    var secret = parser.parsePassword(recovery.child(recovery.has("token") ? "token" : "password"));
    boolean https = recovery.getString("agent").filter(url -> url.startsWith("https:")).isPresent();
    if (recovery.has("username") != recovery.has("password")) {
      recovery.error("username and password must be set together");
    }
    if (recovery.has("token") && (recovery.has("username") || !recovery.has("agent"))) {
      recovery.error("token", "a token requires agent and cannot be combined with username");
    }
    if (tls.isPresent() && recovery.has("agent") && !https) {
      recovery.error("agent", "the address must start with https:// because tls is set");
    }
    if ((tls.isPresent() || secret.isPresent()) && !recovery.has("agent") && !recovery.has("jmx")) {
      recovery.error("credentials and tls require agent or jmx");
    }
    return new ProbeSecurityConfig(tls, recovery.getString("username"), secret);
  }
}
