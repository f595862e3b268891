// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

import static org.apache.commons.io.ByteOrderMark.UTF_16BE;
import static org.apache.commons.io.ByteOrderMark.UTF_16LE;
import static org.apache.commons.io.ByteOrderMark.UTF_8;

import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import org.apache.commons.io.input.BOMInputStream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.JaasContext;
import org.jspecify.annotations.Nullable;

/**
 * The TLS and SASL settings in a file of Java client properties. Other settings are ignored,
 * because a setting such as {@code acks} would change what each audited client stands for.
 */
public final class CommandConfig {
  private static final List<String> SECURITY_PREFIXES =
      List.of("security.", "ssl.", "sasl.", "config.providers");

  /** The settings that the non-Java clients have an equivalent for. */
  private static final Set<String> PORTABLE_KEYS =
      Set.of(
          CommonClientConfigs.SECURITY_PROTOCOL_CONFIG,
          SaslConfigs.SASL_MECHANISM,
          SaslConfigs.SASL_JAAS_CONFIG,
          SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG,
          SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG,
          SslConfigs.SSL_KEYSTORE_TYPE_CONFIG,
          SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG);

  private static final List<String> PORTABLE_MECHANISMS =
      List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512");

  private final Map<String, String> settings;
  private final boolean usesTls;
  private final boolean usesSasl;
  private final Map<String, ?> loginOptions;

  private CommandConfig(Map<String, String> settings) {
    this.settings = settings;
    var protocol = get(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG).toUpperCase(Locale.ROOT);
    usesTls = protocol.endsWith("SSL");
    usesSasl = protocol.startsWith("SASL");
    loginOptions = usesSasl ? parseLoginOptions(settings) : Map.of();
  }

  /**
   * Reads a file.
   *
   * @throws IllegalArgumentException if the file is unreadable or invalid
   */
  public static CommandConfig read(Path file) {
    var properties = new Properties();
    if (file.toFile().length() > 4 << 20) {
      throw new IllegalArgumentException(
          "The --command-config file " + file + " exceeds the limit of 4 MiB");
    }
    var source = BOMInputStream.builder().setPath(file);
    try (var in = source.setByteOrderMarks(UTF_8, UTF_16LE, UTF_16BE).get()) {
      properties.load(
          new InputStreamReader(
              in,
              in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      throw new IllegalArgumentException("Cannot read the --command-config file " + file, e);
    }
    var settings = new TreeMap<String, String>();
    for (var key : properties.stringPropertyNames()) {
      if (SECURITY_PREFIXES.stream().anyMatch(key::startsWith)) {
        settings.put(key, properties.getProperty(key).strip());
      }
    }
    return new CommandConfig(settings);
  }

  private static Map<String, ?> parseLoginOptions(Map<String, String> settings) {
    try {
      var config =
          new AbstractConfig(new ConfigDef().withClientSaslSupport(), settings, /* doLog= */ false);
      return JaasContext.loadClientContext(config.values())
          .configurationEntries()
          .getFirst()
          .getOptions();
    } catch (ConfigException e) {
      throw new IllegalArgumentException(
          "The --command-config file is invalid: " + e.getMessage(), e);
    } catch (RuntimeException _) {
      // Kafka's message can quote a part of the password.
      throw new IllegalArgumentException(
          "The --command-config file has no valid sasl.jaas.config. Use the form: LOGIN_MODULE required key=\"value\" ...;");
    }
  }

  Map<String, String> javaSettings() {
    return Map.copyOf(settings);
  }

  /** Returns a setting that the non-Java clients cannot use, or empty if they can use all. */
  public Optional<String> findJavaOnlySetting() {
    if (usesTls && pemFile("ssl.truststore") == null) {
      return Optional.of("a trust store that is not a PEM file");
    }
    boolean hasKeyStore = settings.containsKey(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG);
    if (usesTls && hasKeyStore && pemFile("ssl.keystore") == null) {
      return Optional.of("a key store that is not a PEM file");
    }
    if (usesSasl && !PORTABLE_MECHANISMS.contains(get(SaslConfigs.SASL_MECHANISM))) {
      return Optional.of("a sasl.mechanism other than " + String.join(", ", PORTABLE_MECHANISMS));
    }
    if (usesSasl && !loginOptions.keySet().equals(Set.of("username", "password"))) {
      return Optional.of("a sasl.jaas.config with options other than username and password");
    }
    return settings.keySet().stream().filter(key -> !PORTABLE_KEYS.contains(key)).findFirst();
  }

  /** Returns the settings for the non-Java clients, or empty if they need neither TLS nor SASL. */
  Optional<ExternalClientCredentials> externalCredentials() {
    if (!usesTls && !usesSasl) {
      return Optional.empty();
    }
    var keyAndCertificate = pemFile("ssl.keystore");
    return Optional.of(
        new ExternalClientCredentials(
            pemFile("ssl.truststore"),
            keyAndCertificate,
            keyAndCertificate,
            usesSasl ? get(SaslConfigs.SASL_MECHANISM) : null,
            (String) loginOptions.get("username"),
            (String) loginOptions.get("password")));
  }

  private @Nullable Path pemFile(String store) {
    var location = get(store + ".location");
    boolean isPemFile = !location.isEmpty() && get(store + ".type").equals("PEM");
    return usesTls && isPemFile ? Path.of(location).toAbsolutePath() : null;
  }

  private String get(String key) {
    return settings.getOrDefault(key, "");
  }
}
