// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.sasl.CredentialsUnavailableException;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.errors.AuthenticationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client config and its Admin client, which are replaced when the credentials change.
 * Thread-safe.
 */
final class ReloadableAdmin {

  private static final Logger LOG = LoggerFactory.getLogger(ReloadableAdmin.class);

  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(3);

  /** How long the requests of a replaced client may take to complete. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);

  private static final String REQUEST_TIMEOUT_MS = "3000";

  /**
   * Makes the client rebootstrap soon after a loss of quorum. A controller without a leader reports
   * no other controllers, which by default stalls the client for five minutes (Kafka 4.4.0). The
   * value must exceed the connection setup time, because a rebootstrap closes all connections.
   */
  private static final String REBOOTSTRAP_TRIGGER_MS = "10000";

  /**
   * In KRaft mode, Metadata responses name a random broker as the controller
   * (KafkaApis.handleTopicMetadataRequest). The client sends that broker all controller requests
   * until its next refresh, even if the broker hangs. A controller client that refreshes during an
   * election sends no request at all until its next refresh.
   */
  private static final String METADATA_MAX_AGE_MS = "1000";

  private final String bootstrapKey;
  private final String addresses;
  private final Set<String> bootstrapAddresses;
  private final ClientSettings.Source source;
  private volatile Client client;
  private boolean enabled;
  private String lastProblem = "";

  /** The settings, and the content of the stores that their properties name. */
  private record Credentials(ClientSettings settings, List<ByteBuffer> stores) {}

  private record Client(
      Optional<Admin> admin, Map<String, Object> config, Credentials credentials) {
    void close(Duration timeout) {
      admin.ifPresent(open -> open.close(timeout));
    }

    /** Also ends the login, which a client with the same config would share. */
    void closeWithLogin(Duration timeout) {
      close(timeout);
      ClientLogin.of(config).ifPresent(ClientLogin::close);
    }
  }

  /**
   * Creates the client without waiting for a connection.
   *
   * @param bootstrapKey {@code bootstrap.servers} or {@code bootstrap.controllers}
   * @param addresses empty to provide only the config
   * @throws IOException with a user-facing message if the settings are unusable
   */
  ReloadableAdmin(String bootstrapKey, Optional<String> addresses, ClientSettings.Source source)
      throws IOException {
    this.bootstrapKey = bootstrapKey;
    this.addresses = addresses.orElse("");
    this.enabled = addresses.isPresent();
    this.bootstrapAddresses = new LinkedHashSet<>(NodeInventory.split(this.addresses));
    this.source = source;
    this.client = createClient(readCredentials());
  }

  Optional<Admin> admin() {
    return client.admin();
  }

  /** Returns the config for direct connections, which needs no access to files. */
  Map<String, Object> config() {
    return client.config();
  }

  /** Returns the login of the Admin client, if there is one that needs a token or ticket. */
  Optional<ClientLogin> login() {
    Client current = client;
    return current.admin().flatMap(_ -> ClientLogin.of(current.config()));
  }

  boolean usesTls() {
    return protocol(client.credentials()).endsWith("SSL");
  }

  synchronized List<String> bootstrapAddresses() {
    return List.copyOf(bootstrapAddresses);
  }

  /**
   * Adds bootstrap addresses. No request may be in flight.
   *
   * @return whether the client was replaced
   */
  synchronized boolean addBootstrapAddresses(List<String> added) {
    if (bootstrapAddresses.containsAll(added)) {
      return false;
    }
    Client previous = client;
    try {
      var all = Stream.concat(bootstrapAddresses.stream(), added.stream()).distinct().toList();
      client =
          new Client(
              createAdmin(previous.config(), all), previous.config(), previous.credentials());
    } catch (KafkaException e) {
      LOG.warn(
          "Cannot add {} to the bootstrap servers: {}", added, ClientSettings.describeFailure(e));
      return false;
    }
    bootstrapAddresses.addAll(added);
    previous.close(Duration.ZERO);
    return true;
  }

  /** Creates the Admin client for a config that has had no addresses so far. */
  synchronized void enable(List<String> discoveredAddresses) {
    enabled = true;
    var _ = addBootstrapAddresses(discoveredAddresses);
  }

  /**
   * Switches to changed credentials, unless they are unusable or Kafka rejects them. A Secret often
   * changes before the brokers know of it, so the next call tries them again.
   */
  synchronized void reload() throws InterruptedException {
    try {
      Credentials credentials = readCredentials();
      Client previous = client;
      if (!credentials.equals(previous.credentials())) {
        // A properties file that is being rewritten must not switch off TLS or SASL.
        if (!protocol(credentials).equals(protocol(previous.credentials()))) {
          throw new IOException("A change of security.protocol requires a restart.");
        }
        client = verify(createClient(credentials));
        Thread.ofVirtual().start(() -> previous.closeWithLogin(DRAIN_TIMEOUT));
        LOG.info("Reloaded the Kafka credentials for {}", target());
      }
      lastProblem = "";
    } catch (IOException e) {
      String problem = String.valueOf(e.getMessage());
      if (!problem.equals(lastProblem)) {
        LOG.warn("Keeping the previous Kafka credentials for {}: {}", target(), problem);
      }
      lastProblem = problem;
    }
  }

  private String target() {
    return bootstrapKey.equals(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG)
        ? "the brokers"
        : "the controllers";
  }

  /**
   * Returns the new client unless Kafka rejects its login. A client that gets no response is
   * accepted, because the previous credentials may no longer work.
   */
  private static Client verify(Client candidate) throws IOException, InterruptedException {
    if (candidate.admin().isEmpty()) {
      return candidate;
    }
    try {
      var options = new DescribeClusterOptions().timeoutMs((int) LOGIN_TIMEOUT.toMillis());
      AdminClients.get(candidate.admin().get().describeCluster(options).clusterId(), LOGIN_TIMEOUT);
    } catch (ExecutionException | TimeoutException e) {
      if (e.getCause() instanceof AuthenticationException) {
        candidate.closeWithLogin(Duration.ZERO);
        throw new IOException(
            "Cannot authenticate with the new ones: " + ParallelProbeRunner.errorMessage(e), e);
      }
    } catch (InterruptedException e) {
      candidate.closeWithLogin(Duration.ZERO);
      throw e;
    }
    return candidate;
  }

  private Credentials readCredentials() throws IOException {
    ClientSettings settings = source.load();
    List<ByteBuffer> stores = new ArrayList<>();
    for (String key :
        List.of(
            SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG)) {
      String location = settings.properties().get(key);
      if (location != null) {
        stores.add(readStore(location));
      }
    }
    return new Credentials(settings, stores);
  }

  private static ByteBuffer readStore(String location) {
    try {
      return ByteBuffer.wrap(Files.readAllBytes(Path.of(location.strip())));
    } catch (IOException | InvalidPathException _) {
      return ByteBuffer.allocate(0); // Kafka reports it, unless it is a config provider's variable.
    }
  }

  private static String protocol(Credentials credentials) {
    return credentials
        .settings()
        .properties()
        .getOrDefault(AdminClientConfig.SECURITY_PROTOCOL_CONFIG, "PLAINTEXT")
        .strip()
        .toUpperCase(Locale.ROOT);
  }

  private Client createClient(Credentials credentials) throws IOException {
    Map<String, Object> config = new HashMap<>(credentials.settings().properties());
    // A shared properties file may name bootstrap servers, and the client rejects having both keys
    // (AdminBootstrapAddresses.fromConfig).
    config.remove(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG);
    config.remove(AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG);
    config.put(bootstrapKey, addresses);
    config.putIfAbsent(AdminClientConfig.CLIENT_ID_CONFIG, "sluice-roller");
    config.putIfAbsent(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, REQUEST_TIMEOUT_MS);
    config.putIfAbsent(
        AdminClientConfig.METADATA_RECOVERY_REBOOTSTRAP_TRIGGER_MS_CONFIG, REBOOTSTRAP_TRIGGER_MS);
    config.putIfAbsent(AdminClientConfig.METADATA_MAX_AGE_CONFIG, METADATA_MAX_AGE_MS);
    config.putIfAbsent(AdminClientConfig.ENABLE_METRICS_PUSH_CONFIG, "false");
    Optional<ClientLogin> login = ClientLogin.install(config, "Sluice's login for " + target());
    try {
      if (credentials.settings().sslContext().isPresent()) {
        PreloadedSslEngineFactory.install(config, credentials.settings().sslContext().get());
      } else if (!credentials.stores().isEmpty()
          && protocol(credentials).endsWith("SSL")
          && !config.containsKey(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG)) {
        PreloadedSslEngineFactory.install(config, PreloadedSslEngineFactory.loadStores(config));
      }
      return new Client(createAdmin(config, List.copyOf(bootstrapAddresses)), config, credentials);
    } catch (RuntimeException e) {
      login.ifPresent(ClientLogin::close);
      if (e instanceof CredentialsUnavailableException) {
        throw new IOException(e.getMessage() + ".");
      }
      // The cause is omitted because --debug would print it, and it can quote a password.
      String kafkaError = ClientSettings.describeFailure(e);
      String message =
          "Cannot create the Kafka Admin client for %s: %s".formatted(target(), kafkaError);
      // Kafka has no exception type for bootstrap servers that do not resolve
      // (ClientUtils.parseAndValidateAddresses).
      if (kafkaError.contains("No resolvable bootstrap")) {
        throw new UnknownHostException(message);
      }
      throw new IOException(message);
    }
  }

  private Optional<Admin> createAdmin(Map<String, Object> config, List<String> bootstrap) {
    if (!enabled) {
      return Optional.empty();
    }
    ClientLogin.of(config).ifPresent(ClientLogin::await);
    Map<String, Object> adminConfig = new HashMap<>(config);
    adminConfig.put(bootstrapKey, bootstrap);
    return Optional.of(Admin.create(adminConfig));
  }

  /** Closes the Admin client for good. The config remains usable, and is still reloaded. */
  synchronized void closeAdmin(Duration timeout) {
    enabled = false;
    Client previous = client;
    client = new Client(Optional.empty(), previous.config(), previous.credentials());
    previous.close(timeout);
  }

  /** Closes the Admin client and its login. */
  synchronized void close(Duration timeout) {
    closeAdmin(timeout);
    client.closeWithLogin(timeout);
  }
}
