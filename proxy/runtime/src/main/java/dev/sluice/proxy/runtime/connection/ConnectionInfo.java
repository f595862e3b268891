// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.runtime.connection.state.LastError;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A snapshot of a client connection. A switch to another generation resets none of its values.
 *
 * @param id a number that no other connection of this process has had
 * @param address the client's address, from the PROXY protocol header if there is one
 * @param clientId the first 128 bytes of the client ID in the first request, or an empty string
 * @param nodeId the broker, or empty for a bootstrap connection and while the broker is not known
 * @param requestBytes the size of the requests that the client has started to send
 * @param responseBytes the size of the brokers' responses that were passed to the client
 * @param closing whether the connection is being closed
 * @param removedApiVersions the versions used that Kafka 4.0 removed, in order of first use
 */
public record ConnectionInfo(
    long id,
    InetSocketAddress address,
    ClientIdentity identity,
    String clientId,
    String gateway,
    OptionalInt nodeId,
    Instant connectedAt,
    int requestsInFlight,
    long requestBytes,
    long responseBytes,
    boolean closing,
    List<RemovedApiVersion> removedApiVersions,
    Optional<LastError> lastError) {}
