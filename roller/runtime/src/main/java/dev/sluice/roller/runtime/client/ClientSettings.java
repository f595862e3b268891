// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.sasl.JaasFile;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.security.auth.login.LoginException;

/**
 * The settings of an Admin client, apart from its bootstrap addresses.
 *
 * @param properties Kafka client properties, including secrets
 * @param sslContext replaces the stores in the properties; the same instance for as long as the key
 *     material is unchanged
 */
public record ClientSettings(Map<String, String> properties, Optional<SSLContext> sslContext) {

  public ClientSettings {
    properties = Map.copyOf(properties);
  }

  /** Queried before every observation, so that credentials can rotate. Must be thread-safe. */
  @FunctionalInterface
  public interface Source {
    /**
     * Returns the current settings.
     *
     * @throws IOException with a message that contains no secrets, if a file is unusable
     */
    ClientSettings load() throws IOException;
  }

  /** Omits the values, which may be secrets. */
  @Override
  public String toString() {
    return "ClientSettings" + properties.keySet();
  }

  /**
   * Describes why a client cannot be created. Skips Kafka's generic wrappers, and replaces JAAS
   * errors because they quote the config.
   */
  public static String describeFailure(Throwable failure) {
    var causes = Stream.iterate(failure, Objects::nonNull, Throwable::getCause).toList();
    var jaasMethods =
        causes.stream()
            .flatMap(cause -> Stream.of(cause.getStackTrace()))
            .filter(frame -> frame.getClassName().endsWith(".JaasContext"))
            .map(StackTraceElement::getMethodName)
            .toList();
    if (jaasMethods.contains("defaultContext")) {
      return "sasl.jaas.config is not set, and " + JaasFile.describeFailure(failure) + ".";
    }
    if (!jaasMethods.isEmpty()) {
      return "sasl.jaas.config is invalid. Check the quotes and the final semicolon: <login module class> required username=\"...\" password=\"...\";";
    }
    if (causes.stream().anyMatch(LoginException.class::isInstance)) {
      return "the JAAS login failed. Check the login module class and its options in sasl.jaas.config.";
    }
    return causes.stream()
        .map(cause -> Objects.toString(cause.getMessage(), cause.getClass().getName()))
        .filter(message -> !message.startsWith("Failed to create new "))
        .findFirst()
        .orElseGet(failure::toString);
  }
}
