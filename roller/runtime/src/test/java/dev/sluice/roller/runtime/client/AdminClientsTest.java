// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.sluice.roller.runtime.observe.partition.SyntheticClusterServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests when clients are replaced. {@code CredentialRotationIT} covers real logins. */
class AdminClientsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private volatile ClientSettings.Source current = settings(Map.of("client.id", "first"));

  @Test
  void shouldReplaceClientOnlyWhenSettingsChange() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var clients = open(broker, Optional.empty())) {
      var first = clients.brokers();
      clients.reloadCredentials();
      assertThat(clients.brokers()).isSameAs(first);

      current = settings(Map.of("client.id", "second"));
      clients.reloadCredentials();

      assertThat(clients.brokers()).isNotSameAs(first);
      assertThat(clients.brokerConfig()).containsEntry("client.id", "second");
      assertThat(clients.brokersRespond(TIMEOUT)).isTrue();
    }
  }

  @Test
  void shouldKeepClientWhileSettingsAreUnusable() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var clients = open(broker, Optional.empty())) {
      var first = clients.brokers();

      current =
          () -> {
            throw new IOException("unreadable");
          };
      clients.reloadCredentials();
      current = settings(Map.of("request.timeout.ms", "soon"));
      clients.reloadCredentials();
      current = settings(Map.of("security.protocol", "SSL"));
      clients.reloadCredentials();

      assertThat(clients.brokers()).isSameAs(first);
      assertThat(clients.brokersRespond(TIMEOUT)).isTrue();
    }
  }

  @Test
  void shouldSayThatUnusableSettingsAreThoseForControllers() {
    var missingStore = Map.of("security.protocol", "SSL", "ssl.truststore.location", "missing.jks");

    assertThatIOException()
        .isThrownBy(
            () ->
                AdminClients.open(
                    "127.0.0.1:1", Optional.of("127.0.0.1:1"), current, settings(missingStore)))
        .withMessageContainingAll("for the controllers", "missing.jks");
  }

  @Test
  void shouldNotReopenDisabledControllerClient() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var clients = open(broker, Optional.of("127.0.0.1:1"))) {
      clients.disableControllerClient();

      current = settings(Map.of("client.id", "second"));
      clients.reloadCredentials();

      assertThat(clients.controllers()).isEmpty();
    }
  }

  @Test
  void shouldFindActiveControllerAfterElection() throws Exception {
    try (var server = new SyntheticClusterServer(1, 1)) {
      server.activeController = -1;
      try (var clients = open(server, Optional.of(server.address()))) {
        assertThat(clients.quorum().describeCluster().clusterId())
            .failsWithin(Duration.ofMillis(500));

        server.activeController = 0;

        assertThat(clients.quorum().describeCluster().clusterId()).succeedsWithin(TIMEOUT);
      }
    }
  }

  private AdminClients open(SyntheticClusterServer broker, Optional<String> controllers)
      throws IOException {
    ClientSettings.Source source = () -> current.load();
    return AdminClients.open(broker.address(), controllers, source, source);
  }

  private static ClientSettings.Source settings(Map<String, String> properties) {
    return () -> new ClientSettings(properties, Optional.empty());
  }
}
