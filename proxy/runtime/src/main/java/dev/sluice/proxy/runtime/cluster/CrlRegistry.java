// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.tls.AppliedCrls;
import dev.sluice.proxy.runtime.tls.PeerVerifier;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import io.netty.handler.ssl.SslContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.stream.Stream;

/**
 * Remembers the certificate revocation lists (CRLs) that were applied to client and broker
 * connections, so that no reload, restart or take-over can undo a revocation with an older list.
 *
 * <p>The lists are kept after their virtual cluster is removed. They also apply to a renamed
 * gateway that has the same address, and to any gateway that reads the same CRL file.
 *
 * <p>Thread-safe.
 */
public final class CrlRegistry {

  private static final int MAX_REMEMBERED = 100_000;

  /**
   * The map is sent to the process that takes over, which may be another version, so the format of
   * its keys must not change.
   */
  private final SequencedMap<String, AppliedCrls> applied = new LinkedHashMap<>();

  /** Returns what a process that takes over must {@link #inherit}. The keys are opaque. */
  public synchronized Map<String, AppliedCrls> snapshot() {
    return new LinkedHashMap<>(applied);
  }

  /** Adopts the {@link #snapshot} of a previous process. */
  public synchronized void inherit(Map<String, AppliedCrls> previous) {
    applied.putAll(previous);
  }

  /** Fails if the context for broker connections would undo a revocation. */
  void checkTarget(VirtualClusterConfig config, SslContext context) throws TlsMaterialException {
    for (var previous : find(targetKeys(config))) {
      PeerVerifier.of(context).checkSucceeds(previous);
    }
  }

  /** Fails if a gateway's context would undo a revocation. */
  void checkGateway(VirtualClusterConfig config, GatewayConfig gateway, SslContext context)
      throws TlsMaterialException {
    var known = find(gatewayKeys(config, gateway));
    // A gateway with an unknown name and address may be the replacement of another gateway of this
    // virtual cluster, so it must keep their revocations.
    var inherited = new ArrayList<>(known.isEmpty() ? find(List.of(anyGatewayKey(config))) : known);
    inherited.addAll(find(fileKeys(gateway)));
    for (var previous : inherited) {
      PeerVerifier.of(context).checkSucceeds(previous);
    }
  }

  private synchronized List<AppliedCrls> find(List<String> keys) {
    return keys.stream().map(applied::get).filter(Objects::nonNull).toList();
  }

  /** Records the CRLs of a generation that serves clients. */
  void remember(VirtualClusterConfig config, TlsContexts tls) {
    if (tls.upstreamContext() != null) {
      remember(targetKeys(config), tls.upstreamContext());
    }
    for (var gateway : config.gateways()) {
      var context = tls.gatewayContexts().get(gateway.name());
      if (context != null) {
        remember(gatewayKeys(config, gateway), context.context());
        remember(List.of(anyGatewayKey(config)), context.context());
        remember(fileKeys(gateway), context.context());
      }
    }
  }

  private synchronized void remember(List<String> keys, SslContext context) {
    var crls = PeerVerifier.of(context).appliedCrls();
    for (var key : keys) {
      applied.putLast(key, applied.getOrDefault(key, AppliedCrls.NONE).followedBy(crls));
    }
    while (applied.size() > MAX_REMEMBERED) {
      applied.pollFirstEntry();
    }
  }

  private static List<String> targetKeys(VirtualClusterConfig config) {
    return Stream.concat(
            Stream.of(config.name()),
            config.gateways().stream().map(GatewayConfig::bootstrapAddress))
        .map(key -> key + " targetCluster")
        .toList();
  }

  private static List<String> gatewayKeys(VirtualClusterConfig config, GatewayConfig gateway) {
    return List.of(
        anyGatewayKey(config) + " " + gateway.name(), gateway.bootstrapAddress().toString());
  }

  private static List<String> fileKeys(GatewayConfig gateway) {
    var tls = gateway.tls();
    if (tls.isEmpty() || !(tls.get().trust() instanceof TrustConfig.Store trust)) {
      return List.of();
    }
    var crlSource = trust.crlFile().orElse(trust.store().file());
    return List.of("file " + crlSource.path().toAbsolutePath().normalize());
  }

  private static String anyGatewayKey(VirtualClusterConfig config) {
    return config.name() + " gateway";
  }
}
