// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.MessageCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import org.apache.kafka.common.protocol.ApiMessage;

/** Sends one of the proxy's own requests on a broker connection, and decodes the response. */
final class BrokerRequests {
  private BrokerRequests() {}

  static <T extends ApiMessage> Future<T> send(
      Channel channel, ApiMessage request, short version, T response) {
    return send(channel, "sluice-login", request, version, response);
  }

  static <T extends ApiMessage> Future<T> send(
      Channel channel, String clientId, ApiMessage request, short version, T response) {
    short headerVersion = ApiRegistry.responseHeaderVersion(request.apiKey(), version);
    return BrokerClient.exchange(
        channel,
        allocator -> MetadataProbeCodec.encode(request, version, clientId, allocator),
        frame -> {
          var _ = MessageCodec.decodeResponse(frame, headerVersion, response, version);
          return response;
        },
        BrokerAuthenticator.TIMEOUT);
  }
}
