// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.roller.planner.snapshot.ConnectionFailure;
import dev.sluice.roller.planner.snapshot.ConnectionFailure.Kind;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;

/** Opens a new connection to a node and logs in, to find out at which step that fails. */
public final class ConnectionProbe {

  private ConnectionProbe() {}

  /**
   * Returns empty if the connection can be used.
   *
   * @param timeout applies separately to the TCP connection and to the login
   */
  public static Optional<ConnectionFailure> findFailure(
      Node node, Map<String, Object> clientConfig, Duration timeout) {
    int timeoutMs = (int) timeout.toMillis();
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(node.host(), node.port()), timeoutMs);
    } catch (IOException e) {
      return failure(Kind.UNREACHABLE, ParallelProbeRunner.errorMessage(e));
    }
    try {
      if (NodeConnection.exchange(node, clientConfig, timeoutMs, _ -> true).isEmpty()) {
        return failure(Kind.NO_RESPONSE, "no response within " + timeoutMs + "ms");
      }
      return Optional.empty();
    } catch (IOException _) {
      // Kafka's client closes the connection without an authentication error if it takes a
      // Kerberos error for temporary (SaslClientAuthenticator.createSaslToken).
      return failure(Kind.LOGIN, "the connection was closed before it could be used");
    } catch (AuthenticationException e) {
      return failure(Kind.LOGIN, ParallelProbeRunner.errorMessage(e));
    } catch (KafkaException | IllegalArgumentException e) {
      // The client could not get its credentials. The exception can quote a password.
      return failure(Kind.LOGIN, ClientSettings.describeFailure(e));
    }
  }

  private static Optional<ConnectionFailure> failure(Kind kind, String detail) {
    return Optional.of(new ConnectionFailure(kind, detail));
  }
}
