// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.protocol.rewrite.ApiVersionsRewriter;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether an upstream connection leads to the virtual cluster's Kafka cluster (see {@link
 * ClusterIdentity}), and to the broker that the client requested.
 *
 * <p>A SASL listener returns broker addresses only to authenticated clients. Unless the proxy has
 * discovery credentials, the clients of a broker whose address is unknown therefore authenticate
 * with a bootstrap server. The proxy then verifies the route with a Metadata request on that
 * connection, before it forwards any other request.
 *
 * <p>Not thread-safe; use only on the channel's event loop.
 */
public final class BrokerRouteVerifier {

  /** The action to take for the client's next request. */
  public enum Action {
    FORWARD,
    VERIFY,
    /** The requested broker has another address. */
    RECONNECT,
    /** The requested broker is not in the cluster's metadata. */
    REJECT
  }

  private enum State {
    VERIFIED,
    UNVERIFIED,
    MISROUTED,
    BROKER_OFFLINE
  }

  private static final AttributeKey<BrokerRouteVerifier> ATTRIBUTE =
      AttributeKey.valueOf(BrokerRouteVerifier.class, "route");

  /** From this version, ApiVersions names the broker that the client expects (KIP-1242). */
  private static final short API_VERSIONS_WITH_NODE_ID = 5;

  private final Endpoint endpoint;
  private final InetSocketAddress address;
  private boolean clusterVerified;
  private @Nullable String clusterId;
  private State state = State.VERIFIED;
  private @Nullable Map<Integer, Endpoint> checkedAddresses;

  private BrokerRouteVerifier(Endpoint endpoint, InetSocketAddress address) {
    this.address = address;
    this.endpoint = endpoint;
  }

  static void attach(Channel channel, Endpoint endpoint, InetSocketAddress address) {
    channel.attr(ATTRIBUTE).set(new BrokerRouteVerifier(endpoint, address));
  }

  public static BrokerRouteVerifier of(Channel channel) {
    return Objects.requireNonNull(channel.attr(ATTRIBUTE).get());
  }

  /** Returns the address before any mapping. Thread-safe. */
  public Endpoint endpoint() {
    return endpoint;
  }

  InetSocketAddress address() {
    return address;
  }

  boolean isClusterVerified() {
    return clusterVerified;
  }

  /** Returns the verified cluster ID, or null if there is none. */
  @Nullable String clusterId() {
    return clusterId;
  }

  void onClusterVerified(@Nullable String id) {
    clusterVerified = true;
    clusterId = id;
  }

  /** Returns whether this is known to be the requested broker, if the cluster is the right one. */
  public boolean isVerified() {
    return state == State.VERIFIED;
  }

  /** Returns whether verification found that the requested broker has another address. */
  public boolean isMisrouted() {
    return state == State.MISROUTED;
  }

  void requireVerification() {
    state = State.UNVERIFIED;
  }

  /** Completes verification with the broker's advertised address, or null if it has none. */
  public void onVerified(@Nullable Endpoint advertised) {
    if (advertised == null) {
      state = State.BROKER_OFFLINE;
    } else {
      state = endpoint.equals(advertised) ? State.VERIFIED : State.MISROUTED;
    }
  }

  /**
   * Requires verification if another broker has taken over this connection's address.
   *
   * @param addresses an immutable snapshot, compared by identity because this runs for every
   *     request
   */
  @SuppressWarnings("ReferenceEquality")
  public void checkAddresses(int nodeId, Map<Integer, Endpoint> addresses) {
    if (state == State.VERIFIED && addresses != checkedAddresses) {
      checkedAddresses = addresses;
      if (!endpoint.equals(addresses.get(nodeId)) && addresses.containsValue(endpoint)) {
        state = State.UNVERIFIED;
      }
    }
  }

  /**
   * Decides on the client's next request.
   *
   * <p>The Java client sends ApiVersions after it has authenticated. Verifying at that point closes
   * a misrouted connection before it carries any records. It also keeps the wrong broker from
   * responding with REBOOTSTRAP_REQUIRED, which can make a 4.4.0 consumer throw from {@code poll}.
   *
   * @param metadataAllowed whether the client has authenticated or the listener is known not to
   *     require it
   */
  public Action actionFor(
      short apiKey, short apiVersion, boolean metadataAllowed, ClusterIdentity cluster) {
    boolean ownCluster = cluster.isVerified(this);
    if (ownCluster && state == State.VERIFIED) {
      return Action.FORWARD;
    }
    boolean apiVersions = apiKey == ApiVersionsRewriter.API_KEY;
    boolean handshake = ApiRegistry.isAuthentication(apiKey) || (apiVersions && !metadataAllowed);
    // These let a client that knows only an offline broker find the others.
    boolean bootstrap =
        apiKey == MetadataProbeCodec.API_KEY
            || (apiVersions && apiVersion < API_VERSIONS_WITH_NODE_ID);
    return switch (ownCluster ? state : State.UNVERIFIED) {
      case VERIFIED -> Action.FORWARD;
      case UNVERIFIED -> handshake ? Action.FORWARD : Action.VERIFY;
      case MISROUTED -> Action.RECONNECT;
      case BROKER_OFFLINE -> handshake || bootstrap ? Action.FORWARD : Action.REJECT;
    };
  }
}
