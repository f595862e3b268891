// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Builds and parses the Metadata exchange that discovers brokers and the cluster ID. The request
 * lists no topics and works with Kafka 0.10.1 and later.
 */
public final class MetadataProbeCodec {

  /** The key of the Metadata API. */
  public static final short API_KEY = ApiKeys.METADATA.id;

  /** The first version that includes the cluster ID. An empty topic list selects no topics. */
  public static final short VERSION = 2;

  private static final String CLIENT_ID = "sluice-discovery";
  private static final String HEALTH_CLIENT_ID = "sluice-health";

  private MetadataProbeCodec() {}

  /**
   * The parts of a Metadata response that the proxy uses.
   *
   * @param brokers the advertised address of each live broker, by node ID
   */
  public record ClusterMetadata(Optional<String> clusterId, Map<Integer, Endpoint> brokers) {}

  /**
   * Parses the Metadata response. Brokers without a valid address are omitted.
   *
   * @param response the frame without its length prefix; neither modified nor released
   * @throws MalformedFrameException if it is not a Metadata response
   */
  public static ClusterMetadata parse(ByteBuf response) throws MalformedFrameException {
    var message = new MetadataResponseData();
    var _ =
        MessageCodec.decodeResponse(
            response, ApiRegistry.responseHeaderVersion(API_KEY, VERSION), message, VERSION);
    return new ClusterMetadata(Optional.ofNullable(message.clusterId()), brokers(message));
  }

  /** Returns the valid broker addresses of a Metadata response by node ID. */
  public static Map<Integer, Endpoint> brokers(MetadataResponseData message) {
    var brokers = new HashMap<Integer, Endpoint>();
    for (var broker : message.brokers()) {
      if (broker.nodeId() >= 0
          && !broker.host().isBlank()
          && broker.port() >= 1
          && broker.port() <= 65_535) {
        brokers.put(broker.nodeId(), new Endpoint(broker.host(), broker.port()));
      }
    }
    return Map.copyOf(brokers);
  }

  /** Returns a length-prefixed Metadata request. The caller releases it. */
  public static ByteBuf metadataRequest(ByteBufAllocator allocator) {
    return encode(new MetadataRequestData().setTopics(List.of()), VERSION, CLIENT_ID, allocator);
  }

  /** Returns an ApiVersions v0 request, which needs no authentication. The caller releases it. */
  public static ByteBuf apiVersionsRequest(ByteBufAllocator allocator) {
    return encode(new ApiVersionsRequestData(), (short) 0, CLIENT_ID, allocator);
  }

  /**
   * Returns an ApiVersions v3 request that names a client's software (KIP-511). The caller releases
   * it.
   */
  public static ByteBuf introduction(
      String clientId, String softwareName, String softwareVersion, ByteBufAllocator allocator) {
    var body =
        new ApiVersionsRequestData()
            .setClientSoftwareName(softwareName)
            .setClientSoftwareVersion(softwareVersion);
    return encode(body, (short) 3, clientId, allocator);
  }

  /** Like {@link #apiVersionsRequest}, with the client ID of health probes. */
  public static ByteBuf healthRequest(ByteBufAllocator allocator) {
    return encode(new ApiVersionsRequestData(), (short) 0, HEALTH_CLIENT_ID, allocator);
  }

  /** Returns a length-prefixed request with correlation ID 0. The caller releases it. */
  public static ByteBuf encode(
      ApiMessage body, short version, String clientId, ByteBufAllocator allocator) {
    var header =
        new RequestHeaderData()
            .setRequestApiKey(body.apiKey())
            .setRequestApiVersion(version)
            .setCorrelationId(0)
            .setClientId(clientId);

    return MessageCodec.encode(
        header,
        ApiKeys.forId(body.apiKey()).requestHeaderVersion(version),
        body,
        version,
        allocator);
  }
}
