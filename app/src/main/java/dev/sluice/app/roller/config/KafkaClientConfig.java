// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.config;

import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The settings of a Kafka client. Files are read when they are used.
 *
 * @param tls replaces the stores in the properties file
 * @param sasl replaces the login in the properties file
 */
public record KafkaClientConfig(
    Optional<Path> propertiesFile, Optional<TlsConfig> tls, Optional<Sasl> sasl) {

  /** A login with PLAIN or SCRAM. */
  public record Sasl(String mechanism, String username, PasswordSource password) {}

  /** Returns the settings of a client that has at most a properties file. */
  public static KafkaClientConfig of(Optional<Path> propertiesFile) {
    return new KafkaClientConfig(propertiesFile, Optional.empty(), Optional.empty());
  }
}
