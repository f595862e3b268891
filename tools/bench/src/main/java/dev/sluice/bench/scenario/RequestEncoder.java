package dev.sluice.bench.scenario;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestUtils;

/** Encodes the requests of clients that misbehave, which Kafka's own cannot be made to do. */
public final class RequestEncoder {

  private RequestEncoder() {}

  /** Encodes a request, including its length prefix. */
  public static ByteBuffer encode(ApiMessage request, short version) {
    var api = ApiKeys.forId(request.apiKey());
    var header =
        new RequestHeaderData()
            .setRequestApiKey(api.id)
            .setRequestApiVersion(version)
            .setClientId("bench");
    var body = RequestUtils.serialize(header, api.requestHeaderVersion(version), request, version);
    return ByteBuffer.allocate(Integer.BYTES + body.remaining())
        .putInt(body.remaining())
        .put(body)
        .flip();
  }
}
