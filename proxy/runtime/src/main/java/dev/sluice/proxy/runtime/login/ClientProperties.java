// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.tls.TextFile;
import dev.sluice.sasl.JaasFile;
import dev.sluice.sasl.SecretFilter;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/**
 * The validated content of a {@code propertiesFile}, for discovery or for a login.
 *
 * <p>Kafka's exceptions quote the values that they reject, so their messages are either replaced or
 * passed through {@link #describe}, and they are never logged or kept as a cause.
 *
 * <p>Immutable.
 */
public final class ClientProperties {

  /** A file, and how its errors are reported. */
  private record Origin(Path path, String configKey, String errorCode) {}

  private final Origin file;
  private final SecurityProtocol protocol;
  private final Map<String, Object> properties;
  private SecretFilter secrets = new SecretFilter(Map.of(), List.of());

  private ClientProperties(Origin file, Map<String, Object> properties, boolean tls)
      throws InitializationException {
    this.file = file;
    this.protocol = securityProtocol(file, properties, tls);
    this.properties = Map.copyOf(properties);
  }

  /**
   * Reads and validates the discovery credentials without logging in. Blocks on file I/O.
   *
   * @param tls whether the target uses TLS, with which {@code security.protocol} must agree
   * @throws InitializationException with a message that contains no secret
   */
  public static ClientProperties load(Path path, boolean tls) throws InitializationException {
    var file = new Origin(path, "targetCluster.discovery.propertiesFile", "discovery_unusable");
    return new ClientProperties(file, read(file), tls).validate();
  }

  /** Like {@link #load}, with the content that these credentials were loaded from. */
  public ClientProperties withTls(boolean tls) throws InitializationException {
    return new ClientProperties(file, properties, tls).validate();
  }

  /** Like {@link #load}, for an element of {@code logins}. */
  static ClientProperties loadLogin(LoginConfig config, boolean tls)
      throws InitializationException {
    var file = new Origin(config.propertiesFile().path(), "targetCluster.logins", "login_unusable");
    if (config.properties().isEmpty()) {
      if (Files.isRegularFile(file.path())) {
        var _ = read(file); // This names the cause, unless the file has been corrected since.
      }
      throw invalid(file, "was missing or unreadable when the configuration was loaded.");
    }
    var properties = parse(file, config.properties().get().value());
    var login = new ClientProperties(file, properties, tls);
    // Kafka would fall back on the JVM's JAAS file, or silently ignore the credentials.
    if (login.usesSasl() != properties.containsKey(SaslConfigs.SASL_JAAS_CONFIG)) {
      throw invalid(
          file,
          login.usesSasl()
              ? "has no sasl.jaas.config. A login cannot use a JAAS file."
              : "has sasl.jaas.config, but its security.protocol does not use SASL.");
    }
    return login.validate();
  }

  /** Loads the client certificate of {@code ssl.keystore.*}, if there is one. Blocking. */
  Optional<KeyStore.PrivateKeyEntry> loadKey() throws InitializationException {
    var config = kafkaConfig();
    var password =
        Stream.of(SslConfigs.SSL_KEY_PASSWORD_CONFIG, SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG)
            .map(config::getPassword)
            .filter(Objects::nonNull)
            .map(it -> it.value().toCharArray())
            .findFirst()
            .orElse(null);
    try (var factory = new DefaultSslEngineFactory()) {
      factory.configure(config.values());
      var store = factory.keystore();
      if (store == null) {
        return Optional.empty();
      }
      var keys = new ArrayList<KeyStore.PrivateKeyEntry>();
      for (var alias : Collections.list(store.aliases())) {
        if (store.getKey(alias, password) instanceof PrivateKey key) {
          keys.add(new KeyStore.PrivateKeyEntry(key, store.getCertificateChain(alias)));
        }
      }
      if (keys.size() != 1) {
        throw invalid(
            "names a key store with %d private keys instead of one.".formatted(keys.size()));
      }
      return Optional.of(keys.getFirst());
    } catch (GeneralSecurityException | RuntimeException e) {
      throw invalid("has unusable ssl.* settings: " + describe(e));
    }
  }

  /** Returns the settings as Kafka passes them to a login module, including unknown keys. */
  Map<String, Object> values() {
    var values = new HashMap<>(properties);
    values.putAll(kafkaConfig().values());
    return values;
  }

  private static Map<String, Object> read(Origin file) throws InitializationException {
    try {
      var content = TextFile.readBytes(file.path(), TextFile.MAX_BYTES);
      return parse(file, TextFile.decode(content, StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      throw invalid(file, e.getMessage() + ".");
    }
  }

  private static Map<String, Object> parse(Origin file, String text)
      throws InitializationException {
    var parsed = new Properties();
    try {
      parsed.load(new StringReader(text));
    } catch (IOException | IllegalArgumentException _) {
      throw invalid(file, "contains a malformed Unicode escape. Write a backslash as \\\\.");
    }
    var properties = new HashMap<String, Object>();
    parsed.stringPropertyNames().forEach(key -> properties.put(key, parsed.getProperty(key)));
    // Only targetCluster.tls decides which brokers get credentials and the traffic of clients.
    properties.keySet().removeIf(key -> key.startsWith("ssl.truststore."));
    return properties;
  }

  private static SecurityProtocol securityProtocol(
      Origin file, Map<String, Object> properties, boolean tls) throws InitializationException {
    var withSasl = tls ? SecurityProtocol.SASL_SSL : SecurityProtocol.SASL_PLAINTEXT;
    var withoutSasl = tls ? SecurityProtocol.SSL : SecurityProtocol.PLAINTEXT;
    var configured =
        properties
            .getOrDefault(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, withSasl.name)
            .toString()
            .strip()
            .toUpperCase(Locale.ROOT);
    if (!configured.equals(withSasl.name) && !configured.equals(withoutSasl.name)) {
      throw invalid(
          file,
          "must set security.protocol to %s or omit it, because targetCluster.tls is %s."
              .formatted(withSasl.name, tls ? "set" : "not set"));
    }
    return SecurityProtocol.forName(configured);
  }

  public boolean usesSasl() {
    return protocol == SecurityProtocol.SASL_SSL || protocol == SecurityProtocol.SASL_PLAINTEXT;
  }

  private ClientProperties validate() throws InitializationException {
    AbstractConfig config;
    try {
      config = kafkaConfig();
    } catch (RuntimeException | LinkageError e) {
      var key =
          definition().names().stream()
              .filter(name -> String.valueOf(e.getMessage()).contains("configuration " + name))
              .max(Comparator.comparingInt(String::length));
      throw invalid(file, "has an invalid value" + key.map(" for "::concat).orElse("") + ".");
    }
    secrets = new SecretFilter(values(), usesSasl() ? loadLoginModules(config) : List.of());
    return this;
  }

  private List<AppConfigurationEntry> loadLoginModules(AbstractConfig config)
      throws InitializationException {
    try {
      var entries = JaasContext.loadClientContext(config.values()).configurationEntries();
      for (var entry : entries) {
        Class.forName(entry.getLoginModuleName(), false, getClass().getClassLoader());
      }
      return entries;
    } catch (ClassNotFoundException _) {
      throw invalid(file, "names a login module in sasl.jaas.config that is not installed.");
    } catch (RuntimeException e) {
      if (config.getPassword(SaslConfigs.SASL_JAAS_CONFIG) == null) {
        throw invalid(file, "has no sasl.jaas.config, and " + JaasFile.describeFailure(e) + ".");
      }
      throw invalid(
          file,
          "has no valid sasl.jaas.config. Use the form: LOGIN_MODULE required key=\"value\" ...;");
    }
  }

  InitializationException invalid(String problem) {
    return invalid(file, problem);
  }

  private static InitializationException invalid(Origin file, String problem) {
    return new InitializationException(
        file.errorCode(), file.configKey() + ": " + file.path() + " " + problem);
  }

  private static ConfigDef definition() {
    return new ConfigDef().withClientSslSupport().withClientSaslSupport();
  }

  private AbstractConfig kafkaConfig() {
    return new AbstractConfig(definition(), properties, /* doLog= */ false);
  }

  public Path file() {
    return file.path();
  }

  /** See {@link SecretFilter#describe}. */
  public String describe(Throwable failure) {
    return secrets.describe(failure);
  }
}
