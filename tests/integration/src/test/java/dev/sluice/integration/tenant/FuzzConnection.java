// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.tenant.RequestGenerator.Mutator;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** Sends generated requests as the shared principal, and reconnects after a disconnect. */
final class FuzzConnection implements AutoCloseable {
  static final String USER = "shared";
  static final String PASSWORD = "test-password";
  static final String SASL_TOKEN = "\0" + USER + "\0" + PASSWORD;

  /**
   * A request and its response.
   *
   * @param response a missing node if the connection was closed or the request timed out
   * @param responseBytes the encoded response as Latin-1 text, which unlike the JSON has the
   *     records
   */
  record Exchange(
      ApiKeys api, short version, JsonNode request, JsonNode response, String responseBytes) {

    /** Returns the error codes at any depth of the response. */
    Set<Errors> errors() {
      var errors = EnumSet.noneOf(Errors.class);
      for (var field : Set.of("errorCode", "partitionErrorCode", "acknowledgeErrorCode")) {
        response.findValues(field).forEach(code -> errors.add(Errors.forCode(code.shortValue())));
      }
      errors.remove(Errors.NONE);
      errors.remove(Errors.ELECTION_NOT_NEEDED); // The only possible result with one broker.
      return errors;
    }

    boolean isAnswered() {
      return !response.isMissingNode();
    }

    boolean succeeded() {
      return isAnswered() && errors().isEmpty();
    }

    /** Returns the first field of the response with this name, or a missing node. */
    JsonNode get(String field) {
      return response.has(field) ? response.path(field) : response.findPath(field);
    }

    @Override
    public String toString() {
      return "%s v%d%n  request:  %s%n  response: %s"
          .formatted(api.name, version, request, response);
    }
  }

  private final Endpoint endpoint;
  private final Consumer<Exchange> listener;
  private @Nullable RawKafkaClient client;
  private Duration timeout = JavaClients.TIMEOUT;

  FuzzConnection(String address) {
    this(address, _ -> {});
  }

  FuzzConnection(String address, Consumer<Exchange> listener) {
    this.endpoint = EmbeddedProxy.parseEndpoints(address).getFirst();
    this.listener = listener;
  }

  void setTimeout(Duration timeout) {
    this.timeout = timeout;
  }

  Exchange send(ApiKeys api, int version, FieldValues values) {
    return send(api, version, values, Mutator.NONE);
  }

  Exchange send(ApiKeys api, int apiVersion, FieldValues values, Mutator mutator) {
    short version = (short) apiVersion;
    var request = RequestGenerator.generate(api, version, values, mutator);
    JsonNode response = MissingNode.getInstance();
    var responseBytes = "";
    var connection = connect(api);
    try {
      connection.setReadTimeout(timeout);
      var message =
          connection.sendAndReceive(MessageSpec.toRequest(api, request, version), version);
      response = MessageSpec.toJson(message, version);
      var bytes = MessageUtil.toByteBufferAccessor(message, version).buffer();
      responseBytes = StandardCharsets.ISO_8859_1.decode(bytes).toString();
    } catch (IOException _) {
      close();
    }
    if (api == ApiKeys.SASL_HANDSHAKE || api == ApiKeys.SASL_AUTHENTICATE) {
      close();
    }
    var exchange = new Exchange(api, version, request, response, responseBytes);
    listener.accept(exchange);
    return exchange;
  }

  /** Repeats a request until it succeeds, because brokers apply changes asynchronously. */
  Exchange sendUntilSuccess(ApiKeys api, int version, FieldValues values) {
    return await(() -> send(api, version, values), Exchange::succeeded);
  }

  static <T> T await(Supplier<T> attempt, Predicate<T> done) {
    return Awaitility.await()
        .atMost(JavaClients.TIMEOUT)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .until(attempt::get, done);
  }

  /** A SASL request gets a new connection that is in the state that the request needs. */
  private RawKafkaClient connect(ApiKeys api) {
    if (api == ApiKeys.SASL_HANDSHAKE || api == ApiKeys.SASL_AUTHENTICATE) {
      close();
    }
    var connection = client;
    if (connection != null) {
      return connection;
    }
    try {
      connection = new RawKafkaClient(endpoint);
      client = connection;
      if (api != ApiKeys.SASL_HANDSHAKE) {
        connection.sendAndReceive(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1);
        if (api != ApiKeys.SASL_AUTHENTICATE) {
          var token = SASL_TOKEN.getBytes(StandardCharsets.UTF_8);
          connection.sendAndReceive(
              new SaslAuthenticateRequestData().setAuthBytes(token), (short) 2);
        }
      }
      return connection;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot log in at " + endpoint, e);
    }
  }

  @Override
  public void close() {
    try {
      if (client != null) {
        client.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    client = null;
  }
}
