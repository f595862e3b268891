package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.TlsConfigParser;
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

    boolean anySetIn(ConfigTreeNode kafka) {
      return Stream.of(properties, propertiesFile, tls, sasl).anyMatch(kafka::has);
    }
  }

  /** A login with PLAIN or SCRAM. */
  public record Sasl(String mechanism, String username, PasswordSource password) {}

  static KafkaClientConfig parse(ConfigTreeNode kafka, Keys keys, Path directory) {
    var parser = new TlsConfigParser(directory, "the roll cannot start");
    var sasl = kafka.child(keys.sasl());
    var config =
        new KafkaClientConfig(
            keys,
            kafka.getPath(keys.propertiesFile(), directory),
            kafka.getStringMap(keys.properties()),
            parser.parse(kafka, keys.tls()),
            parser
                .parsePassword(sasl.child("password"))
                .map(
                    password ->
                        new Sasl(
                            sasl.getString("mechanism").orElse(""),
                            sasl.getString("username").orElse(""),
                            password)));
    try {
      var _ = config.readProperties();
    } catch (IOException _) {
      kafka.error(
          keys.propertiesFile(),
          "cannot read properties file " + kafka.displayValue(keys.propertiesFile()));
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
