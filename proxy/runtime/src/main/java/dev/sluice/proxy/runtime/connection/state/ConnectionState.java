// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.runtime.config.CertificateLending;
import dev.sluice.proxy.runtime.config.IdentitySource;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.listener.GatewayEndpoint;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import dev.sluice.proxy.runtime.net.ProxyProtocolHeaderReader;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The values that all parts of a {@link ForwardingPath} read, and their way to report upwards.
 *
 * <p>Written only on the connection's event loop. Volatile fields may be read from any thread.
 */
public final class ConnectionState {

  private final long id;
  private final SocketChannel clientChannel;
  private final int localPort;
  private final boolean local;
  private final IdentitySource identitySource;
  private final ConnectionOwner owner;
  private @Nullable CloseController closer;
  private @Nullable SetupStages setup;
  private volatile OptionalInt nodeId;
  private volatile SharedConnectionContext context;
  private volatile NodeAddressMapping gateway;
  private volatile InetSocketAddress remoteAddress;
  private TrafficInterceptor interceptor = TrafficInterceptor.NONE;
  private volatile boolean served;
  private volatile boolean authenticated;
  private volatile boolean showedCertificate;
  private volatile boolean clientInputClosed;
  private @Nullable String loginError;
  private boolean everAuthenticated;
  private boolean closing;
  private boolean deregistered;
  private long requestBytes;
  private long responseBytes;
  private long streamedBytes;

  public ConnectionState(
      SharedConnectionContext context,
      GatewayEndpoint endpoint,
      AcceptedConnection accepted,
      ConnectionOwner owner) {
    this.id = context.proxy().connectionIds().getAsLong();
    this.owner = owner;
    this.identitySource = context.config().identitySource(endpoint.gateway().config());
    this.clientChannel = accepted.channel();
    this.localPort = endpoint.localAddress().getPort();
    var localAddress = clientChannel.localAddress();
    this.local = localAddress != null && localAddress.getAddress().isLoopbackAddress();
    this.nodeId = endpoint.nodeIdFor(accepted);
    this.context = context;
    this.gateway = endpoint.gateway();
    this.remoteAddress = accepted.remoteAddress();
  }

  public long id() {
    return id;
  }

  /** Adds the keys by which an operator finds all log lines of this connection. */
  public LoggingEventBuilder withLogKeys(LoggingEventBuilder event) {
    return event
        .addKeyValue("virtualCluster", context.name())
        .addKeyValue("connection", id)
        .addKeyValue("client", remoteAddress);
  }

  public ConnectionOwner owner() {
    return owner;
  }

  public CloseController closer() {
    return Objects.requireNonNull(closer);
  }

  public void setCloser(CloseController closer) {
    this.closer = closer;
  }

  /** Closes both channels after their pending writes, and logs the reason unless it is null. */
  public void close(DisconnectCause cause, @Nullable String reason) {
    closer().close(cause, reason, null);
  }

  public SetupStages setup() {
    return Objects.requireNonNull(setup);
  }

  public void setSetup(SetupStages setup) {
    this.setup = setup;
  }

  public SocketChannel clientChannel() {
    return clientChannel;
  }

  public EventLoop eventLoop() {
    return clientChannel.eventLoop();
  }

  /**
   * Returns the requested node, or empty for a bootstrap connection. It is {@link
   * NodeAddressMapping#UNASSIGNED} on an automatic port whose broker is not known.
   */
  public OptionalInt nodeId() {
    return nodeId;
  }

  public void setNodeId(int nodeId) {
    this.nodeId = OptionalInt.of(nodeId);
  }

  /** Returns the port that the client connected to. */
  public int localPort() {
    return localPort;
  }

  public SharedConnectionContext context() {
    return context;
  }

  /** Never changes, because a reload that changes it closes the connection. */
  public IdentitySource identitySource() {
    return identitySource;
  }

  /** Returns whether the client is served only after a SASL login, as far as the proxy knows. */
  public boolean requiresSasl() {
    return identitySource == IdentitySource.BROKER
        ? !context.upstream().allowsAnonymousClients() || needsSaslToBorrowCertificate(context)
        : identitySource == IdentitySource.SASL;
  }

  /**
   * Returns whether a generation lends its certificate to this client only after a SASL login. See
   * {@link CertificateLending}.
   *
   * @param generation must have a gateway with the name of this connection's
   */
  public boolean needsSaslToBorrowCertificate(SharedConnectionContext generation) {
    var sameGateway = Objects.requireNonNull(generation.matchingGateway(gateway));
    // The PROXY protocol header of a connection outlasts a reload that turns the protocol off.
    boolean isLocal = local && !ProxyProtocolHeaderReader.hasHeader(clientChannel);
    return CertificateLending.requiresSasl(
        generation.config(), sameGateway.config(), isLocal, showedCertificate);
  }

  /** Records that the client's TLS session has a certificate that the gateway trusts. */
  public void markShowedCertificate() {
    showedCertificate = true;
  }

  /** Returns why the client's login was rejected, after which the connection closes. */
  public @Nullable String loginError() {
    return loginError;
  }

  public void setLoginError(String error) {
    loginError = error;
  }

  public VirtualClusterMetrics metrics() {
    return context.metrics();
  }

  public LimitsConfig limits() {
    return context.limits();
  }

  public NodeAddressMapping gateway() {
    return gateway;
  }

  public void switchContext(SharedConnectionContext context, NodeAddressMapping gateway) {
    this.context = context;
    this.gateway = gateway;
  }

  /** Returns the client's address, from the PROXY protocol header if present. */
  public InetSocketAddress remoteAddress() {
    return remoteAddress;
  }

  public void setRemoteAddress(InetSocketAddress remoteAddress) {
    this.remoteAddress = remoteAddress;
  }

  public TrafficInterceptor interceptor() {
    return interceptor;
  }

  public void setInterceptor(TrafficInterceptor interceptor) {
    this.interceptor = interceptor;
  }

  /** Returns whether any response was sent or any {@code acks=0} request was forwarded. */
  public boolean wasServed() {
    return served;
  }

  public void markServed() {
    if (!served) {
      served = true;
      owner.onServed();
    }
  }

  /** Returns whether the client's login was accepted, or it needs none. */
  public boolean isAuthenticated() {
    return authenticated;
  }

  public void setAuthenticated(boolean authenticated) {
    this.authenticated = authenticated;
    everAuthenticated |= authenticated;
  }

  /** Until this is true, only ApiVersions and SASL requests have been forwarded. */
  public boolean hasEverAuthenticated() {
    return everAuthenticated;
  }

  public boolean isClientInputClosed() {
    return clientInputClosed;
  }

  public void markClientInputClosed() {
    clientInputClosed = true;
  }

  /** Returns whether both channels are being closed, so that further input is discarded. */
  public boolean isClosing() {
    return closing;
  }

  public void markClosing() {
    closing = true;
  }

  public long requestBytes() {
    return requestBytes;
  }

  public void addRequestBytes(long bytes) {
    requestBytes += bytes;
  }

  public long responseBytes() {
    return responseBytes;
  }

  public void addResponseBytes(long bytes) {
    responseBytes += bytes;
  }

  /** Returns the sum of the connection's {@link StreamedBytes}. */
  public long streamedBytes() {
    return streamedBytes;
  }

  public void addStreamedBytes(long delta) {
    streamedBytes += delta;
  }

  /** Returns whether the connection has left its registry and must no longer update metrics. */
  public boolean isDeregistered() {
    return deregistered;
  }

  public void markDeregistered() {
    deregistered = true;
  }
}
