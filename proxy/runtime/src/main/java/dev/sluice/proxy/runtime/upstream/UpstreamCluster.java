// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.net.NettyFutures.map;
import static dev.sluice.proxy.runtime.net.NettyFutures.onTimeout;
import static dev.sluice.proxy.runtime.net.NettyFutures.recover;
import static dev.sluice.proxy.runtime.net.NettyFutures.then;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.protocol.rewrite.BrokerAddressListener;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.config.CertificateLending;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.net.HostResolver;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.TlsContexts;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** The Kafka cluster behind one generation. Discovers its brokers and opens connections to them. */
public final class UpstreamCluster {

  /** Amazon MSK accepts 100 new IAM connections per second on a broker. */
  private static final Duration LOGIN_INTERVAL = Duration.ofMillis(20);

  /** How many connections to each node have been given a turn by {@link #nextLoginDelayNanos}. */
  private final Map<OptionalInt, Long> replacedLogins = new ConcurrentHashMap<>();

  /** Why each mapped address that was last found to lead to the wrong broker is refused. */
  private final Map<Endpoint, String> misroutedAddresses = new ConcurrentHashMap<>();

  private final ProxyContext proxy;
  private final List<Endpoint> bootstrapServers;
  private final BrokerAddressCache brokers;
  private final BrokerDiscovery discovery;
  private final BrokerConnector connector;
  private final BrokerProber prober;
  private final ClusterIdentity identity;
  private final SharedProbes.Subscription shared;

  private final Optional<BrokerLogin> credentials;

  public UpstreamCluster(
      VirtualClusterConfig config,
      ClusterIdentity identity,
      List<NodeAddressMapping> gateways,
      GatewayAddresses ownGateways,
      TlsContexts tlsContexts,
      Optional<BrokerLogin> credentials,
      SharedProbes.Subscription shared,
      ProxyContext proxy,
      Consumer<LimitType> onLimitReached) {
    this.proxy = proxy;
    this.bootstrapServers = config.bootstrapServers();
    this.brokers = new BrokerAddressCache(config.name(), config.bootstrapServers(), gateways);
    this.connector =
        new BrokerConnector(
            proxy, tlsContexts, config.addressMappings(), ownGateways, onLimitReached);
    this.identity = identity;
    this.shared = shared;
    this.credentials = credentials;

    this.prober = new BrokerProber(brokers, identity, connector, shared, proxy);
    this.discovery =
        new BrokerDiscovery(
            config.name(),
            proxy,
            brokers,
            prober,
            connectorFor(credentials),
            identity,
            credentials,
            shared);
  }

  /**
   * Succeeds if any bootstrap host resolves. An unreachable upstream does not fail a virtual
   * cluster.
   */
  public static Future<Void> resolveBootstrapServers(
      VirtualClusterConfig config, ProxyContext proxy) {
    Promise<Void> promise = proxy.controlExecutor().newPromise();
    var servers = config.bootstrapServers();
    var mappings = config.addressMappings();
    var unresolved = new ArrayList<String>();
    for (var server : servers) {
      var lookup =
          HostResolver.resolve(mappings.connectAddress(server).host(), proxy.controlExecutor());
      lookup.addListener(
          _ -> {
            if (lookup.isSuccess()) {
              promise.trySuccess(null);
              return;
            }
            unresolved.add(mappings.describe(server));
            if (unresolved.size() == servers.size()) {
              promise.tryFailure(unresolvable(unresolved));
            }
          });
    }
    return promise;
  }

  private static InitializationException unresolvable(List<String> servers) {
    return new InitializationException(
        "bootstrap_unresolvable",
        "Cannot resolve bootstrap "
            + (servers.size() == 1 ? "server " : "servers ")
            + TruncatedListFormat.format(servers)
            + ". Check targetCluster.bootstrapServers. Behind a tunnel, check addressMappings.");
  }

  /**
   * Fetches the broker addresses and the cluster ID for {@link #findTargetError}.
   *
   * @param timeout how long to wait for the result
   * @param previous what the generation or process that serves meanwhile knows, if there is one
   * @return a future that succeeds even if discovery fails
   */
  public Future<Void> discover(Duration timeout, Optional<RoutingSnapshot> previous) {
    boolean newServers = previous.isEmpty() || previous.get().isTargetChanged(identity.config());
    if (newServers) {
      discovery.compareServers(); // They must all belong to one Kafka cluster.
    }
    var executor = proxy.controlExecutor();
    Promise<Void> promise = executor.newPromise();
    Runnable complete = () -> promise.trySuccess(null);
    onTimeout(promise, executor, timeout, complete);
    if (previous.isEmpty()) {
      discovery.refreshPeriodically().addListener(_ -> complete.run());
      return promise;
    }
    // A change that enables TLS towards a plaintext listener must be rejected, but its failed
    // discovery looks like an outage. So check for such a listener before completing.
    discovery.refreshPeriodically().addListener(_ -> discovery.detectPlaintextListener(complete));
    // Also test for a plaintext listener after half of the timeout, because a hung bootstrap server
    // can keep the discovery from ending in time.
    onTimeout(
        promise, executor, timeout.dividedBy(2), () -> discovery.detectPlaintextListener(() -> {}));
    return promise;
  }

  /**
   * Returns why the last discovery rules out this configuration, if it does.
   *
   * <p>An outage of unchanged bootstrap servers is no error. Changed servers must show that they
   * lead to the virtual cluster's Kafka cluster. After a restart, the proxy would no longer know
   * the old cluster ID, and would send clients to whichever cluster the servers belong to.
   *
   * @param previous what the generation or process that serves meanwhile knows, if there is one
   * @param wasAnonymous whether the serving generation's brokers accept clients without SASL
   */
  public Optional<InitializationException> findTargetError(
      Optional<RoutingSnapshot> previous, boolean wasAnonymous) {
    var result = discovery.result();
    var disagreement = identity.disagreement();
    if (disagreement.isPresent()) {
      return wrongCluster(disagreement.get() + ". Check targetCluster.bootstrapServers");
    }

    boolean targetChanged =
        previous.isPresent() && previous.get().isTargetChanged(identity.config());
    var refusals = result.refusals();
    if (!refusals.isEmpty()) {
      // A bootstrap server has reported another cluster ID. Reject the configuration only if the
      // servers are new. With servers that used to work, this is treated like a broker outage.
      boolean allRefused = !result.accepted() && refusals.keySet().containsAll(bootstrapServers);
      boolean firstStart = previous.isEmpty() && !identity.hasServedBefore();
      if (targetChanged || (firstStart && allRefused)) {
        return wrongCluster(
            refusals.values().iterator().next()
                + ". Check targetCluster.bootstrapServers and targetCluster.clusterId. To move to another cluster, set targetCluster.clusterId to its ID");
      }
    }
    if (!targetChanged || result.accepted()) {
      return Optional.empty();
    }
    if (result.unreachable().isPresent()) {
      return targetError("bootstrap_unreachable", result.unreachable().get());
    }
    return findUnidentifiedTargetError(previous.orElseThrow(), wasAnonymous);
  }

  /**
   * Decides about new bootstrap servers that respond, but report their cluster ID only after a
   * login. Even if they are accepted here, each client's connection is verified after its login.
   */
  private Optional<InitializationException> findUnidentifiedTargetError(
      RoutingSnapshot previous, boolean wasAnonymous) {
    if (identity.config().clusterId().isPresent()) {
      return Optional.empty(); // The configured ID also protects clients after a restart.
    }
    if (wasAnonymous) {
      return Optional.empty(); // A move to a SASL listener restricts access, and must not wait.
    }
    if (bootstrapServers.stream().allMatch(previous::isAddressOfTarget)) {
      return Optional.empty(); // The servers are known addresses of the current cluster.
    }
    var currentId = clusterId();
    if (currentId.isEmpty()) {
      return Optional.empty(); // The virtual cluster does not belong to a Kafka cluster yet.
    }
    return wrongCluster(
        "the new bootstrap servers do not report their cluster ID without a login. Set targetCluster.clusterId, which is %s for the current cluster, or set discovery credentials"
            .formatted(currentId.get()));
  }

  /**
   * Returns the live brokers that advertise one of the virtual cluster's own gateways. Thread-safe,
   * and may block to resolve host names.
   */
  public SortedMap<Integer, Endpoint> findLoopingBrokers() {
    var looping = new TreeMap<>(brokers.liveBrokers());
    looping.values().removeIf(address -> !connector.isOwnGateway(address));
    return looping;
  }

  private static Optional<InitializationException> wrongCluster(String problem) {
    return targetError("wrong_cluster", problem);
  }

  private static Optional<InitializationException> targetError(String code, String problem) {
    return Optional.of(
        new InitializationException(code, "Cannot use the target cluster: " + problem + "."));
  }

  public ClusterIdentity identity() {
    return identity;
  }

  /** See {@link BrokerDiscovery#refreshIfUndecided}. */
  public Future<Void> beforeVerification() {
    return discovery.refreshIfUndecided();
  }

  /** Decides from a broker's metadata whether the connection to it may be used. Thread-safe. */
  public Admission verify(BrokerRouteVerifier route, ClusterMetadata metadata) {
    return identity.verify(route, metadata.clusterId());
  }

  /** Returns why TLS negotiation failed in the last discovery, if it did. Thread-safe. */
  public Optional<String> tlsFailure() {
    return discovery.tlsFailure();
  }

  /** Returns a future that succeeds once discovery is {@link DiscoveryStatus#complete}. */
  public Future<Void> firstDiscovery() {
    return discovery.firstDiscovery();
  }

  /** Returns the discovery credentials as they were loaded. Thread-safe. */
  public Optional<BrokerLogin> credentials() {
    return credentials;
  }

  SharedProbes sharedProbes() {
    return shared.probes();
  }

  /** Returns why the last discovery with credentials failed, if it did. Thread-safe. */
  public Optional<String> discoveryError() {
    return discovery.error();
  }

  /** Returns whether a broker of the right cluster answered the last discovery. Thread-safe. */
  public boolean hasDiscovered() {
    return discovery.result().accepted();
  }

  /** Returns whether the last discovery failed because of its credentials. Thread-safe. */
  public boolean credentialsRejected() {
    return discovery.credentialsRejected();
  }

  /** Returns whether a broker has sent metadata without authentication. Thread-safe. */
  public boolean allowsAnonymousMetadata() {
    return !discovery.hasCredentials() && discovery.isConfirmed();
  }

  /** Returns whether the listener is known not to require SASL. Thread-safe. */
  public boolean allowsAnonymousClients() {
    return discovery.isAnonymousAllowed();
  }

  /**
   * Describes a gateway whose clients can never pass, because they could identify themselves only
   * with a SASL login that the brokers do not offer. Thread-safe.
   */
  public Optional<String> findImpassableGateway() {
    if (!allowsAnonymousClients()) {
      return Optional.empty();
    }
    return CertificateLending.findSaslOnlyGateway(identity.config())
        .map(
            gateway ->
                "Gateway %s must refuse all clients, because the brokers offer no SASL, and anyone who can connect would get the ACLs of the proxy's certificate. %s"
                    .formatted(gateway.name(), CertificateLending.REMEDY));
  }

  /** Returns whether a discovery without credentials has yet to finish. Thread-safe. */
  public boolean isFirstAnonymousDiscoveryPending() {
    return !discovery.hasCredentials() && !discovery.firstDiscovery().isDone();
  }

  /**
   * Makes new connections, including those for discovery and probes, fail unless another context
   * also trusts the broker. Thread-safe.
   *
   * @param context the context of the newest generation, or null for no further check
   */
  public void requireTrustOf(@Nullable SslContext context) {
    connector.requireTrustOf(context);
  }

  /** Releases the tenant and the login of the discovery credentials. Does not block. */
  public void close() {
    identity.close();
    discovery.close();
  }

  /** Returns the Kafka cluster ID, if known. Thread-safe. */
  public Optional<String> clusterId() {
    return identity.clusterId();
  }

  /** Returns the brokers that at least one gateway does not expose. Thread-safe. */
  public SortedSet<Integer> unmappedNodeIds() {
    return brokers.unmappedNodeIds();
  }

  public BrokerAddressListener addressListener() {
    return brokers;
  }

  /** See {@link BrokerDiscovery#refreshPeriodically}. */
  Future<Void> refreshBrokers() {
    return discovery.refreshPeriodically();
  }

  /** See {@link BrokerDiscovery#clearRejection}. */
  public void retryAnonymousDiscovery() {
    discovery.clearRejection();
  }

  /** Probes the bootstrap servers. Returns their errors if none responds, on the control thread. */
  public CompletionStage<Optional<String>> findBootstrapErrors() {
    var result = new CompletableFuture<Optional<String>>();
    var errors = new ArrayList<String>();
    for (var server : bootstrapServers) {
      var probe = prober.probe(server);
      NettyFutures.whenDone(
          probe,
          proxy.controlExecutor(),
          () -> {
            if (probe.isSuccess()) {
              result.complete(Optional.empty());
            } else {
              errors.add(connector.describe(server) + ": " + probe.cause().getMessage());
            }
            if (errors.size() == bootstrapServers.size()) {
              result.complete(Optional.of(TruncatedListFormat.format(errors)));
            }
          });
    }
    return result;
  }

  /** See {@link BrokerConnector#mayBeOwnGateway}. */
  boolean mayBeOwnGateway(Endpoint address) {
    return connector.mayBeOwnGateway(address);
  }

  /** Returns whether the last discovery found another Kafka cluster at the address. */
  boolean refusedInDiscovery(Endpoint address) {
    return discovery.result().refusals().containsKey(address);
  }

  BrokerProber prober() {
    return prober;
  }

  /** Returns whether both have loaded the same addresses, TLS material and credentials. */
  public boolean hasSameSettings(UpstreamCluster other) {
    return shared.probes().equals(other.shared.probes());
  }

  /** See {@link BrokerDiscovery#isConfirmed}. */
  public boolean isConfirmed() {
    return discovery.isConfirmed();
  }

  public BrokerAddressCache brokers() {
    return brokers;
  }

  /**
   * Connects to a broker, or to a bootstrap server if {@code node} is empty. If the broker's
   * address is unknown or stale, this connects to a bootstrap server and marks the channel's {@link
   * BrokerRouteVerifier} as unverified.
   *
   * @param login whose certificate to present, if it has one; see also {@link #logIn}
   */
  public Future<Channel> connect(
      OptionalInt node, Optional<BrokerLogin> login, EventLoop eventLoop) {
    if (node.isEmpty()) {
      return prober.connectToBootstrapServer(connectorFor(login), eventLoop);
    }
    return connect(node::getAsInt, login, eventLoop);
  }

  /**
   * Like {@link #connect(OptionalInt, Optional, EventLoop)}, for a broker that discovery may yet
   * identify.
   *
   * @param node called now, and again on the event loop after a discovery
   */
  public Future<Channel> connect(
      IntSupplier node, Optional<BrokerLogin> login, EventLoop eventLoop) {
    var via = connectorFor(login);
    int nodeId = node.getAsInt();
    if (brokers.addresses().containsKey(nodeId)) {
      boolean retryIfMoved = discovery.hasCredentials();
      return connectToBroker(via, nodeId, retryIfMoved, eventLoop);
    }
    return then(
        discovery.refreshOnDemand(),
        eventLoop,
        _ -> connectToBroker(via, node.getAsInt(), /* retryIfMoved= */ false, eventLoop));
  }

  /** Returns a connector that presents the login's client certificate, if the login has one. */
  BrokerConnector connectorFor(Optional<BrokerLogin> login) {
    var loginTls = login.flatMap(BrokerLogin::tls);
    return loginTls.isPresent() ? new BrokerConnector(connector, loginTls.get()) : connector;
  }

  /**
   * Logs in on a new channel that was opened for this login, and that nobody reads yet. Closes it
   * on failure.
   */
  public Future<Channel> logIn(Future<Channel> connection, BrokerLogin login, EventLoop eventLoop) {
    return then(connection, eventLoop, channel -> logInOrClose(channel, login));
  }

  /** Logs in on a channel, as described in {@link BrokerAuthenticator}. Call on its event loop. */
  public Future<Channel> logIn(
      Channel channel, BrokerLogin login, BrokerAuthenticator.RequestSender sender) {
    // Do not send the password to an address at which another cluster has answered. The exception
    // is a proxy without discovery credentials: only a login can show it that the address belongs
    // to the right cluster again.
    var refusal = identity.refusal(BrokerRouteVerifier.of(channel).address());
    if (refusal.isPresent() && discovery.hasCredentials()) {
      return channel.eventLoop().newFailedFuture(new IOException(refusal.get()));
    }
    return new BrokerAuthenticator(channel, login, sender).start();
  }

  private Future<Channel> logInOrClose(Channel channel, BrokerLogin login) {
    var attempt = logIn(channel, login, request -> BrokerAuthenticator.exchange(channel, request));
    return attempt.addListener(
        _ -> {
          if (!attempt.isSuccess()) {
            SocketChannels.reset((SocketChannel) channel);
          }
        });
  }

  /**
   * Returns how long the next connection to a node should wait if many replace their logins at
   * once. Thread-safe.
   *
   * @param maxNanos the longest acceptable wait
   */
  public long nextLoginDelayNanos(OptionalInt node, long maxNanos) {
    long earlierLogins = replacedLogins.merge(node, 1L, Long::sum) - 1;
    long delayNanos = earlierLogins * LOGIN_INTERVAL.toNanos();
    // If the delay would exceed the maximum, wrap around to zero. Capping it would make all
    // remaining connections log in at the same moment.
    return delayNanos % Math.max(1, maxNanos);
  }

  /**
   * Sends one request to a broker on a new connection, with the discovery credentials if there are
   * any. Call on the event loop.
   *
   * @param request a length-prefixed frame that needs no release
   */
  public <T> Future<T> send(
      int nodeId, ByteBuf request, BrokerClient.Parser<T> parser, EventLoop eventLoop) {
    var connection = connect(OptionalInt.of(nodeId), credentials, eventLoop);
    return then(connection, eventLoop, channel -> sendAndClose(channel, request, parser));
  }

  private <T> Future<T> sendAndClose(
      Channel channel, ByteBuf request, BrokerClient.Parser<T> parser) {
    Future<T> response;
    if (BrokerRouteVerifier.of(channel).isVerified()) {
      response = discovery.sendForFilter(channel, request, parser);
    } else {
      // The channel leads to a bootstrap server, which may not be the requested broker.
      response = channel.eventLoop().newFailedFuture(new IOException("its address is unknown"));
    }
    return response.addListener(_ -> channel.close());
  }

  /**
   * Reads the metadata at a mapped address, and fails if that address leads to another broker than
   * the one that advertises it. A failure names the address.
   */
  Future<ClusterMetadata> readMetadata(Endpoint address, EventLoop eventLoop) {
    return readMetadata(address, brokers.addresses(), eventLoop);
  }

  /**
   * Like {@link #readMetadata(Endpoint, EventLoop)}.
   *
   * @param known the last known address of each broker, because metadata omits a stopped broker
   */
  Future<ClusterMetadata> readMetadata(
      Endpoint address, Map<Integer, Endpoint> known, EventLoop eventLoop) {
    var connection = connectorFor(credentials).connect(address, eventLoop);
    return then(connection, eventLoop, channel -> readMetadataAndClose(channel, address, known));
  }

  /**
   * Asks the broker at an address for its cluster ID. If that ID is refused, so are later probes of
   * the address.
   */
  Future<Admission> identify(Endpoint address) {
    var eventLoop = proxy.workerGroup().next();
    return then(
        connectorFor(credentials).connect(address, eventLoop),
        eventLoop,
        channel ->
            map(
                readMetadataAndClose(channel, address, brokers.addresses()),
                eventLoop,
                metadata -> verify(BrokerRouteVerifier.of(channel), metadata)));
  }

  private Future<ClusterMetadata> readMetadataAndClose(
      Channel channel, Endpoint address, Map<Integer, Endpoint> known) {
    var eventLoop = channel.eventLoop();
    var metadata =
        recover(
            discovery.readMetadata(channel),
            eventLoop,
            cause -> eventLoop.newFailedFuture(noMetadata(address, cause)));
    return then(metadata, eventLoop, listed -> verifyNodeId(channel, address, listed, known))
        .addListener(_ -> channel.close());
  }

  private Future<ClusterMetadata> verifyNodeId(
      Channel channel, Endpoint address, ClusterMetadata metadata, Map<Integer, Endpoint> known) {
    var eventLoop = channel.eventLoop();
    var listedIds = findIdsAt(address, metadata.brokers());
    var stopped = new TreeMap<>(known);
    stopped.keySet().removeAll(metadata.brokers().keySet());
    var nodeIds = listedIds.isEmpty() ? findIdsAt(address, stopped) : listedIds;
    if (nodeIds.size() != 1 || metadata.clusterId().isEmpty()) {
      misroutedAddresses.remove(address);
      return eventLoop.newSucceededFuture(metadata);
    }
    var check = NodeIdCheck.isOtherNode(channel, metadata.clusterId().get(), nodeIds.getFirst());
    // Without an answer, the last verdict stays. A server need not understand the question.
    var otherNode =
        recover(
            check,
            eventLoop,
            _ -> eventLoop.newSucceededFuture(misroutedAddresses.containsKey(address)));
    return then(
        otherNode,
        eventLoop,
        isOther -> {
          if (!isOther) {
            misroutedAddresses.remove(address);
            return eventLoop.newSucceededFuture(metadata);
          }
          var reason =
              "%s leads to another broker than broker %d"
                  .formatted(connector.describe(address), nodeIds.getFirst());
          misroutedAddresses.put(address, reason);
          return eventLoop.newFailedFuture(new IOException(reason));
        });
  }

  private static List<Integer> findIdsAt(Endpoint address, Map<Integer, Endpoint> addresses) {
    var wanted = AddressMappings.normalize(address);
    return addresses.entrySet().stream()
        .filter(broker -> AddressMappings.normalize(broker.getValue()).equals(wanted))
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Returns why an address must not be used for the broker that advertises it, or null if it may.
   * Cheap enough to call for each request. Thread-safe.
   */
  public @Nullable String findMisrouting(Endpoint address) {
    return misroutedAddresses.isEmpty() ? null : misroutedAddresses.get(address);
  }

  /**
   * Keeps refusing the addresses that an earlier generation has refused, if they are mapped alike.
   */
  public void inheritMisroutings(UpstreamCluster earlier) {
    var mappings = identity.config().addressMappings();
    earlier.misroutedAddresses.forEach(
        (address, reason) -> {
          if (mappings.find(address).isPresent()
              && mappings.agreesWith(earlier.identity.config().addressMappings(), address)) {
            misroutedAddresses.put(address, reason);
          }
        });
  }

  private static IOException noMetadata(Endpoint address, Throwable cause) {
    return new IOException(
        "%s does not serve metadata with the tls and discovery settings of the target cluster (%s)"
            .formatted(address, cause.getMessage()),
        cause);
  }

  /** Connects to a bootstrap server. If the cluster ID is known, the server must report it. */
  public Future<Channel> connectToOwnCluster(EventLoop eventLoop) {
    return then(prober.connectToBootstrapServer(eventLoop), eventLoop, this::verifyClusterId);
  }

  private Future<Channel> verifyClusterId(Channel channel) {
    if (clusterId().isEmpty() || identity.isVerified(BrokerRouteVerifier.of(channel))) {
      return channel.eventLoop().newSucceededFuture(channel);
    }
    channel.config().setAutoRead(true);
    var lookup =
        BrokerClient.probe(channel, MetadataProbeCodec::metadataRequest, MetadataProbeCodec::parse);
    return NettyFutures.handle(lookup, channel.eventLoop(), _ -> admitOrClose(channel, lookup));
  }

  private Future<Channel> admitOrClose(Channel channel, Future<ClusterMetadata> lookup) {
    if (!lookup.isSuccess()) {
      return refuse(channel, "it does not report its cluster ID; check whether it requires SASL");
    }
    return switch (verify(BrokerRouteVerifier.of(channel), lookup.getNow())) {
      case Admission.Granted _ -> channel.eventLoop().newSucceededFuture(channel);
      case Admission.Refused(var reason) -> refuse(channel, reason);
    };
  }

  private static Future<Channel> refuse(Channel channel, String reason) {
    channel.close();
    return channel.eventLoop().newFailedFuture(new IOException(reason));
  }

  /**
   * Connects to a broker's last known address, or to a bootstrap server if there is none.
   *
   * @param retryIfMoved whether a failure waits for a discovery, to try the broker's new address
   */
  private Future<Channel> connectToBroker(
      BrokerConnector via, int nodeId, boolean retryIfMoved, EventLoop eventLoop) {
    var address = brokers.addresses().get(nodeId);
    if (address == null) {
      return connectUnverified(via, eventLoop);
    }
    var attempt = via.connect(address, eventLoop);
    if (retryIfMoved) {
      return recover(
          attempt, eventLoop, cause -> rediscoverAndRetry(via, nodeId, address, cause, eventLoop));
    }
    return recover(attempt, eventLoop, cause -> onConnectFailed(via, cause, eventLoop));
  }

  private Future<Channel> rediscoverAndRetry(
      BrokerConnector via, int nodeId, Endpoint failed, Throwable cause, EventLoop eventLoop) {
    return then(
        discovery.refreshOnDemand(),
        eventLoop,
        _ -> {
          boolean moved = !failed.equals(brokers.addresses().get(nodeId));
          if (moved) {
            return connectToBroker(via, nodeId, /* retryIfMoved= */ false, eventLoop);
          }
          return onConnectFailed(via, cause, eventLoop);
        });
  }

  private Future<Channel> onConnectFailed(
      BrokerConnector via, Throwable cause, EventLoop eventLoop) {
    long nowNanos = System.nanoTime();
    brokers.onConnectFailed(nowNanos);
    discovery.refresh(); // The broker may have moved.
    boolean discoveryWorks = discovery.isConfirmed() && !discovery.credentialsRejected();
    if (!discoveryWorks && brokers.mayBeStale(nowNanos)) {
      // Without discovery, only a client's connection can learn the broker's new address.
      return connectUnverified(via, eventLoop);
    }
    return eventLoop.newFailedFuture(cause);
  }

  /**
   * Connects to a bootstrap server in place of a broker. The channel is marked, so that its user
   * first fetches metadata to learn whether it has reached the right broker.
   */
  private Future<Channel> connectUnverified(BrokerConnector via, EventLoop eventLoop) {
    return map(
        prober.connectToBootstrapServer(via, eventLoop),
        eventLoop,
        channel -> {
          BrokerRouteVerifier.of(channel).requireVerification();
          return channel;
        });
  }
}
