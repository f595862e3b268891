// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.TakeOverControl;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.net.Transport;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.tls.AppliedCrls;
import dev.sluice.proxy.runtime.upstream.BrokerHealth;
import dev.sluice.proxy.takeover.TakeOverMessage.MessageType;
import dev.sluice.proxy.takeover.TakeOverMessage.Offer;
import io.netty.channel.unix.FileDescriptor;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The new process's side of a take-over. Call {@link #request}, start a proxy and a management
 * server with the sockets, and call {@link #complete}.
 *
 * <p>The methods block. Not thread-safe.
 */
public final class TakeOverClient implements AutoCloseable {

  /** Together these are shorter than the old process's timeout, so that errors name the cause. */
  private static final Duration PREPARE_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration READY_TIMEOUT = Duration.ofSeconds(5);

  /** Longer than the old process's timeout, so that its decision arrives first. */
  private static final Duration RESPONSE_TIMEOUT = TakeOverServer.TIMEOUT.plusSeconds(10);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /** A listing of the sockets can miss one while others are opened and closed. */
  private static final int MIN_CONNECT_ATTEMPTS = 3;

  private static final Logger LOG = LoggerFactory.getLogger(TakeOverClient.class);

  private final TakeOverConnection connection;
  private final Offer offer;
  private final ServerSocketChannel managementSocket;
  private final List<FileDescriptor> sockets;

  private TakeOverClient(
      TakeOverConnection connection,
      Offer offer,
      ServerSocketChannel managementSocket,
      List<FileDescriptor> sockets) {
    this.connection = connection;
    this.offer = offer;
    this.managementSocket = managementSocket;
    this.sockets = sockets;
  }

  /**
   * Obtains the sockets of the proxy that has the same management address. That proxy keeps
   * serving.
   *
   * @throws TakeOverException if the platform is unsupported, there is no such proxy, or it refuses
   */
  public static TakeOverClient request(String bindAddress, int port, Optional<String> token)
      throws InterruptedException {
    if (!Transport.canPassSockets()) {
      throw new TakeOverException(
          "--take-over requires Linux on x86-64 or AArch64 with Netty's native epoll transport. Stop the running proxy and start the new one instead.");
    }
    var connection = connect(bindAddress, port);
    var received = new ArrayList<FileDescriptor>();
    try {
      LOG.atInfo().log("Taking over from process {}", connection.peerPid());

      var offer =
          exchange(connection, TakeOverMessage.request(token.orElse(null)), MessageType.OFFER)
              .offer();
      if (offer == null) {
        throw new IOException("Invalid message");
      }
      while (received.size() <= offer.socketCount()) {
        received.add(connection.receiveDescriptor());
      }
      var managementSocket = SocketDescriptors.toChannel(received.getFirst());
      SocketDescriptors.close(received.removeFirst());
      return new TakeOverClient(connection, offer, managementSocket, received);
    } catch (IOException | RuntimeException e) {
      received.forEach(SocketDescriptors::close);
      connection.close();
      throw e instanceof IOException failure
          ? new TakeOverException(connection.describe(failure))
          : (RuntimeException) e;
    }
  }

  /** Sends nothing to the sockets of other users, which could be waiting for the token. */
  private static TakeOverConnection connect(String bindAddress, int port)
      throws InterruptedException {
    var address = new InetSocketAddress(bindAddress, port);
    if (address.isUnresolved() || port == 0) {
      throw new TakeOverException(
          "--take-over finds the running proxy by its management address, which must be a local address with a port other than 0.");
    }
    var name = "management address " + bindAddress + ":" + port;
    var problem =
        "No proxy is running with "
            + name
            + ". Use the running proxy's management address and port, or start without --take-over.";
    long deadlineNanos = System.nanoTime() + CONNECT_TIMEOUT.toNanos();
    for (int attempt = 1; ; attempt++) {
      boolean mayBeBusy = false;
      try {
        for (var candidate : TakeOverAddress.find(address)) {
          try {
            var connection = TakeOverConnection.connect(candidate);
            if (connection.isSameUser()) {
              return connection;
            }
            connection.close();
            problem =
                "The proxy with %s runs as user ID %d (process %d). Run --take-over as that user."
                    .formatted(name, connection.peerUid(), connection.peerPid());
          } catch (IOException _) {
            mayBeBusy = true;
          }
        }
      } catch (IOException e) {
        throw new TakeOverException("Cannot list the sockets of this host: " + e + ".");
      }
      if (attempt >= MIN_CONNECT_ATTEMPTS
          && (!mayBeBusy || System.nanoTime() - deadlineNanos > 0)) {
        throw new TakeOverException(problem);
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private static TakeOverMessage exchange(
      TakeOverConnection connection, TakeOverMessage request, MessageType expected)
      throws IOException {
    connection.setTimeout(RESPONSE_TIMEOUT);
    try {
      connection.send(request);
    } catch (IOException _) {
      // The old process may have sent a refusal before it closed the connection.
    }
    var response = connection.receive();
    if (response.type() == MessageType.REFUSED) {
      throw new TakeOverException(
          "Process " + connection.peerPid() + " refused: " + response.reason());
    }
    return response.expect(expected);
  }

  /** Returns the management API's socket. The management server must take ownership of it. */
  public ServerSocketChannel managementSocket() {
    return managementSocket;
  }

  /** Returns the state for {@link Proxy#start}, which takes ownership of the sockets. */
  public TakeOverControl.State state() {
    return new TakeOverControl.State(
        sockets,
        offer.routing(),
        offer.clusterIds(),
        offer.crls(),
        offer.drained(),
        offer.failingClients());
  }

  /** See {@link ManagementEndpoint#runningDigests}. */
  public Map<String, String> runningDigests() {
    return offer.runningDigests();
  }

  /** See {@link ManagementEndpoint#appliedCrls}. */
  public AppliedCrls managementCrls() {
    return Objects.requireNonNullElse(offer.managementCrls(), AppliedCrls.NONE);
  }

  /** Ends the take-over before anything has taken ownership of the sockets. */
  public void abandon() {
    sockets.forEach(SocketDescriptors::close);
    try {
      managementSocket.close();
    } catch (IOException e) {
      LOG.atDebug().setCause(e).log("Cannot close the inherited management socket");
    }
    close();
  }

  /**
   * Waits for all virtual clusters, starts accepting, and waits for the old process to stop
   * accepting.
   *
   * @throws TakeOverException if the old process keeps its ports; the caller must stop the proxy
   */
  public void complete(Proxy proxy, ManagementEndpoint management) throws InterruptedException {
    var unusedPorts = await(proxy.takeOver().whenPrepared());
    checkBrokerPorts(await(proxy.takeOver().routing()));
    checkTargetClusters(proxy);
    boolean oldProcessServes = awaitProceed();
    await(proxy.takeOver().startAccepting());
    if (oldProcessServes) {
      awaitReady(proxy, management);
    }
    try {
      management.startAccepting();
    } catch (IOException e) {
      throw new TakeOverException("Cannot start the management API: " + e.getMessage() + ".");
    }
    try {
      exchange(connection, TakeOverMessage.of(MessageType.SERVING), MessageType.DONE);
    } catch (IOException e) {
      // It may have closed its sockets, so stopping now could leave nobody serving.
      LOG.atWarn().log("Serving without a confirmation. {}", connection.describe(e));
    }
    logDifferences(proxy, unusedPorts);
  }

  /**
   * Returns false if the old process has died, in which case only this one can keep the ports open.
   * A process that is alive sends a refusal before it closes the connection.
   */
  private boolean awaitProceed() {
    try {
      exchange(connection, TakeOverMessage.of(MessageType.PREPARED), MessageType.PROCEED);
      return true;
    } catch (EOFException _) {
      return false;
    } catch (IOException e) {
      throw new TakeOverException(connection.describe(e));
    }
  }

  private void checkBrokerPorts(List<RoutingSnapshot> routing) {
    for (var previous : offer.routing()) {
      var reassigned = previous.findReassignedPort(routing);
      if (reassigned.isPresent()) {
        throw new TakeOverException(
            reassigned.get()
                + ", so running clients would reach the wrong broker. Change nodeIdRanges to keep the ports, or move nodeStartPort to unused ports.");
      }
    }
  }

  private static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get(PREPARE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      var cause = Objects.requireNonNullElse(e.getCause(), e);
      UnexpectedErrors.logStackTrace(cause);
      throw new TakeOverException(String.valueOf(cause.getMessage()));
    } catch (TimeoutException _) {
      throw new TakeOverException(
          "The virtual clusters did not initialize within " + PREPARE_TIMEOUT.toSeconds() + "s.");
    }
  }

  /**
   * Fails, before any client is accepted, if this process could not serve the clients that the old
   * one serves. An outage that affects both does not prevent a take-over.
   */
  private void checkTargetClusters(Proxy proxy) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + READY_TIMEOUT.toNanos();
    for (var name : offer.connectedClusters()) {
      var status = proxy.virtualCluster(name);
      while (status.isPresent() && !status.get().upstream().isAnyReachable()) {
        var brokers = status.get().upstream().brokers();
        if (System.nanoTime() - deadlineNanos > 0
            || (!brokers.isEmpty() && brokers.stream().allMatch(BrokerHealth::isUnreachable))) {
          throw new TakeOverException(
              "Virtual cluster %s cannot reach any broker, although the running proxy can (%s). Check its targetCluster."
                  .formatted(name, describeErrors(brokers)));
        }
        Thread.sleep(POLL_INTERVAL);
        status = proxy.virtualCluster(name);
      }
    }
    for (var name : offer.readyClusters()) {
      var error = proxy.virtualCluster(name).flatMap(status -> status.discovery().error());
      if (error.isPresent()) {
        throw new TakeOverException(
            "Virtual cluster %s cannot discover its brokers: %s.".formatted(name, error.get()));
      }
    }
  }

  private static String describeErrors(List<BrokerHealth> brokers) {
    return brokers.stream()
        .map(
            broker ->
                broker.address()
                    + ": "
                    + broker
                        .lastError()
                        .map(BrokerHealth.ProbeError::message)
                        .orElse("no response"))
        .collect(Collectors.joining("; "));
  }

  /** Readiness may depend on the brokers, and a load balancer must not see it change. */
  private void awaitReady(Proxy proxy, ManagementEndpoint management) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + READY_TIMEOUT.toNanos();
    while (!proxy.isStopping()) {
      var unready = findNewlyUnready(proxy, management);
      if (unready.isEmpty()) {
        return;
      }
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new TakeOverException(
            "The running proxy is ready, but this one is not: "
                + String.join(" ", unready.get().reasons()));
      }
      Thread.sleep(POLL_INTERVAL);
    }
    throw new TakeOverException("This process was asked to stop.");
  }

  private Optional<Readiness> findNewlyUnready(Proxy proxy, ManagementEndpoint management) {
    var clusters =
        offer.readyClusters().stream()
            .filter(name -> proxy.virtualCluster(name).isPresent())
            .map(management::readiness);
    return Stream.concat(
            offer.ready() ? Stream.of(management.readiness()) : Stream.empty(), clusters)
        .filter(readiness -> !readiness.ready())
        .findFirst();
  }

  private void logDifferences(Proxy proxy, List<Integer> unusedPorts) {
    if (!unusedPorts.isEmpty()) {
      LOG.atInfo()
          .addKeyValue("ports", TruncatedListFormat.format(unusedPorts))
          .log("Closed the ports that the new configuration does not use");
    }
    for (var name : offer.drained()) {
      if (proxy.virtualCluster(name).isPresent()) {
        LOG.atWarn()
            .addKeyValue("virtualCluster", name)
            .log("The virtual cluster stays drained until you run 'sluice start'");
      }
    }
  }

  /** Returns the process ID of the old process. */
  public int previousPid() {
    return connection.peerPid();
  }

  /** Closes the connection to the old process, which ends an incomplete take-over. */
  @Override
  public void close() {
    connection.close();
  }
}
