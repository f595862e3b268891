// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.ForkedProxy;
import dev.sluice.proxy.runtime.HostileInputs;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends more than a small JVM can hold, which must not reach its heap or direct memory limit. */
@Tag("integration")
class MemoryExhaustionTest {

  private static final int CONNECTIONS = 700;

  private static final byte[] LOGIN = HostileInputs.login("PLAIN", "\0alice\0ok");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldSurviveUnfinishedHeaders(boolean authenticated) throws Exception {
    flood(authenticated, HostileInputs.unfinishedProduceHeader(), 0);
  }

  @Test
  void shouldSurviveLoginsWithLongNames() throws Exception {
    flood(false, HostileInputs.loginWithLongName(), 2);
  }

  private static void flood(boolean authenticated, byte[] input, int responses) throws Exception {
    try (var broker = new StubBroker(HostileInputs::serveSasl, _ -> {});
        var proxy = start(broker);
        var user = logIn(proxy)) {
      var attackers = new ArrayList<TestSocket>();
      try {
        for (int i = 0; i < CONNECTIONS; i++) {
          attackers.add(authenticated ? logIn(proxy) : proxy.connect());
          send(attackers.getLast(), input, responses);
          assertEchoed(user);
        }
        try (var newUser = logIn(proxy)) {
          assertEchoed(newUser);
        }
        assertThat(proxy.output()).noneMatch(line -> line.matches(".*direct (buffer )?memory.*"));
      } finally {
        for (var attacker : attackers) {
          attacker.close();
        }
      }
    }
  }

  private static void send(TestSocket attacker, byte[] input, int responses) {
    try {
      attacker.write(input);
      for (int i = 0; i < responses; i++) {
        attacker.readFrame();
      }
    } catch (IOException _) {
      // The proxy may close an attacker's connection.
    }
  }

  @Test
  void shouldCloseOnlyConnectionWhoseFilteredResponseIsTooLargeToDecode() throws Exception {
    var configs = Collections.nCopies(30, new DescribeConfigsResourceResult().setName("n"));
    var result = new DescribeConfigsResult().setConfigs(configs);
    assertOnlyLargeResponseIsRefused(
        new DescribeConfigsRequestData(),
        new DescribeConfigsResponseData().setResults(Collections.nCopies(500, result)),
        new DescribeConfigsResponseData().setResults(Collections.nCopies(15_000, result)));
  }

  @Test
  void shouldCloseOnlyConnectionWhoseCoordinatorsAreTooManyToDecode() throws Exception {
    var result = new FindCoordinatorResponseData.Coordinator().setKey("g");
    assertOnlyLargeResponseIsRefused(
        new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g")),
        new FindCoordinatorResponseData().setCoordinators(Collections.nCopies(15_000, result)),
        new FindCoordinatorResponseData().setCoordinators(Collections.nCopies(450_000, result)));
  }

  private static void assertOnlyLargeResponseIsRefused(
      ApiMessage request, ApiMessage small, ApiMessage large) throws Exception {
    var api = ApiKeys.forId(request.apiKey());
    var responses =
        List.of(KafkaFrames.response(api, 4, 0, small), KafkaFrames.response(api, 4, 1, large));
    StubBroker.Script script =
        client -> {
          while (true) {
            client.write(responses.get(KafkaFrames.correlationIdOfRequest(client.readFrame())));
          }
        };
    try (var broker = new StubBroker(script);
        var proxy = start(broker);
        var user = proxy.connect();
        var attacker = proxy.connect()) {
      assertThat(attacker.write(KafkaFrames.request(api, 4, 1, request)).awaitData()).isFalse();

      // Together, these need more memory than there is, so each must return it.
      for (int i = 0; i < 20; i++) {
        assertThat(user.write(KafkaFrames.request(api, 4, 0, request)).readFrame())
            .isEqualTo(responses.getFirst());
      }
    }
  }

  private static ForkedProxy start(StubBroker broker) throws IOException {
    return ForkedProxy.start(
        broker, ":", "-Xmx48m", "-XX:+ExitOnOutOfMemoryError", "-Dfiltered=DESCRIBE_CONFIGS");
  }

  private static TestSocket logIn(ForkedProxy proxy) throws IOException {
    var client = proxy.connect().write(LOGIN);
    client.readFrame();
    client.readFrame();
    return client;
  }

  private static void assertEchoed(TestSocket client) throws IOException {
    var request = KafkaFrames.heartbeat(1);
    assertThat(client.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
  }
}
