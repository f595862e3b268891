package dev.sluice.roller.cluster.client;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;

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
}
