// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static java.util.Objects.requireNonNull;

import java.security.KeyStore;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.jspecify.annotations.Nullable;

/**
 * Makes a Kafka client use a TLS context from its config map. Probes create a client for each
 * connection, and would otherwise read stores that may be in the middle of a rotation.
 *
 * <p>Public only because Kafka instantiates it.
 */
public final class PreloadedSslEngineFactory implements SslEngineFactory {

  private static final String SSL_CONTEXT_CONFIG = "sluice.ssl.context";

  private Map<String, ?> config = Map.of();

  public PreloadedSslEngineFactory() {}

  /** Makes the client with this config use the context instead of its stores. */
  public static void install(Map<String, Object> config, SSLContext sslContext) {
    config.put(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG, PreloadedSslEngineFactory.class);
    config.put(SSL_CONTEXT_CONFIG, sslContext);
  }

  /** Loads the stores of a client config, as the client would. */
  static SSLContext loadStores(Map<String, Object> config) {
    try (var factory = new DefaultSslEngineFactory()) {
      factory.configure(new AdminClientConfig(config).values());
      return factory.sslContext();
    }
  }

  @Override
  public void configure(Map<String, ?> newConfig) {
    config = newConfig;
  }

  @Override
  public SSLEngine createClientSslEngine(
      String host, int port, @Nullable String endpointIdentification) {
    var sslContext = (SSLContext) requireNonNull(config.get(SSL_CONTEXT_CONFIG));
    SSLEngine engine = sslContext.createSSLEngine(host, port);
    engine.setUseClientMode(true);
    var parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm(endpointIdentification);
    if (config.get(SslConfigs.SSL_ENABLED_PROTOCOLS_CONFIG) instanceof List<?> protocols
        && !protocols.isEmpty()) {
      parameters.setProtocols(protocols.toArray(String[]::new));
    }
    if (config.get(SslConfigs.SSL_CIPHER_SUITES_CONFIG) instanceof List<?> cipherSuites
        && !cipherSuites.isEmpty()) {
      parameters.setCipherSuites(cipherSuites.toArray(String[]::new));
    }
    engine.setSSLParameters(parameters);
    return engine;
  }

  @Override
  public SSLEngine createServerSslEngine(String host, int port) {
    throw new UnsupportedOperationException("Only clients use this factory");
  }

  @Override
  public boolean shouldBeRebuilt(Map<String, Object> nextConfig) {
    return false;
  }

  @Override
  public Set<String> reconfigurableConfigs() {
    return Set.of();
  }

  @Override
  public @Nullable KeyStore keystore() {
    return null;
  }

  @Override
  public @Nullable KeyStore truststore() {
    return null;
  }

  @Override
  public void close() {}
}
