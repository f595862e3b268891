package dev.sluice.app.configuration;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.List;
import java.util.Optional;

/**
 * A Kafka cluster behind virtual clusters.
 *
 * @param servers to bootstrap from; empty if something is wrong with them, which has been told
 * @param tls how they are spoken with; empty: in plain text
 */
record TargetConfig(List<Endpoint> servers, Optional<TlsConfig> tls) {

  static final TargetConfig NONE = new TargetConfig(List.of(), Optional.empty());

  TargetConfig {
    servers = List.copyOf(servers);
  }
}
