// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.ConfigHash;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter;
import dev.sluice.proxy.runtime.drain.DrainProgress;
import dev.sluice.proxy.runtime.drain.DrainReport;
import dev.sluice.proxy.runtime.login.LoginProblem;
import dev.sluice.proxy.runtime.login.LoginStatus;
import dev.sluice.proxy.runtime.metrics.RecentDisconnects;
import dev.sluice.proxy.runtime.metrics.RecentErrors;
import dev.sluice.proxy.runtime.metrics.StalledWrite;
import dev.sluice.proxy.runtime.tls.ServerTlsContext;
import dev.sluice.proxy.runtime.upstream.DiscoveryStatus;
import dev.sluice.proxy.runtime.upstream.UpstreamHealth;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * A snapshot of the status of a virtual cluster.
 *
 * @param lifecycle the lifecycle state and history
 * @param config the configuration of the current generation
 * @param connections the number of open client connections
 * @param requestsInFlight the number of requests whose responses have not been written
 * @param removedApiRequests the number of requests in API versions that Kafka 4.0 removed (KIP-896)
 *     since the proxy started
 * @param reachedLimits the connection limits that keep clients out now
 * @param recentDisconnects the recent refusals and abnormal disconnects, by cause
 * @param lastingError the most serious error that the brokers keep sending to clients
 * @param stalledWrite a recent write that Kafka has left unanswered for long
 * @param impassableGateway why a gateway refuses every client, with the remedy
 * @param drain the progress of the active drain or generation switch
 * @param lastDrain the report of the last completed one
 * @param advertisedBrokers the addresses that clients are given for the known brokers, by gateway
 *     name and node ID
 * @param unmappedNodeIds the brokers that at least one gateway does not expose; its clients cannot
 *     reach the partitions they lead
 * @param gatewayTls the TLS contexts by gateway name; plaintext and uninitialized gateways are
 *     absent
 * @param retiredPorts the ports kept open only for clients with stale metadata, with their latest
 *     closing times
 * @param upstream the health of the brokers
 * @param discovery the status of broker discovery
 * @param logins the logins of the current generation; none if logins pass through
 * @param loginProblems why clients that are listed in {@code logins} cannot be served
 * @param startedLater whether a reload or a command started the virtual cluster, rather than the
 *     start of the process
 * @param configHash the {@link ConfigHash} of {@code config}, or empty if it is not running
 */
public record VirtualClusterStatus(
    VirtualClusterLifecycle lifecycle,
    VirtualClusterConfig config,
    int connections,
    int requestsInFlight,
    long removedApiRequests,
    ConnectionLimiter.ReachedLimits reachedLimits,
    List<RecentDisconnects.Summary> recentDisconnects,
    Optional<RecentErrors.Lasting> lastingError,
    Optional<StalledWrite> stalledWrite,
    Optional<String> impassableGateway,
    Optional<DrainProgress> drain,
    Optional<DrainReport> lastDrain,
    Map<String, SortedMap<Integer, Endpoint>> advertisedBrokers,
    SortedSet<Integer> unmappedNodeIds,
    SortedMap<String, ServerTlsContext> gatewayTls,
    SortedMap<Integer, Instant> retiredPorts,
    UpstreamHealth upstream,
    DiscoveryStatus discovery,
    List<LoginStatus> logins,
    List<LoginProblem> loginProblems,
    boolean startedLater,
    OptionalLong configHash) {}
