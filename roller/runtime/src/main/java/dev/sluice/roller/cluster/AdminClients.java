package dev.sluice.roller.cluster;

import dev.sluice.roller.NodeConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaFuture;

/** Holds the Admin clients for a cluster's brokers and controllers during a roll. Thread-safe. */
public final class AdminClients implements AutoCloseable {

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);
  private static final String REQUEST_TIMEOUT_MILLIS = "3000";

  /**
   * Makes the client rebootstrap soon after a loss of quorum. A controller without a leader reports
   * no other controllers, which by default stalls the client for five minutes (Kafka 4.4.0). The
   * value must exceed the connection setup time, because a rebootstrap closes all connections.
   */
  private static final String REBOOTSTRAP_MILLIS = "10000";

  private final Way brokers;
  private final Optional<Way> controllers;
  private final Map<String, Object> controllerSettings;

  private AdminClients(
      Way brokers, Optional<Way> controllers, Map<String, Object> controllerSettings) {
    this.brokers = brokers;
    this.controllers = controllers;
    this.controllerSettings = controllerSettings;
  }

  private record Way(Admin admin, Map<String, Object> settings) {}

  /** Opens clients that use the same properties for brokers and controllers. */
  public static AdminClients open(
      String brokers, Optional<String> controllers, Map<String, String> properties) {
    return open(brokers, controllers, properties, properties);
  }

  /**
   * Creates the clients without waiting for a connection.
   *
   * @param brokers the bootstrap servers, as {@code host:port,...}
   * @param controllers the bootstrap controllers; empty if controllers are not reachable
   * @param properties client properties for brokers
   * @param controllerProperties client properties for controllers
   */
  public static AdminClients open(
      String brokers,
      Optional<String> controllers,
      Map<String, String> properties,
      Map<String, String> controllerProperties) {
    Way first = way(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, brokers, properties);
    try {
      return new AdminClients(
          first,
          controllers.map(
              servers ->
                  way(
                      AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG,
                      servers,
                      controllerProperties)),
          new HashMap<>(controllerProperties));
    } catch (RuntimeException e) {
      first.admin().close(Duration.ZERO); // Avoid leaking a client on every retry.
      throw e;
    }
  }

  private static Way way(String key, String servers, Map<String, String> properties) {
    Map<String, Object> settings = new HashMap<>(properties);
    // A shared properties file may name bootstrap servers, and the client rejects having both keys.
    settings.remove(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG);
    settings.remove(AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG);
    settings.put(key, servers);
    settings.putIfAbsent(AdminClientConfig.CLIENT_ID_CONFIG, "sluice-roller");
    settings.putIfAbsent(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, REQUEST_TIMEOUT_MILLIS);
    settings.putIfAbsent(
        AdminClientConfig.METADATA_RECOVERY_REBOOTSTRAP_TRIGGER_MS_CONFIG, REBOOTSTRAP_MILLIS);
    settings.putIfAbsent(AdminClientConfig.ENABLE_METRICS_PUSH_CONFIG, "false");
    return new Way(Admin.create(settings), settings);
  }

  Admin brokers() {
    return brokers.admin();
  }

  Optional<Admin> controllers() {
    return controllers.map(Way::admin);
  }

  /** Returns the client used to describe the metadata quorum. */
  Admin quorum() {
    return controllers().orElse(brokers());
  }

  /** Returns the client that can access a node's config, if there is one. */
  Optional<Admin> of(NodeConfig server) {
    return server.broker() ? Optional.of(brokers()) : controllers();
  }

  /** Returns the client config for connecting directly to a node. */
  Map<String, Object> settings(NodeConfig server) {
    return server.broker()
        ? brokers.settings()
        : controllers.map(Way::settings).orElse(controllerSettings);
  }

  /**
   * Fetches the cluster ID. Queries brokers and controllers concurrently and uses the first
   * response, so that an unresponsive group causes no delay.
   *
   * @param limit the overall timeout
   */
  public String clusterId(Duration limit) throws ExecutionException, InterruptedException {
    var first = new CompletableFuture<String>();
    var asked =
        Stream.concat(Stream.of(brokers()), controllers().stream())
            .map(admin -> clusterId(admin, first))
            .toArray(CompletableFuture<?>[]::new);
    var _ =
        CompletableFuture.allOf(asked)
            .whenComplete(
                (_, failure) -> {
                  if (failure != null) {
                    first.completeExceptionally(failure);
                  }
                });
    try {
      return first.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      String nobody = controllers().isPresent() ? "no broker and no controller" : "no broker";
      throw new ExecutionException(nobody + " answered within " + limit, e);
    }
  }

  private static CompletableFuture<?> clusterId(Admin admin, CompletableFuture<String> first) {
    return admin
        .describeCluster()
        .clusterId()
        .toCompletionStage()
        .thenAccept(first::complete)
        .toCompletableFuture();
  }

  static <T> T get(KafkaFuture<T> future, Duration limit)
      throws ExecutionException, InterruptedException, TimeoutException {
    return future.get(limit.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    brokers().close(CLOSE_LIMIT);
    controllers().ifPresent(admin -> admin.close(CLOSE_LIMIT));
  }
}
