// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Generates valid length-prefixed frames for any supported API version. */
public final class RandomFrames {

  /** Every API that clients may use. */
  public static final List<ApiKeys> APIS =
      ApiKeys.clientApis().stream().filter(api -> ApiRegistry.isApiSupported(api.id)).toList();

  private static final int REQUEST_CORRELATION_ID_OFFSET = 8;
  private static final int RESPONSE_CORRELATION_ID_OFFSET = 4;

  private final RandomGenerator random;

  public RandomFrames(RandomGenerator random) {
    this.random = random;
  }

  public byte[] request(ApiKeys api, short version, int correlationId) {
    var header = new RequestHeaderData().setClientId("client");
    var body = new RandomStructs(random).struct(api.messageType.requestSchemas()[version]);
    var frame = ByteBufUtil.getBytes(RandomStructs.request(api, version, header, body));
    ByteBuffer.wrap(frame).putInt(REQUEST_CORRELATION_ID_OFFSET, correlationId);
    return frame;
  }

  public byte[] response(ApiKeys api, short version, int correlationId) {
    var body = new RandomStructs(random).struct(api.messageType.responseSchemas()[version]);
    var frame =
        ByteBufUtil.getBytes(RandomStructs.response(api, version, random.nextBoolean(), body));
    ByteBuffer.wrap(frame).putInt(RESPONSE_CORRELATION_ID_OFFSET, correlationId);
    return frame;
  }
}
