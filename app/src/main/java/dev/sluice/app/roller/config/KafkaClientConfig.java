package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.tls.PasswordSource;
import dev.sluice.proxy.tls.TlsConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The client settings for the brokers or for the controllers. Files are read when they are used.
 *
 * @param keys where the settings are in the configuration
 * @param properties the inline properties, which take precedence over the file
 */
public record KafkaClientConfig(
    Keys keys,
    Optional<Path> propertiesFile,
    Map<String, String> properties,
    Optional<TlsConfig> tls,
    Optional<Sasl> sasl) {

  /** The names of the settings in the {@code kafka} section. */
  public record Keys(String properties, String propertiesFile, String tls, String sasl) {
    public static final Keys BROKERS = new Keys("properties", "propertiesFile", "tls", "sasl");
    public static final Keys CONTROLLERS =
        new Keys(
            "controllerProperties", "controllerPropertiesFile", "controllerTls", "controllerSasl");

    boolean anySetIn(ConfigNode kafka) {
      return Stream.of(properties, propertiesFile, tls, sasl).anyMatch(kafka::has);
    }
  }

  /** A login with PLAIN or SCRAM. */
  public record Sasl(String mechanism, String username, PasswordSource password) {}

  static KafkaClientConfig bind(ConfigNode kafka, Keys keys) {
    var file = kafka.child(keys.propertiesFile());
    var config =
        new KafkaClientConfig(
            keys,
            file.bind(Path.class),
            kafka.child(keys.properties()).asStringMap(),
            kafka.child(keys.tls()).bind(TlsConfig.class),
            kafka.child(keys.sasl()).bind(Sasl.class));
    try {
      var _ = config.readProperties();
    } catch (IOException _) {
      file.error("cannot read properties file " + file.displayValue());
    }
    return config;
  }

  /** Returns the current content of the file, combined with the inline properties. */
  public Map<String, String> readProperties() throws IOException {
    var combined = new TreeMap<String, String>();
    if (propertiesFile.isPresent()) {
      var loaded = new Properties();
      try (var reader = Files.newBufferedReader(propertiesFile.get())) {
        loaded.load(reader);
      } catch (IOException | IllegalArgumentException e) {
        throw new IOException("Cannot read properties file " + propertiesFile.get() + ".", e);
      }
      loaded.forEach((key, value) -> combined.put(key.toString(), value.toString()));
    }
    combined.putAll(properties);
    return combined;
  }

  /** Omits the values, which may be secrets. */
  @Override
  public String toString() {
    return "KafkaClientConfig" + properties.keySet();
  }
}
