package dev.sluice.bench.load;

import dev.sluice.bench.model.BenchSettings;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.SslConfigs;

/** The Kafka client properties of the load generator. */
final class LoadClientConfigs {

  private static final int BATCH_BYTES = 64 * 1024;

  /** Allows 1 MiB records plus protocol overhead. */
  private static final int MAX_REQUEST_BYTES = 4 << 20;

  private LoadClientConfigs() {}

  static Map<String, Object> producer(LoadRequest request) {
    return withConnectionConfigs(
        request,
        Map.of(
            ProducerConfig.ACKS_CONFIG,
            "1",
            ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
            false,
            ProducerConfig.COMPRESSION_TYPE_CONFIG,
            "none",
            ProducerConfig.LINGER_MS_CONFIG,
            request.lingerMs(),
            ProducerConfig.BATCH_SIZE_CONFIG,
            BATCH_BYTES,
            ProducerConfig.MAX_REQUEST_SIZE_CONFIG,
            MAX_REQUEST_BYTES));
  }

  static Map<String, Object> consumer(LoadRequest request) {
    return withConnectionConfigs(request, Map.of(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false));
  }

  static Map<String, Object> admin(LoadRequest request) {
    return withConnectionConfigs(request, Map.of());
  }

  private static Map<String, Object> withConnectionConfigs(
      LoadRequest request, Map<String, Object> base) {
    var configs = new HashMap<>(base);
    configs.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, request.bootstrapServers());
    if (!request.trustStore().equals(LoadRequest.NONE)) {
      configs.put(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, "SSL");
      configs.put(SslConfigs.SSL_ENABLED_PROTOCOLS_CONFIG, BenchSettings.TLS_PROTOCOL);
      configs.put(SslConfigs.SSL_CIPHER_SUITES_CONFIG, BenchSettings.CIPHER_SUITE);
      configs.put(SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG, "PEM");
      configs.put(SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG, request.trustStore());
    }
    return configs;
  }
}
