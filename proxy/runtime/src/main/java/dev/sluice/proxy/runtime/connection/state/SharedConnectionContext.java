// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.rewrite.ApiVersionsRewriter;
import dev.sluice.proxy.protocol.rewrite.BrokerAddressRewriter;
import dev.sluice.proxy.protocol.rewrite.NodeEndpointsRewriter;
import dev.sluice.proxy.protocol.scan.ErrorCodeListener;
import dev.sluice.proxy.runtime.config.IdentitySource;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.filterchain.FilterChain;
import dev.sluice.proxy.runtime.login.LoginRegistry;
import dev.sluice.proxy.runtime.login.LoginScheduler;
import dev.sluice.proxy.runtime.memory.MemoryBudget;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.metrics.RemovedApiVersionLogger;
import dev.sluice.proxy.runtime.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The settings and resources that all connections of one generation share. Immutable: a reload that
 * keeps a connection open replaces its context as a whole.
 *
 * @param generation the generation number
 * @param memory the virtual cluster's budget, which is the same in every generation
 * @param logLimiter the virtual cluster's rate limiter for disconnect messages
 * @param removedApiLogger the same in every generation, so that a reload repeats no message
 * @param reconnectBarrier the same in every generation, because clients reconnect to the newest
 */
public record SharedConnectionContext(
    int generation,
    VirtualClusterConfig config,
    List<NodeAddressMapping> gateways,
    TlsContexts tlsContexts,
    FilterChain filters,
    UpstreamCluster upstream,
    LoginRegistry logins,
    LoginScheduler loginScheduler,
    ProxyContext proxy,
    VirtualClusterMetrics metrics,
    MemoryBudget memory,
    LogRateLimiter<DisconnectCause> logLimiter,
    RemovedApiVersionLogger removedApiLogger,
    ReconnectBarrier reconnectBarrier) {

  public SharedConnectionContext {
    gateways = List.copyOf(gateways);
  }

  public String name() {
    return config.name();
  }

  public LimitsConfig limits() {
    return config.limits();
  }

  public Duration idleTimeout() {
    return proxy.config().idleTimeout();
  }

  /** Returns this generation's gateway with the same name, or null. */
  public @Nullable NodeAddressMapping matchingGateway(NodeAddressMapping other) {
    return gateways.stream().filter(gateway -> gateway.hasSameName(other)).findFirst().orElse(null);
  }

  public boolean hasSameUpstreamSettings(SharedConnectionContext other) {
    return config.bootstrapServers().equals(other.config.bootstrapServers())
        && config.upstreamTlsSettings().equals(other.config.upstreamTlsSettings())
        && tlsContexts.upstreamPrincipal().equals(other.tlsContexts.upstreamPrincipal());
  }

  /** Returns whether a filter that an earlier generation lacks could reject a SASL login. */
  public boolean hasNewLoginFilter(SharedConnectionContext earlier) {
    return !earlier.config.filters().containsAll(filters.interceptingLogins());
  }

  /** Returns whether a filter that an earlier generation lacks selects a response. */
  public boolean hasNewResponseFilter(
      SharedConnectionContext earlier, short apiKey, short version) {
    return !earlier.config.filters().containsAll(filters.interceptingResponse(apiKey, version));
  }

  /**
   * Returns whether this generation may deny a request that an earlier one has admitted. What a
   * filter or another listener denies is unknown, so any new one counts.
   */
  public boolean mayRestrict(SharedConnectionContext earlier) {
    var keptFilters = earlier.config.filters().stream().filter(config.filters()::contains);
    boolean addsOrReordersFilters = !keptFilters.toList().equals(config.filters());
    boolean lowersFrameSize = limits().maxFrameSize() < earlier.limits().maxFrameSize();
    if (addsOrReordersFilters || lowersFrameSize || !hasSameUpstreamSettings(earlier)) {
      return true;
    }
    for (var gateway : earlier.gateways) {
      if (!identifiesClientsBy(earlier.config.identitySource(gateway.config()), gateway)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether this generation has a gateway of the same name, with this source of identity.
   */
  public boolean identifiesClientsBy(IdentitySource source, NodeAddressMapping other) {
    var gateway = matchingGateway(other);
    return gateway != null && config.identitySource(gateway.config()) == source;
  }

  public NodeEndpointsRewriter newEndpointsRewriter(
      NodeAddressMapping gateway, ErrorCodeListener errors, ByteBufAllocator allocator) {
    return new NodeEndpointsRewriter(
        gateway::advertisedAddress, upstream.addressListener(), errors, allocator);
  }

  /**
   * Returns a copy of a response with the gateway's addresses in place of the brokers', or, for
   * ApiVersions, limited to the versions that the proxy and the filters support.
   *
   * @param frame the frame with its length prefix; the caller keeps ownership
   */
  public ByteBuf rewriteResponse(
      NodeAddressMapping gateway,
      short apiKey,
      short version,
      ByteBuf frame,
      LongConsumer decodeMemory)
      throws MalformedFrameException {
    var body =
        frame.slice(
            frame.readerIndex() + FrameValidator.LENGTH_BYTES,
            frame.readableBytes() - FrameValidator.LENGTH_BYTES);
    return apiKey == ApiVersionsRewriter.API_KEY
        ? ApiVersionsRewriter.rewrite(
            version,
            body,
            key -> filters.filterRequiringDecoding(key).isPresent(),
            logins.withheldApis(),
            frame.alloc())
        : newAddressRewriter(gateway, decodeMemory).rewrite(apiKey, version, body, frame.alloc());
  }

  public BrokerAddressRewriter newAddressRewriter(
      NodeAddressMapping gateway, LongConsumer decodeMemory) {
    return new BrokerAddressRewriter(
        gateway::advertisedAddress, upstream.addressListener(), decodeMemory);
  }
}
