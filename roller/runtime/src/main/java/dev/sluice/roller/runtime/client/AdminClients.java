// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.sasl.CredentialsUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.errors.MismatchedEndpointTypeException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the Admin clients for a cluster's brokers and controllers during a roll. Thread-safe. */
public final class AdminClients implements AutoCloseable {

  public static final String NO_CONTROLLER_CLIENT =
      ListenerReport.NO_CONNECTION.obstacle().orElseThrow();

  private static final Logger LOG = LoggerFactory.getLogger(AdminClients.class);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration PROTOCOL_CHECK_DELAY = Duration.ofSeconds(2);
  private static final Duration CONTROLLER_PROTOCOL_CHECK_DELAY = Duration.ofSeconds(1);
  private static final Duration PORT_CHECK_DELAY = Duration.ofMillis(200);

  /** Outlasts the request timeout, so that one frozen controller does not fail the attempt. */
  private static final Duration CONTROLLER_TRIAL_TIMEOUT = Duration.ofSeconds(5);

  private final ReloadableAdmin brokers;
  private final ReloadableAdmin controllers;
  private volatile boolean controllersResponded;
  private Set<String> loginWarnings = Set.of();

  /** Whether the operator has named the controllers, or their discovered addresses were tried. */
  private boolean triedControllers;

  private AdminClients(ReloadableAdmin brokers, ReloadableAdmin controllers) {
    this.brokers = brokers;
    this.controllers = controllers;
    this.triedControllers = controllers.admin().isPresent();
  }

  /**
   * Creates the clients without waiting for a connection.
   *
   * @param brokers the bootstrap servers, as {@code host:port,...}
   * @param controllers the bootstrap controllers; empty if controllers are not reachable
   * @throws java.net.UnknownHostException if none of a client's bootstrap addresses resolves
   * @throws IOException with a user-facing message if the settings are unusable
   */
  public static AdminClients open(
      String brokers,
      Optional<String> controllers,
      ClientSettings.Source brokerSettings,
      ClientSettings.Source controllerSettings)
      throws IOException {
    var brokerClient =
        new ReloadableAdmin(
            AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, Optional.of(brokers), brokerSettings);
    try {
      return new AdminClients(
          brokerClient,
          new ReloadableAdmin(
              AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG, controllers, controllerSettings));
    } catch (IOException | RuntimeException e) {
      brokerClient.close(Duration.ZERO); // Avoid leaking a client on every retry.
      throw e;
    }
  }

  /**
   * Replaces each client whose credentials have changed, unless the new ones are unusable or Kafka
   * rejects them. Requests in flight complete on the previous client. After a change, blocks for up
   * to three seconds per client.
   */
  public void reloadCredentials() throws InterruptedException {
    brokers.reload();
    controllers.reload();
    warnAboutLogins();
  }

  /** Logs each warning once, for as long as it holds. */
  private synchronized void warnAboutLogins() {
    Set<String> warnings = new LinkedHashSet<>();
    for (ClientLogin login : logins().toList()) {
      login
          .describeEndingTicket()
          .ifPresent(
              end -> warnings.add(end + ". From then on, a roll waits until you run kinit."));
    }
    findLoginProblem()
        .ifPresent(
            problem ->
                warnings.add(problem + ". Sluice keeps trying, and stops no node meanwhile."));
    for (String warning : warnings) {
      if (!loginWarnings.contains(warning)) {
        LOG.warn("{}", warning);
      }
    }
    loginWarnings = warnings;
  }

  private Stream<ClientLogin> logins() {
    return Stream.concat(brokers.login().stream(), controllers.login().stream());
  }

  /** Gets new tokens or tickets, and so updates {@link #findLoginProblem}. Blocks. */
  public void renewLogins() throws InterruptedException {
    for (ClientLogin login : logins().toList()) {
      login.renew();
    }
  }

  /** Returns why the latest attempt to get a token or ticket has failed, if it has. */
  public Optional<String> findLoginProblem() {
    return logins().flatMap(login -> login.findProblem().stream()).findFirst();
  }

  /** Returns why there is no Kerberos ticket for the first bootstrap server, if so. Blocks. */
  public Optional<String> findServiceTicketProblem() {
    String host = Utils.getHost(brokers.bootstrapAddresses().getFirst());
    try {
      if (host != null) {
        brokers.login().ifPresent(login -> login.checkServiceTicket(host));
      }
      return Optional.empty();
    } catch (CredentialsUnavailableException e) {
      return Optional.ofNullable(e.getMessage());
    }
  }

  /** Names the bootstrap addresses of the TLS clients whose certificate has expired. Blocks. */
  public Optional<String> describeExpiredCertificates() {
    return CertificateProbe.describeExpired(
        Stream.of(brokers, controllers)
            .filter(ReloadableAdmin::usesTls)
            .flatMap(client -> client.bootstrapAddresses().stream())
            .toList());
  }

  /**
   * Adds the brokers to the bootstrap servers, so that a rebootstrap does not depend on a broker
   * that the roll has stopped. May replace the client, so no request may be in flight.
   *
   * @param timeout how long to wait for a new client to connect
   */
  public synchronized void addBootstrapServers(List<RollNode> nodes, Duration timeout)
      throws InterruptedException {
    List<String> addresses =
        nodes.stream().filter(RollNode::isBroker).flatMap(node -> node.address().stream()).toList();
    if (brokers.addBootstrapAddresses(addresses)) {
      var _ = brokersRespond(timeout);
    }
  }

  /**
   * Connects to the controllers at the addresses that the cluster reports, unless the operator has
   * named others. Tries only once, and warns if that fails. May block for several seconds.
   *
   * @param addresses the controller listeners, as {@code host:port}
   */
  public synchronized void tryControllers(List<String> addresses, String clusterId)
      throws InterruptedException {
    if (triedControllers || addresses.isEmpty()) {
      return;
    }
    triedControllers = true;
    controllers.enable(addresses);
    Optional<String> problem = findControllerProblem(clusterId, addresses);
    if (problem.isEmpty()) {
      onControllerResponse();
      return;
    }
    controllers.closeAdmin(Duration.ZERO);
    Optional<String> expired =
        controllers.usesTls() ? CertificateProbe.describeExpired(addresses) : Optional.empty();
    if (expired.isPresent()) {
      LOG.warn("Cannot connect to the dedicated controllers: {}.", expired.get());
      return;
    }
    LOG.warn(
        "Cannot connect to the dedicated controllers at {}, so their storage and listeners are not verified: {}. Pass --controller-command-config if their listener needs other client settings than the brokers, or --bootstrap-controller if they have other addresses.",
        String.join(",", addresses),
        problem.get());
  }

  /**
   * The controller listener may map the client to another principal, so this tests its ACLs too,
   * unless a controller is still starting.
   */
  private Optional<String> findControllerProblem(String clusterId, List<String> addresses)
      throws InterruptedException {
    if (controllers().isEmpty()) {
      Optional<String> login = ClientLogin.of(controllerConfig()).flatMap(ClientLogin::findProblem);
      return Optional.of(login.orElse("the addresses do not resolve"));
    }
    Admin admin = controllers().get();
    long startNanos = System.nanoTime();
    try {
      KafkaFuture<String> response = admin.describeCluster().clusterId();
      Optional<String> mismatch = findMismatchIfSilent(response, addresses.getFirst());
      if (mismatch.isPresent()) {
        return mismatch;
      }
      Duration timeLeft = CONTROLLER_TRIAL_TIMEOUT.minusNanos(System.nanoTime() - startNanos);
      String actualId = get(response, timeLeft);
      if (!actualId.equals(clusterId)) {
        return Optional.of("they belong to cluster " + actualId);
      }
      get(admin.describeMetadataQuorum().quorumInfo(), CONTROLLER_TRIAL_TIMEOUT);
      return Optional.empty();
    } catch (TimeoutException _) {
      return Optional.of(
          "no response within " + PlannerMessageFormat.duration(CONTROLLER_TRIAL_TIMEOUT));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnsupportedVersionException) {
        return Optional.of("that needs metadata.version 3.7 or later");
      }
      if (e.getCause() instanceof AuthenticationException
          && anyControllerAcceptsLogin(addresses, clusterId)) {
        return Optional.empty();
      }
      return Optional.of(ParallelProbeRunner.errorMessage(e));
    }
  }

  /**
   * The controllers' listener often has another security protocol than the brokers' listener. The
   * Admin client would then retry until its timeout, and delay every command. Only one controller
   * is probed, because each that is behind a firewall takes seconds.
   */
  private Optional<String> findMismatchIfSilent(KafkaFuture<?> response, String address)
      throws ExecutionException, InterruptedException {
    try {
      get(response, CONTROLLER_PROTOCOL_CHECK_DELAY);
      return Optional.empty();
    } catch (TimeoutException _) {
      Optional<String> mismatch = SecurityProtocolProbe.findMismatch(address, controllerConfig());
      // Another controller may have accepted the client during the probe.
      return response.isDone() ? Optional.empty() : mismatch;
    }
  }

  /**
   * A controller that has just started rejects SCRAM logins until it has loaded the metadata
   * (ScramPublisher), so one rejection does not show that the credentials are wrong.
   */
  private boolean anyControllerAcceptsLogin(List<String> addresses, String clusterId) {
    int timeoutMs = (int) PROTOCOL_CHECK_DELAY.toMillis();
    for (String address : addresses) {
      try {
        var result =
            ApiVersionsProbe.probe(address, EndpointType.CONTROLLER, controllerConfig(), timeoutMs);
        if (result instanceof ApiVersionsProbe.Result.Responded(var info, _)
            && info.isPresent()
            && info.get().clusterId().equals(clusterId)) {
          return true;
        }
      } catch (KafkaException e) {
        LOG.debug("The controller at {} rejects the client: {}", address, e.getMessage());
      }
    }
    return false;
  }

  public Admin brokers() {
    return brokers.admin().orElseThrow(() -> new IllegalStateException("The client is closed"));
  }

  public Map<String, Object> brokerConfig() {
    return brokers.config();
  }

  public Map<String, Object> controllerConfig() {
    return controllers.config();
  }

  public Optional<Admin> controllers() {
    return controllers.admin();
  }

  /** Records that the cluster supports the controller client. */
  public void onControllerResponse() {
    controllersResponded = true;
  }

  /**
   * Closes the controller client, which would otherwise retry its bootstrap indefinitely. Keeps one
   * that has worked before, because a starting controller also reports an unsupported version
   * (ControllerApis.handleDescribeCluster).
   */
  public synchronized void disableControllerClient() {
    if (controllers().isPresent() && !controllersResponded) {
      controllers.closeAdmin(Duration.ZERO);
      LOG.warn(
          "Bootstrap controllers need metadata.version 3.7 or later; observing the controllers through the brokers instead");
    }
  }

  /** Returns the client used to describe the metadata quorum. */
  public Admin quorum() {
    return controllers().orElse(brokers());
  }

  /** Returns the client that can access a node's config, if there is one. */
  public Optional<Admin> forNode(RollNode node) {
    return node.isBroker() ? Optional.of(brokers()) : controllers();
  }

  /** Returns the client config for connecting directly to a node. */
  public Map<String, Object> configFor(RollNode node) {
    return node.isBroker() ? brokers.config() : controllers.config();
  }

  /**
   * Checks the security protocol of each client that gets no prompt response.
   *
   * @throws IOException if a listener is known to use another protocol
   */
  public void checkSecurityProtocols() throws IOException, InterruptedException {
    checkSecurityProtocol(
        brokers,
        AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG,
        "--command-config or kafka.propertiesFile");
    if (controllers().isPresent()) {
      checkSecurityProtocol(
          controllers,
          AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG,
          "--controller-command-config or kafka.controllerPropertiesFile");
    }
  }

  private static void checkSecurityProtocol(
      ReloadableAdmin client, String bootstrapKey, String settings)
      throws IOException, InterruptedException {
    try {
      var options = new DescribeClusterOptions().timeoutMs((int) PROTOCOL_CHECK_DELAY.toMillis());
      get(client.admin().orElseThrow().describeCluster(options).clusterId(), PROTOCOL_CHECK_DELAY);
    } catch (ExecutionException | TimeoutException e) {
      if (e.getCause() instanceof IllegalSaslStateException) {
        throw new IOException(
            "Cannot connect to Kafka: the listener at %s does not use SASL. Set security.protocol to PLAINTEXT or SSL in %s."
                .formatted(client.config().get(bootstrapKey), settings),
            e);
      }
      // Only a failure justifies the probe, because Kafka logs it as a failed authentication.
      Optional<String> mismatch =
          SecurityProtocolProbe.findMismatch(
              String.valueOf(client.config().get(bootstrapKey)), client.config());
      if (mismatch.isPresent()) {
        throw new IOException(
            "Cannot connect to Kafka: " + mismatch.get() + " in " + settings + ".");
      }
    }
  }

  /**
   * Fetches the cluster ID. Queries brokers and controllers concurrently and uses the first
   * response, so that an unresponsive group causes no delay.
   *
   * @param timeout the overall timeout
   */
  public String fetchClusterId(Duration timeout) throws ExecutionException, InterruptedException {
    var result = new CompletableFuture<String>();
    var requests =
        Stream.concat(Stream.of(brokers()), controllers().stream())
            .map(admin -> fetchClusterId(admin, result))
            .toArray(CompletableFuture<?>[]::new);
    var _ =
        CompletableFuture.allOf(requests)
            .whenComplete(
                (_, failure) -> {
                  if (failure != null) {
                    result.completeExceptionally(failure);
                  }
                });
    try {
      return result.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      // One client may have been rejected while the other is still waiting.
      for (var request : requests) {
        if (request.isCompletedExceptionally()
            && request.exceptionNow() instanceof AuthenticationException cause) {
          throw new ExecutionException(ParallelProbeRunner.errorMessage(cause), cause);
        }
      }
      throw explainClusterIdFailure(e, timeout);
    }
  }

  private ExecutionException explainClusterIdFailure(Exception failure, Duration timeout) {
    if (isTimeout(failure)) {
      String subject = controllers().isPresent() ? "no broker or controller" : "no broker";
      return new ExecutionException(
          subject + " responded within " + PlannerMessageFormat.duration(timeout), failure);
    }
    String message = ParallelProbeRunner.errorMessage(failure);
    boolean wrongListenerType =
        failure.getCause() instanceof UnsupportedVersionException
            || failure.getCause() instanceof MismatchedEndpointTypeException;
    if (wrongListenerType) {
      message +=
          " (--bootstrap-server needs a broker listener, and --bootstrap-controller a controller listener)";
    }
    return new ExecutionException(message, failure);
  }

  private static CompletableFuture<?> fetchClusterId(
      Admin admin, CompletableFuture<String> result) {
    return admin
        .describeCluster()
        .clusterId()
        .toCompletionStage()
        .thenAccept(result::complete)
        .toCompletableFuture();
  }

  /** Returns whether a node's listener refuses or closes connections, as opposed to being slow. */
  public boolean refusesConnections(RollNode node) {
    String address = node.address().orElseThrow();
    EndpointType type = node.isBroker() ? EndpointType.BROKER : EndpointType.CONTROLLER;
    int timeoutMs = (int) PROTOCOL_CHECK_DELAY.toMillis();
    try {
      var result = ApiVersionsProbe.probe(address, type, configFor(node), timeoutMs);
      return result instanceof ApiVersionsProbe.Result.Refused;
    } catch (KafkaException _) {
      return false;
    }
  }

  /** Returns whether nothing listens at any bootstrap address of the brokers or controllers. */
  public boolean areAllPortsClosed() throws InterruptedException {
    if (brokersRespond(PORT_CHECK_DELAY)) {
      return false;
    }
    return Stream.of(brokers, controllers)
        .flatMap(client -> client.bootstrapAddresses().stream())
        .allMatch(ClosedPortProbe::isClosed);
  }

  /** Returns whether any broker responds, even with an error. */
  public boolean brokersRespond(Duration timeout) throws InterruptedException {
    try {
      get(brokers().describeCluster().clusterId(), timeout);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return !isTimeout(e);
    }
  }

  /** Returns whether a request failed because no node responded. */
  public static boolean isTimeout(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(
            cause ->
                cause instanceof TimeoutException
                    || cause instanceof org.apache.kafka.common.errors.TimeoutException);
  }

  public static <T> T get(KafkaFuture<T> future, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    return future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    brokers.close(CLOSE_TIMEOUT);
    controllers.close(CLOSE_TIMEOUT);
  }
}
