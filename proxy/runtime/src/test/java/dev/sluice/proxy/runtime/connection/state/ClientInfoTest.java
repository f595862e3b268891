// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestNetworkContexts;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.net.Transport;
import dev.sluice.proxy.runtime.upstream.BrokerConnector;
import dev.sluice.proxy.runtime.upstream.GatewayAddresses;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientInfoTest {

  private final ClientInfo clientInfo = new ClientInfo();

  @Test
  void shouldReadRoundTripTimeFromKernel() throws Exception {
    assumeTrue(Epoll.isAvailable(), "requires epoll");
    var transport = Transport.detect();
    try (var peer = new StubBroker(TestSocket::readToEnd);
        var eventLoopGroup = new MultiThreadIoEventLoopGroup(1, transport.ioHandlerFactory())) {
      Future<Channel> connectFuture =
          new BrokerConnector(
                  TestNetworkContexts.create(transport, eventLoopGroup, new SimpleMeterRegistry()),
                  TlsContexts.PLAINTEXT,
                  AddressMappings.NONE,
                  GatewayAddresses.NONE,
                  _ -> {})
              .connect(peer.endpoint(), eventLoopGroup.next());

      var channel = (SocketChannel) connectFuture.get();
      long roundTripNanos = ClientInfo.roundTripNanos(channel);
      assertThat(roundTripNanos).isPositive();
      channel.close().sync();
      assertThat(ClientInfo.roundTripNanos(channel)).isZero();
    }
  }

  @Test
  void shouldDetectShareConsumerFromAcknowledgement() {
    clientInfo.onRequest(ApiKeys.SHARE_GROUP_HEARTBEAT.id);
    assertThat(clientInfo.hasBrokerSession()).isFalse();
    clientInfo.onRequest(ApiKeys.SHARE_ACKNOWLEDGE.id);
    assertThat(clientInfo.hasBrokerSession()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"1, true", "2147483640, false"})
  void shouldNotTakeJavasSaslLoginForKafkaGo(int correlationId, boolean kafkaGo) {
    var frame =
        KafkaFrames.request(ApiKeys.API_VERSIONS, 0, correlationId, new ApiVersionsRequestData());
    var header = new RequestHeaderParser(frame.length);
    header.parse(Unpooled.wrappedBuffer(frame), 0, frame.length);

    clientInfo.onRequestHeader(header);

    assertThat(clientInfo.needsPartitionsInFetchResponse()).isEqualTo(kafkaGo);
  }

  @Test
  void shouldNoticeSaslHandshake() {
    clientInfo.onRequest(ApiKeys.PRODUCE.id);
    assertThat(clientInfo.hasSentSasl()).isFalse();
    clientInfo.onRequest(ApiKeys.SASL_HANDSHAKE.id);
    assertThat(clientInfo.hasSentSasl()).isTrue();
  }
}
