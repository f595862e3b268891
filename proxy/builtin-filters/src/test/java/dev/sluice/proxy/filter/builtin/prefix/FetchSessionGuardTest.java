// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterExecutor;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.ShortCircuit;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FetchSessionGuardTest {

  private static final ShortCircuit NOT_FOUND =
      new ShortCircuit(
          new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));

  private final ConcurrentMap<Class<?>, Object> connection = new ConcurrentHashMap<>();

  @Test
  void shouldAllowOnlyTheNextRequestOfOwnSession() {
    exchange(0, 0, 42);
    exchange(42, 1, 42);

    assertThat(send(43, 2)).isEqualTo(NOT_FOUND);
    assertThat(send(42, 1)).isEqualTo(NOT_FOUND);
    assertThat(send(42, 3)).isEqualTo(NOT_FOUND);
    assertThat(send(42, 2)).isEqualTo(new Forward(request(42, 2)));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, -1})
  void shouldCloseOnlyOwnSession(int epoch) {
    exchange(0, 0, 42);

    assertThat(send(43, epoch)).isEqualTo(new Forward(request(0, epoch)));
    assertThat(send(42, epoch)).isEqualTo(new Forward(request(42, epoch)));
  }

  @Test
  void shouldForgetSessionThatBrokerHasEvicted() {
    exchange(0, 0, 42);
    exchange(42, 1, 0);

    assertThat(send(42, 1)).isEqualTo(NOT_FOUND);
    assertThat(send(42, 2)).isEqualTo(NOT_FOUND);
  }

  @Test
  void shouldNotAdoptForeignSessionFromEarlyResponse() {
    assertThat(exchange(43, 0, 43)).isZero();

    assertThat(send(43, 1)).isEqualTo(NOT_FOUND);
  }

  @Test
  void shouldKeepReplacedTopicIdsOutOfSessions() {
    exchange(0, 0, 42);

    assertThat(FetchSessionGuard.onRequest(newContext(), request(42, 1), false))
        .isEqualTo(NOT_FOUND);
    assertThat(FetchSessionGuard.onRequest(newContext(), request(0, 0), false))
        .isEqualTo(new Forward(request(0, -1)));
  }

  /** Returns the session ID that the client receives. */
  private int exchange(int sessionId, int epoch, int responseSessionId) {
    var context = newContext();
    assertThat(FetchSessionGuard.onRequest(context, request(sessionId, epoch), true))
        .isInstanceOf(Forward.class);
    return Objects.requireNonNull(context.responsePatch()).sessionId(responseSessionId);
  }

  private RequestFilterResult send(int sessionId, int epoch) {
    return FetchSessionGuard.onRequest(newContext(), request(sessionId, epoch), true);
  }

  private static FetchRequestData request(int sessionId, int epoch) {
    return new FetchRequestData().setSessionId(sessionId).setSessionEpoch(epoch);
  }

  private FilterContext newContext() {
    return new FilterContext(
        new RequestHeader(ApiKeys.FETCH.id, (short) 13, 1, "client"),
        InetSocketAddress.createUnresolved("client", 1),
        ClientIdentity.ANONYMOUS,
        FilterKafkaClient.UNAVAILABLE,
        FilterExecutor.DIRECT,
        () -> {},
        connection);
  }
}
