// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import dev.sluice.app.roller.config.KafkaClientConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import dev.sluice.roller.runtime.client.ClientSettings;
import dev.sluice.roller.runtime.client.PropertiesFile;
import dev.sluice.sasl.OAuthAllowLists;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import javax.net.ssl.SSLContext;

/** Reads the properties, keys and password of an Admin client from their files. */
final class ClientSettingsLoader implements ClientSettings.Source {

  private static final String SECURITY_PROTOCOL = "security.protocol";

  private final KafkaClientConfig config;
  private final ClientSslContextCache sslContexts;

  ClientSettingsLoader(KafkaClientConfig config) {
    this.config = config;
    this.sslContexts = new ClientSslContextCache(config.tls());
  }

  @Override
  public ClientSettings load() throws IOException {
    var properties = new TreeMap<String, String>();
    if (config.propertiesFile().isPresent()) {
      properties.putAll(PropertiesFile.read(config.propertiesFile().get()));
    }
    if (config.sasl().isPresent()) {
      properties.put("sasl.mechanism", config.sasl().get().mechanism());
      properties.put("sasl.jaas.config", jaasConfig(config.sasl().get()));
    }
    if (config.tls().isPresent() || config.sasl().isPresent()) {
      // The sections add to the protocol of the properties, and never weaken it.
      var protocol = properties.getOrDefault(SECURITY_PROTOCOL, "").toUpperCase(Locale.ROOT);
      boolean sasl = config.sasl().isPresent() || protocol.contains("SASL");
      boolean tls = config.tls().isPresent() || protocol.contains("SSL");
      properties.put(SECURITY_PROTOCOL, (sasl ? "SASL_" : "") + (tls ? "SSL" : "PLAINTEXT"));
    }
    OAuthAllowLists.allow(properties);
    return new ClientSettings(properties, loadSslContext());
  }

  private Optional<SSLContext> loadSslContext() throws IOException {
    try {
      return sslContexts.load();
    } catch (TlsMaterialException e) {
      throw new IOException("kafka." + e.message(), e);
    }
  }

  private String jaasConfig(KafkaClientConfig.Sasl sasl) throws IOException {
    var key = "kafka.sasl.password";
    String password;
    try {
      password = new String(sasl.password().read(key));
    } catch (TlsMaterialException e) {
      throw new IOException(e.message(), e);
    }
    if (password.isEmpty()) {
      throw new IOException(key + ": The password is empty.");
    }
    return "org.apache.kafka.common.security.%s required username=%s password=%s;"
        .formatted(
            sasl.mechanism().equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
            quote(sasl.username()),
            quote(password));
  }

  private static String quote(String value) {
    return '"' + value.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
